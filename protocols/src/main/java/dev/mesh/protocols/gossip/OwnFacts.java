package dev.mesh.protocols.gossip;

import java.util.Optional;

/**
 * Decides when a peer publishes new facts about itself, and with which version. In a large mesh,
 * changes of measurements (load, neighbours, opinions) are published less often, so that the
 * traffic of a round does not grow with the number of peers. Other changes are published at once.
 */
final class OwnFacts {
  /** The number of peers in the whole mesh that may publish new measurements in a round. */
  static final int PUBLISHED_PER_ROUND = 32;

  private final long incarnation;
  private Optional<PeerFacts> latest = Optional.empty();

  /** The version counter of the last published facts. */
  private long counter;

  private long lastPublishedRound;

  OwnFacts(long incarnation) {
    this.incarnation = incarnation;
  }

  void update(PeerFacts facts) {
    latest = Optional.of(facts);
  }

  /**
   * Advances the version counter to a version that other peers hold. This is needed when {@link
   * Gossip} is restarted while the process keeps running: otherwise the new facts would look old.
   *
   * @return whether the counter was behind
   */
  boolean catchUpWith(Version heldByOthers) {
    boolean isBehind =
        heldByOthers.incarnation() == incarnation && heldByOthers.counter() > counter;
    if (isBehind) {
      counter = heldByOthers.counter();
    }
    return isBehind;
  }

  /**
   * Returns the facts to publish now; empty if nothing has changed or measurements have to wait.
   *
   * @param published the facts that this peer published last
   * @param otherPeers the number of other peers in the mesh
   */
  Optional<PeerFacts> nextToPublish(Optional<PeerFacts> published, long round, int otherPeers) {
    Optional<PeerFacts> next = latest.map(it -> it.at(new Version(incarnation, counter)));
    boolean mustWait =
        next.isPresent()
            && published.filter(next.get()::differsInMeasurementsOnly).isPresent()
            && (round - lastPublishedRound) * PUBLISHED_PER_ROUND < otherPeers;
    if (next.isEmpty() || published.equals(next) || mustWait) {
      return Optional.empty();
    }
    counter++;
    lastPublishedRound = round;
    return latest.map(it -> it.at(new Version(incarnation, counter)));
  }
}
