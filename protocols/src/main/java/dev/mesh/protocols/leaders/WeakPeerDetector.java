package dev.mesh.protocols.leaders;

import static dev.mesh.protocols.leaders.LinkTimes.HARMLESS_MILLIS;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.leaders.Weakness.Kind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides which peers leadership should avoid. It compares each peer's {@link MajorityTimes} with
 * those of the other peers, so a network that is equally slow or lossy everywhere has no weak peer.
 *
 * <pre>
 * from      to        when
 * sound     doubtful  one of its last round trips is over the limit. It gets no further groups
 * doubtful  sound     its last round trips are within the limit
 * either    avoided   it has a {@link Weakness} at 3 ticks, and was not well in between
 * avoided   sound     it was well for 30 s. Each relapse doubles that time, up to 16 min
 * </pre>
 *
 * <p>The limit is in {@link Times#limit}; the lower one for being well is in {@link Times#isWell}.
 * Every voter of group 0 runs a detector, so that a new leader knows the history. Only the leader
 * proposes the changes. Times are milliseconds of a monotonic clock. Not thread-safe.
 */
public final class WeakPeerDetector {
  /** A peer with this many restarts within {@link #RESTART_WINDOW} is weak. */
  public static final int RESTARTS = 3;

  public static final Duration RESTART_WINDOW = Duration.ofMinutes(5);

  private static final int WEAK_TICKS = 3;
  private static final Backoff HOLD = new Backoff(Duration.ofSeconds(30), Duration.ofMinutes(16));

  /** A peer that was not avoided for this long starts again with the shortest hold. */
  private static final long RELAPSE_MILLIS = Duration.ofMinutes(30).toMillis();

  /** A report outlasts the loss of the next one. */
  private static final long REPORT_MILLIS =
      5 * LinkMeter.TICKS_BETWEEN_QUIET_REPORTS * LinkMeter.TICK_MILLIS / 2;

  /**
   * The result of a tick.
   *
   * @param changes the peers to avoid from now on, and, without a weakness, those to trust again
   * @param doubtful the peers that should get no further groups at the moment
   */
  public record Verdict(SortedMap<PeerId, Optional<Weakness>> changes, Set<PeerId> doubtful) {}

  private record Report(List<LinkTimes> links, long atMillis) {}

  private final Map<PeerId, Report> reports = new HashMap<>();
  private final Map<PeerId, History> histories = new HashMap<>();

  /** Replaces the report of a peer's {@link LinkMeter}. */
  public void onReport(PeerId from, List<LinkTimes> links, long nowMillis) {
    reports.put(from, new Report(List.copyOf(links), nowMillis));
  }

  /**
   * Judges the peers. Must be called every {@link LinkMeter#TICK_MILLIS}.
   *
   * @param lives the peers that could lead, each with a number that grows when the peer restarts
   * @param present the peers that have neither stopped nor failed; no other peer is judged
   * @param avoided the peers that the directory records as weak
   */
  public Verdict tick(
      Map<PeerId, Long> lives, Set<PeerId> present, Set<PeerId> avoided, long nowMillis) {
    reports.values().removeIf(it -> nowMillis - it.atMillis() > REPORT_MILLIS);
    histories.keySet().retainAll(lives.keySet());
    Times times = times(present);
    Verdict verdict = new Verdict(new TreeMap<>(), new TreeSet<>());
    lives.forEach((peer, life) -> {
      History history = histories.computeIfAbsent(peer, any -> new History(life));
      history.observe(life, avoided.contains(peer), nowMillis);
      if (present.contains(peer)) {
        judge(peer, history, times, verdict);
      }
    });
    return verdict;
  }

  private Times times(Set<PeerId> present) {
    Map<PeerId, List<LinkTimes>> links = new HashMap<>();
    reports.forEach((peer, report) -> links.put(peer, report.links()));
    links.keySet().retainAll(present);
    return new Times(
        new MajorityTimes(links, LinkTimes::recent),
        new MajorityTimes(links, LinkTimes::usual),
        new MajorityTimes(links, LinkTimes::often),
        new MajorityTimes(links, LinkTimes::rare));
  }

  private static void judge(PeerId peer, History history, Times times, Verdict verdict) {
    Optional<Weakness> weakness = times.weaknessOf(peer).or(history::restartWeakness);
    boolean isDoubtful = times.recent().of(peer) > times.limit();
    if (isDoubtful || weakness.isPresent()) {
      verdict.doubtful().add(peer);
    }
    if (weakness.isPresent()) {
      history.weakTicks++;
      history.wellTicks = 0;
    } else if (times.isWell(peer)) {
      history.weakTicks = 0;
      history.wellTicks += isDoubtful ? 0 : 1;
    }
    if (history.isAvoided ? history.hasRecovered() : history.isWeak() && weakness.isPresent()) {
      verdict.changes().put(peer, weakness);
    }
  }

  /** The times of all peers, by each of the {@link LinkTimes}. */
  private record Times(
      MajorityTimes recent, MajorityTimes usual, MajorityTimes often, MajorityTimes rare) {

    /**
     * Returns the longest acceptable round trip: 100 ms more than twice the usual one of most
     * peers. Delays that most peers have now and then, as on a busy machine, raise the limit.
     */
    int limit() {
      int delays = Math.max(recent.median(), rare.median());
      return Math.max(2 * usual.median(), delays) + HARMLESS_MILLIS;
    }

    Optional<Weakness> weaknessOf(PeerId peer) {
      if (usual.of(peer) > limit()) {
        return Optional.of(new Weakness(Kind.SLOW, usual.of(peer), usual.median()));
      }
      return often.of(peer) > limit()
          ? Optional.of(new Weakness(Kind.UNSTEADY, often.of(peer), usual.median()))
          : Optional.empty();
    }

    /** Returns whether a peer is so far below the limit that noise will not lift it above. */
    boolean isWell(PeerId peer) {
      int wellMillis = (3 * usual.median() + HARMLESS_MILLIS) / 2;
      return usual.of(peer) <= wellMillis && often.of(peer) <= Math.max(wellMillis, rare.median());
    }
  }

  /** What the detector remembers of one peer. */
  private static final class History {
    private final Deque<Long> restartsMillis = new ArrayDeque<>();
    private long life;
    private boolean isAvoided;
    private long lastAvoidedMillis;

    /** How often the peer became avoided, with less than {@link #RELAPSE_MILLIS} in between. */
    private int strikes;

    private long weakTicks;
    private long wellTicks;

    History(long life) {
      this.life = life;
    }

    void observe(long latestLife, boolean isAvoidedNow, long nowMillis) {
      if (latestLife != life) {
        life = latestLife;
        restartsMillis.addFirst(nowMillis);
      }
      restartsMillis.removeIf(at -> nowMillis - at > RESTART_WINDOW.toMillis());
      if (isAvoidedNow && !isAvoided) {
        strikes = nowMillis - lastAvoidedMillis < RELAPSE_MILLIS ? strikes + 1 : 1;
        wellTicks = 0;
      }
      isAvoided = isAvoidedNow;
      lastAvoidedMillis = isAvoided ? nowMillis : lastAvoidedMillis;
    }

    Optional<Weakness> restartWeakness() {
      return restartsMillis.size() >= RESTARTS
          ? Optional.of(new Weakness(Kind.RESTARTING, 0, 0))
          : Optional.empty();
    }

    boolean isWeak() {
      return weakTicks >= WEAK_TICKS;
    }

    boolean hasRecovered() {
      return wellTicks * LinkMeter.TICK_MILLIS >= HOLD.after(strikes).toMillis();
    }
  }
}
