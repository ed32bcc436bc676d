package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * The theme and the parameters of one simulation. All times are in milliseconds.
 *
 * @param everybody the members and the peers that may become members
 * @param driftPercent how much slower or faster than real time a clock may run; the lease margin
 *     covers exactly this drift
 * @param maxDelay the longest delay of a message until the first fault changes it
 * @param faultsMillis how long faults occur
 * @param ballastBytes the size that each snapshot has besides the state
 */
record Scenario(
    Theme theme,
    List<PeerId> everybody,
    Membership founders,
    RaftSettings settings,
    int driftPercent,
    long maxDelay,
    Pauses pauses,
    long faultsMillis,
    int ballastBytes) {

  /** The limit of each log. Peers that rarely compact their logs reach it. */
  static final long MAX_LOG_BYTES = 5_000;

  /**
   * The longest pauses between two events of one kind.
   *
   * @param orders the requests of the operator
   */
  record Pauses(long faults, long compactions, long orders, long reads) {}

  /** The kind of faults that a simulation concentrates on. */
  enum Theme {
    /** All kinds of faults, in groups of all sizes. */
    ANYTHING,

    /**
     * Leaders lose their role after a moment and leave their entries at only some of the others
     * (Figure 8). Each message has one entry, and the five voters stay the same.
     */
    SHORT_TERMS,

    /**
     * As {@link #SHORT_TERMS}, but each leader changes the membership at once. The group has four
     * voters, so two conflicting changes could lead to majorities without a common voter.
     */
    RIVAL_CHANGES,

    /**
     * Lease reads, with clocks that drift apart as far as the margin allows. Leaders are cut off or
     * transfer their leadership, and voters restart. The next leader writes at once, and no read
     * may miss that write.
     */
    LEASES
  }

  static Scenario drawn(SeededRandom draws) {
    int draw = draws.below(100);
    if (draw < 20) {
      return shortReigns(draws, Theme.SHORT_TERMS, 5);
    } else if (draw < 40) {
      return shortReigns(draws, Theme.RIVAL_CHANGES, 4);
    }
    return draw < 65 ? leases(draws) : anything(draws);
  }

  boolean isAbout(Theme some) {
    return theme == some;
  }

  private static Scenario anything(SeededRandom draws) {
    List<PeerId> everybody = peers(draws.pick(List.of(3, 3, 4, 4, 5, 5, 6, 7, 9)));
    int voters = Math.min(everybody.size(), draws.pick(List.of(1, 2, 3, 3, 3, 4, 5, 5)));
    int members = voters + draws.below(everybody.size() - voters + 1);
    int drift = draws.below(10);
    return new Scenario(
        Theme.ANYTHING,
        everybody,
        members(everybody, voters, members),
        settings(draws, draws.pick(List.of(1, 200, 1_000)), 1 + draws.below(6), drift),
        drift,
        1 + draws.below(30),
        new Pauses(
            draws.pick(List.of(40L, 80L, 250L)),
            draws.pick(List.of(10L, 40L, 150L)),
            draws.pick(List.of(20L, 100L, 400L)),
            60),
        3_000,
        draws.pick(List.of(0, 0, 800)));
  }

  private static Scenario shortReigns(SeededRandom draws, Theme theme, int voters) {
    List<PeerId> everybody = peers(5);
    int drift = draws.below(10);
    return new Scenario(
        theme,
        everybody,
        members(everybody, voters, everybody.size()),
        settings(draws, 1, 1, drift),
        drift,
        1 + draws.below(10),
        new Pauses(400, draws.pick(List.of(10L, 40L, 150L)), 10, 60),
        3_000,
        0);
  }

  /**
   * Returns a scenario with short elections, so that a lease that lasts a little too long causes a
   * stale read.
   */
  private static Scenario leases(SeededRandom draws) {
    List<PeerId> everybody = peers(draws.pick(List.of(3, 3, 3, 4, 5)));
    int voters = Math.min(everybody.size(), draws.pick(List.of(3, 3, 5)));
    int drift = draws.pick(List.of(5, 10, 20));
    return new Scenario(
        Theme.LEASES,
        everybody,
        members(everybody, voters, everybody.size()),
        settings(
            300, 310 + draws.below(60), draws.pick(List.of(60L, 150L)), 1_000, 4, 20, true, drift),
        drift,
        1 + draws.below(5),
        new Pauses(500, 150, draws.pick(List.of(100L, 400L, 1_000L)), 10),
        6_000,
        0);
  }

  private static List<PeerId> peers(int count) {
    List<PeerId> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ids.add(new PeerId("p" + i));
    }
    return ids;
  }

  /** Returns a membership whose first peers are voters; some of the others are learners. */
  private static Membership members(List<PeerId> everybody, int voters, int members) {
    return new Membership(everybody.subList(0, voters), everybody.subList(voters, members));
  }

  private static RaftSettings settings(
      SeededRandom draws, int bytesPerAppend, int messages, int driftPercent) {
    int entries = 1 + draws.below(20);
    boolean leases = draws.chance(40);
    return settings(100, 200, 30, bytesPerAppend, messages, entries, leases, driftPercent);
  }

  private static RaftSettings settings(
      long electionMin,
      long electionMax,
      long heartbeat,
      int bytesPerAppend,
      int messages,
      int entries,
      boolean leases,
      int driftPercent) {
    return new RaftSettings(
        new RaftSettings.Timing(electionMin, electionMax, heartbeat),
        new RaftSettings.Inflight(bytesPerAppend, messages, entries, 600),
        new RaftSettings.LogLimits(1_000, 3_000, MAX_LOG_BYTES, 300),
        new RaftSettings.Reads(8, leases, leaseMargin(electionMin, driftPercent)));
  }

  /**
   * Returns the lease margin that covers the drift: when the fastest clock has counted {@code
   * millis}, the slowest clock is behind by this much.
   */
  private static long leaseMargin(long millis, int driftPercent) {
    long fastest = 100L + driftPercent;
    long behind = (millis * 2 * driftPercent + fastest - 1) / fastest;
    return Math.max(1, behind);
  }
}
