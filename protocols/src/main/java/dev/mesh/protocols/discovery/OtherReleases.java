package dev.mesh.protocols.discovery;

import dev.mesh.protocols.PeerId;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The peers that were recently refused because of their protocol version. Remembers at most {@value
 * #MAX}; further ones are refused without being listed.
 */
final class OtherReleases {
  static final String REMEDY = "stop all peers of the mesh, then start all with the newer release";

  private static final int MAX = 10;

  private final long timeoutMillis;
  private final SortedMap<PeerId, Long> heardAtMillis = new TreeMap<>();

  OtherReleases(long timeoutMillis) {
    this.timeoutMillis = timeoutMillis;
  }

  void receive(Hello hello, long nowMillis) {
    PeerId sender = hello.sender().peer();
    heardAtMillis.remove(sender);
    if (!hello.isUnderstood() && heardAtMillis.size() < MAX) {
      heardAtMillis.put(sender, nowMillis);
    }
  }

  void forgetSilent(long nowMillis) {
    heardAtMillis.values().removeIf(atMillis -> nowMillis - atMillis > timeoutMillis);
  }

  /** Names the peers and the remedy; empty if there are none. */
  Optional<String> status() {
    return heardAtMillis.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the peers %s run a release with another protocol version; %s"
                .formatted(heardAtMillis.keySet(), REMEDY));
  }
}
