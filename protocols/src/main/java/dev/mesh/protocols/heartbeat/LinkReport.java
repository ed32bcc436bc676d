package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import java.util.Map;
import java.util.Set;

/**
 * A report in which a peer says which peers it does not hear, which it hears badly, and whether it
 * accepts writes.
 *
 * @param life the {@link Incarnation#life} of the reporting peer
 * @param number the sequence number of the report within that life; the latest report wins
 * @param unheard the peers that the reporting peer does not hear, at most {@value #MAX_UNHEARD}
 * @param grades the {@link Lateness} of the reporting peer's links, from 1 to {@value
 *     #WORST_GRADE}; a steady link has no entry. Empty below feature level 2
 */
public record LinkReport(
    PeerId peer,
    long life,
    long number,
    Set<PeerId> unheard,
    boolean writable,
    Map<PeerId, Integer> grades) {
  /** The grade of a link on which many answers have been late for some time. */
  public static final int WORST_GRADE = 3;

  /**
   * The maximum number of peers in {@code unheard}, and in {@code grades}. No peer observes more.
   */
  static final int MAX_UNHEARD = 64;

  public LinkReport {
    unheard = Set.copyOf(unheard);
    grades = grades == null ? Map.of() : Map.copyOf(grades); // release 0.3 sends none
  }

  /** Returns whether this report names a link that is cut or has a grade. */
  boolean namesBadLink() {
    return !unheard.isEmpty() || !grades.isEmpty();
  }

  boolean overrides(LinkReport other) {
    return life != other.life ? life > other.life : number > other.number;
  }
}
