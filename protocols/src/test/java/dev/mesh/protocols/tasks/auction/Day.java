package dev.mesh.protocols.tasks.auction;

import dev.mesh.protocols.simulation.SeededRandom;
import java.util.List;

/**
 * The scenario of one seed, with three workers and a trouble. Short tasks come in a steady stream,
 * and their trouble comes and goes. Long tasks come as a backlog, which keeps the workers busy.
 *
 * @param troubled the number of workers with the trouble, unless it hits all; they come first
 * @param sorts the sort of each worker
 * @param tellsTries whether the workers say how each try went, as those of release 0.7 do
 * @param badPercent the share of tasks that fail at every worker
 * @param hasElection whether the ledgers get new leaders during the trouble
 */
record Day(
    Trouble trouble,
    int troubled,
    List<Sort> sorts,
    int ledgers,
    long runMillis,
    Handler handler,
    boolean tellsTries,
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
    NONE,
    /** The worker takes tasks, and ends none of them. */
    HANGING,
    /** The worker crashes soon after it has taken a task, and is started again. */
    CRASHING
  }

  enum Handler {
    PLAIN,
    /** A task has a step, a sleep, and the step that may fail. */
    STEPS,
    /** The step that may fail starts at most once, so its failure fails the task for good. */
    AT_MOST_ONCE
  }

  enum Sort {
    PEER,
    /** A program with a session, which tells its load. All of them share one name. */
    LIBRARY,
    /** A program that gets a new session with each claim, and tells nothing. */
    BARE,
    /** A program that takes a new session each second, and tells nothing. */
    ROTATING,
    /** An agent that lists the ready tasks, and claims the first one by its id. */
    PICKING
  }

  static final List<Trouble> OF_STREAMS = List.of(Trouble.values()).subList(0, 7);
  static final List<Trouble> OF_BACKLOGS =
      List.of(
          Trouble.BROKEN,
          Trouble.BROKEN,
          Trouble.BROKEN,
          Trouble.OUTAGE,
          Trouble.NONE,
          Trouble.HANGING,
          Trouble.CRASHING);

  /** Goes through all pairs of a trouble and a sort in 35 seeds. */
  static Day drawBacklog(long seed, SeededRandom draws) {
    Trouble trouble = OF_BACKLOGS.get((int) (seed % OF_BACKLOGS.size()));
    List<Sort> all = List.of(Sort.values());
    Handler handler = draws.pick(List.of(Handler.values()));
    return new Day(
        trouble,
        trouble == Trouble.BROKEN && draws.chance(40) ? 2 : 1,
        List.of(
            trouble == Trouble.CRASHING ? Sort.LIBRARY : all.get((int) (seed % all.size())),
            draws.pick(all),
            draws.pick(all)),
        1,
        draws.pick(List.of(60_000L, 60_000L, 1_200_000L)),
        handler,
        handler != Handler.PLAIN || draws.chance(50),
        trouble == Trouble.NONE ? 10 : draws.pick(List.of(0, 0, 3)),
        false,
        true);
  }

  /** Goes through all pairs of a trouble and a sort in 28 seeds. */
  static Day draw(long seed, SeededRandom draws) {
    Trouble trouble = OF_STREAMS.get((int) (seed % OF_STREAMS.size()));
    List<Sort> all =
        trouble == Trouble.HOT
            ? List.of(Sort.PEER, Sort.LIBRARY)
            : List.of(Sort.PEER, Sort.LIBRARY, Sort.BARE, Sort.ROTATING);
    return new Day(
        trouble,
        trouble == Trouble.BROKEN && seed % 3 == 1 ? 2 : 1,
        List.of(all.get((int) (seed % all.size())), draws.pick(all), draws.pick(all)),
        draws.chance(30) ? 2 : 1,
        draws.pick(List.of(20L, 200L, 2_000L)),
        draws.chance(50) ? Handler.STEPS : Handler.PLAIN,
        seed % 5 < 3,
        draws.pick(List.of(0, 0, 3)),
        draws.chance(25),
        true);
  }

  boolean isBacklog() {
    return runMillis >= 60_000;
  }

  boolean hasSteps() {
    return handler == Handler.STEPS;
  }

  /** Returns the slots of each worker. In a stream, the sound workers can do all the work. */
  int slots() {
    long runs = (long) TASKS_PER_SECOND * (hasSteps() ? 2 : 1) * troubled;
    return isBacklog() ? 4 : 2 + (int) (runs * runMillis * 8 / 10_000);
  }

  Trouble troubleOf(int worker, long now) {
    boolean isHit = worker < troubled || trouble == Trouble.OUTAGE || trouble == Trouble.BROWNOUT;
    boolean isNow =
        isBacklog()
            ? trouble != Trouble.OUTAGE || now >= 2 * runMillis
            : now >= TROUBLE_BEGINS && now < TROUBLE_ENDS;
    return isHit && isNow ? trouble : Trouble.NONE;
  }

  int cpuPercent(int worker, long now) {
    if (troubleOf(0, now) != Trouble.HOT) {
      return 50;
    }
    return worker == 0 ? 85 : 25;
  }
}
