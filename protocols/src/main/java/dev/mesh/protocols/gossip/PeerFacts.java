package dev.mesh.protocols.gossip;

import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The facts that a peer publishes about itself.
 *
 * @param version assigned by {@link Gossip}
 * @param address {@code host:port} of the peer's Pekko remoting
 * @param capabilities the peer's features that a task may require, such as {@code gpu}
 * @param neighbours the peer's neighbours in the overlay
 * @param opinions how the peer rates other peers from its own experience, as scores in [0, 1]
 */
public record PeerFacts(
    PeerId peer,
    Version version,
    String address,
    String zone,
    Set<String> capabilities,
    Load load,
    List<PeerId> neighbours,
    Map<PeerId, Double> opinions)
    implements GossipItem {
  private static final int FIXED_BYTES = 256;
  private static final int BYTES_PER_TEXT = 4;
  private static final int BYTES_PER_OPINION = 16;

  public PeerFacts {
    capabilities = Set.copyOf(capabilities);
    neighbours = List.copyOf(neighbours);
    opinions = Map.copyOf(opinions);
  }

  /** Returns the same facts with another version. */
  PeerFacts at(Version newer) {
    return new PeerFacts(peer, newer, address, zone, capabilities, load, neighbours, opinions);
  }

  @Override
  public String name() {
    return peer.value();
  }

  @Override
  public Stamp stamp() {
    return new Stamp(version, peer);
  }

  /**
   * Returns whether {@code other} differs at most in measurements: load, neighbours and opinions.
   * These change all the time.
   */
  boolean differsInMeasurementsOnly(PeerFacts other) {
    return address.equals(other.address)
        && zone.equals(other.zone)
        && capabilities.equals(other.capabilities);
  }

  @Override
  public int weight() {
    int texts = peer.value().length() + address.length() + zone.length();
    for (String text : capabilities) {
      texts += text.length() + BYTES_PER_TEXT;
    }
    for (PeerId neighbour : neighbours) {
      texts += neighbour.value().length() + BYTES_PER_TEXT;
    }
    for (PeerId subject : opinions.keySet()) {
      texts += subject.value().length() + BYTES_PER_OPINION;
    }
    return FIXED_BYTES + texts;
  }
}
