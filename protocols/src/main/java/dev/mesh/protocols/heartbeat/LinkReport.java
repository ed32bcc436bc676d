package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import java.util.Set;

/**
 * A report in which a peer says which peers it does not hear, and whether it accepts writes.
 *
 * @param life the {@link Incarnation#life} of the reporting peer
 * @param number the sequence number of the report within that life; the latest report wins
 * @param unheard the peers that the reporting peer does not hear, at most {@value #MAX_UNHEARD}
 */
public record LinkReport(
    PeerId peer, long life, long number, Set<PeerId> unheard, boolean writable) {
  /** The maximum number of peers in {@code unheard}. No peer observes more. */
  static final int MAX_UNHEARD = 64;

  public LinkReport {
    unheard = Set.copyOf(unheard);
  }

  boolean overrides(LinkReport other) {
    return life != other.life ? life > other.life : number > other.number;
  }
}
