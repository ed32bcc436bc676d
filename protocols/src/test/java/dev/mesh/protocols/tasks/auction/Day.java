package dev.mesh.protocols.tasks.auction;

import dev.mesh.protocols.simulation.SeededRandom;
import java.util.List;

/**
 * The scenario of one seed: three workers, a steady stream of tasks, and a trouble that comes and
 * goes.
 *
 * @param sorts the sort of each worker; the first one has the trouble, unless it hits all
 * @param hasSteps whether a task has a step, a sleep, and the step that may fail
 * @param badPercent the share of tasks that fail at every worker
 * @param hasElection whether the ledgers get new leaders during the trouble
 */
record Day(
    Trouble trouble,
    List<Sort> sorts,
    int ledgers,
    long runMillis,
    boolean hasSteps,
    int badPercent,
    boolean hasElection,
    boolean learns) {
  static final long TROUBLE_BEGINS = 10_000;
  static final long TROUBLE_ENDS = 50_000;
  static final long END = TROUBLE_ENDS + 60_000;
  static final int TASKS_PER_SECOND = 25;
  static final int RETRIES = 3;

  enum Trouble {
    BROKEN,
    SLOW,
    FLAPPING,
    HOT,
    /** Every try fails, at all workers. */
    OUTAGE,
    /** A third of the tries fails, at all workers. */
    BROWNOUT,
    NONE
  }

  enum Sort {
    PEER,
    /** A program with a session, which tells its load. All of them share one name. */
    LIBRARY,
    /** A program that gets a new session with each claim, and tells nothing. */
    BARE,
    /** A program that takes a new session each second, and tells nothing. */
    ROTATING
  }

  /** Goes through all pairs of a trouble and a sort in 28 seeds. */
  static Day draw(long seed, SeededRandom draws) {
    Trouble trouble = Trouble.values()[(int) (seed % Trouble.values().length)];
    List<Sort> all =
        trouble == Trouble.HOT ? List.of(Sort.PEER, Sort.LIBRARY) : List.of(Sort.values());
    return new Day(
        trouble,
        List.of(all.get((int) (seed % all.size())), draws.pick(all), draws.pick(all)),
        draws.chance(30) ? 2 : 1,
        draws.pick(List.of(20L, 200L, 2_000L)),
        draws.chance(50),
        draws.pick(List.of(0, 0, 3)),
        draws.chance(25),
        true);
  }

  /** Returns the slots of each worker. Two workers can do all the work. */
  int slots() {
    return 2 + (int) (TASKS_PER_SECOND * runMillis * (hasSteps ? 2 : 1) * 8 / 10_000);
  }

  Trouble troubleOf(int worker, long now) {
    boolean isHit = worker == 0 || trouble == Trouble.OUTAGE || trouble == Trouble.BROWNOUT;
    return isHit && now >= TROUBLE_BEGINS && now < TROUBLE_ENDS ? trouble : Trouble.NONE;
  }

  int cpuPercent(int worker, long now) {
    if (troubleOf(0, now) != Trouble.HOT) {
      return 50;
    }
    return worker == 0 ? 85 : 25;
  }
}
