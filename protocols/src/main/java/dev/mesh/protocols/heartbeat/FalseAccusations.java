package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Finds peers that accuse others falsely. An accusation is false if the accused refutes it without
 * having restarted.
 *
 * <ul>
 *   <li><b>Which accusations count</b>: only accusations received directly from the accuser,
 *       because a forwarded accusation could be forged. This peer must also observe the accuser;
 *       otherwise it would see only the accuser's bad behaviour and never the good.
 *   <li><b>How often</b>: false accusations against the same peer count once, until {@link #MEMORY}
 *       time-outs have passed without another such accusation. The reason is that a bad link makes
 *       even an honest observer repeat its accusation.
 *   <li><b>Accusing most</b>: if a peer has falsely accused most of the peers that it observes, the
 *       accuser itself is at fault, and each accusation counts.
 * </ul>
 *
 * <p>Remembers at most {@value #MAX_ACCUSED} accused peers for each accuser. Times are nanoseconds
 * of a monotonic clock.
 */
final class FalseAccusations {
  /**
   * The maximum number of accused peers remembered for each accuser. Beyond this, the oldest is
   * dropped.
   */
  static final int MAX_ACCUSED = 64;

  /** How long a false accusation is remembered, in time-outs. */
  static final int MEMORY = 16;

  /** The latest accusation that one peer has made against another. */
  private static final class Accusation {
    private Incarnation accused;

    /** Whether a refutation would prove the accusation false. */
    private boolean isOpen;

    /** When an accusation by this accuser against this accused peer was last proven false. */
    private Optional<Long> provenFalseAtNanos = Optional.empty();

    Accusation(Incarnation accused, boolean isOpen) {
      this.accused = accused;
      this.isOpen = isOpen;
    }

    void repeat(Incarnation incarnation, boolean mayBeFalse) {
      if (incarnation.compareTo(accused) > 0) {
        accused = incarnation;
        isOpen = mayBeFalse;
      }
    }

    boolean isRefutedBy(Incarnation current) {
      return isOpen && current.life() == accused.life() && current.compareTo(accused) > 0;
    }

    void markFalse(long nowNanos) {
      isOpen = false;
      provenFalseAtNanos = Optional.of(nowNanos);
    }

    boolean wasFalseSince(long sinceNanos) {
      return provenFalseAtNanos.filter(at -> at >= sinceNanos).isPresent();
    }
  }

  private final long memoryNanos;

  /** By accuser, then by accused. */
  private final Map<PeerId, Map<PeerId, Accusation>> accusations = new TreeMap<>();

  FalseAccusations(long timeoutNanos) {
    this.memoryNanos = MEMORY * timeoutNanos;
  }

  /** Forgets the accusations made by all peers that are not in {@code accusers}. */
  void retainAccusers(Collection<PeerId> accusers) {
    accusations.keySet().retainAll(accusers);
  }

  /**
   * Remembers an accusation that {@code sender} has sent to this peer. Ignores accusations that the
   * sender only forwards.
   *
   * @param isShared whether this peer also finds the accused silent; a refutation then proves
   *     nothing
   */
  void add(PeerId sender, HealthUpdate update, boolean isShared) {
    if (update.health() == Health.UP || !update.by().equals(sender)) {
      return;
    }
    Map<PeerId, Accusation> ofSender =
        accusations.computeIfAbsent(sender, any -> new LinkedHashMap<>());
    Accusation accusation = ofSender.remove(update.peer());
    if (accusation == null) {
      accusation = new Accusation(update.incarnation(), !isShared);
    } else {
      accusation.repeat(update.incarnation(), !isShared);
    }
    ofSender.put(update.peer(), accusation); // now the newest
    if (ofSender.size() > MAX_ACCUSED) {
      ofSender.remove(ofSender.keySet().iterator().next());
    }
  }

  /**
   * Returns the accusations that {@code accused} refutes by being in incarnation {@code current}.
   */
  List<Effect> findRefuted(
      PeerId accused, Incarnation current, ObserverRings rings, long nowNanos) {
    List<Effect> refuted = new ArrayList<>();
    accusations.forEach((accuser, ofAccuser) -> {
      Accusation accusation = ofAccuser.get(accused);
      if (accusation != null && accusation.isRefutedBy(current)) {
        boolean hasCounted = accusation.wasFalseSince(nowNanos - memoryNanos);
        accusation.markFalse(nowNanos);
        boolean accusesMost =
            isMost(ofAccuser.values(), rings.subjectsOf(accuser).size(), nowNanos);
        if (accusesMost || !hasCounted) {
          refuted.add(new Effect.FalseAccusation(accused, accuser, accusesMost));
        }
      }
    });
    return refuted;
  }

  /**
   * Returns whether a peer has falsely accused most of its subjects (the peers that it observes).
   * Returns false if there is only one subject, because either the accuser or the subject may be at
   * fault.
   */
  private boolean isMost(Collection<Accusation> ofAccuser, int subjects, long nowNanos) {
    long proven = ofAccuser.stream().filter(it -> it.wasFalseSince(nowNanos - memoryNanos)).count();
    return subjects > 1 && Quorum.isMajority((int) proven, Math.min(subjects, MAX_ACCUSED));
  }
}
