package dev.mesh.protocols.clock;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of comparing the clocks: how this peer derives mesh time from its own clocks.
 *
 * @param offsetMillis mesh time minus this peer's monotonic clock
 * @param wrongClocks the peers that are more than {@link #TOLERANCE_MILLIS} off, each with the
 *     milliseconds by which its clock is ahead; negative if it is behind
 */
public record MeshTime(Basis basis, long offsetMillis, Map<PeerId, Long> wrongClocks) {
  /** Clocks agree if they differ by at most this. */
  public static final long TOLERANCE_MILLIS = 2_000;

  /**
   * This peer's wall clock counts as exact while it is this close to mesh time. So the noise of the
   * measurements does not reach a mesh whose clocks are right.
   */
  static final long NOISE_MILLIS = 250;

  /** The value until a majority was heard. */
  public static final MeshTime UNSETTLED = new MeshTime(Basis.UNSETTLED, 0, Map.of());

  static final MeshTime ALONE = new MeshTime(Basis.ALONE, 0, Map.of());

  /** What mesh time rests on. */
  public enum Basis {
    /** No majority was heard yet, so mesh time is this peer's wall clock. */
    UNSETTLED,
    /** This peer is the whole mesh, so mesh time is its wall clock. */
    ALONE,
    /** The clocks of a majority of the registered peers agree. */
    MAJORITY,
    /** Too few clocks are in reach, or too few of them agree. */
    NO_MAJORITY
  }

  public MeshTime {
    wrongClocks = Map.copyOf(wrongClocks);
  }

  public boolean isSettled() {
    return basis != Basis.UNSETTLED;
  }

  /** Returns a warning for each peer whose clock is wrong. */
  public SortedMap<PeerId, Finding> warnings() {
    String remedy =
        basis == Basis.MAJORITY
            ? "set it right, for example with NTP; until then the mesh uses the majority's time"
            : "no majority of the clocks agrees, so check all of them; set them right, for example with NTP";
    SortedMap<PeerId, Finding> warnings = new TreeMap<>();
    wrongClocks.forEach((peer, aheadMillis) -> {
      String what =
          String.format(
              Locale.ROOT,
              "the clock of %s is %.1f s %s the mesh's time",
              peer,
              Math.abs(aheadMillis) / 1e3,
              aheadMillis > 0 ? "ahead of" : "behind");
      warnings.put(peer, new Finding(what, remedy));
    });
    return warnings;
  }

  /** Returns mesh time, in milliseconds since the epoch, for a reading of this peer's clocks. */
  public long millisAt(long monotonicMillis, long wallMillis) {
    if (basis == Basis.UNSETTLED || basis == Basis.ALONE) {
      return wallMillis;
    }
    long agreed = monotonicMillis + offsetMillis;
    return Math.abs(wallMillis - agreed) <= NOISE_MILLIS ? wallMillis : agreed;
  }
}
