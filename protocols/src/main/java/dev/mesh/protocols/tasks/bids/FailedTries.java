package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The workers at which one task has failed since it last got on. */
final class FailedTries {

  /** How long a retry waits for a busy worker that is new to it. */
  private static final long WAIT_MILLIS = 2_000;

  /** How long a retry waits before it serves as a probe. */
  private static final long PROBE_MILLIS = 10_000;

  /** A task whose deadline is this near takes any worker. */
  private static final long URGENT_MILLIS = 60_000;

  private static final int MAX_WORKERS = 16;

  private final Set<TrackRecord> workers = new LinkedHashSet<>(2);
  private int count;
  private long token;
  private boolean isNextTryLast;

  /**
   * Whether the handler waits for the retry of a step, and has said that it is not the last one.
   */
  private boolean hasSpareTry;

  /** Whether the task may have to act on a stop, a signal, a timer or a child before its retry. */
  private boolean awaitsMore;

  /** The latest worker that has crashed with the task, if one more crash fails that task. */
  private Optional<TrackRecord> crashed = Optional.empty();

  private OptionalLong waitsSince = OptionalLong.empty();

  private final String kind;
  private final long deadline;

  /** A task with a limit stands in front of the others of that limit, so it must not wait. */
  private final boolean hasLimit;

  FailedTries(String kind, TaskSpec task) {
    this.kind = kind;
    this.deadline = task.deadline();
    this.hasLimit = task.limit().isPresent();
  }

  /**
   * Adds a failed run, and returns whether it is the first one at its worker.
   *
   * @param awaited the kinds of the entries that the run waits for
   */
  boolean add(Contender worker, TaskRecord task, boolean isLastLeft, List<EntryKind> awaited) {
    count++;
    isNextTryLast = isLastLeft;
    hasSpareTry = !isLastLeft && worker.record.tellsTries && awaited.contains(EntryKind.RETRY);
    awaitsMore =
        task.stop().isPresent()
            || awaited.stream().anyMatch(it -> it != EntryKind.RETRY && it != EntryKind.CANCEL);
    crashed = crashed.filter(any -> task.tries().losses() > 0);
    token = task.award().orElseThrow().token();
    waitsSince = OptionalLong.empty();
    boolean isFirst = workers.add(worker.record);
    if (workers.size() > MAX_WORKERS) {
      workers.remove(workers.iterator().next());
    }
    return isFirst;
  }

  /** Adds the last crash that the task survives. */
  void addLastCrash(Contender worker, TaskRecord task) {
    add(worker, task, true, List.of());
    crashed = Optional.of(worker.record);
  }

  void noteStop() {
    awaitsMore = true;
  }

  /** Returns the first worker if the task has failed at exactly two. */
  Optional<TrackRecord> firstOfTwo() {
    return workers.size() == 2 ? workers.stream().findFirst() : Optional.empty();
  }

  boolean hasRun(long runToken) {
    return token == runToken;
  }

  boolean has(Contender worker) {
    return workers.contains(worker.record) || mayCrashAt(worker);
  }

  boolean isNextCrashLast() {
    return crashed.isPresent();
  }

  /** After a crash, a younger worker without a success may be the same one, started again. */
  boolean mayCrashAt(Contender worker) {
    return crashed.isPresent()
        && (worker.record == crashed.get()
            || (worker.record.since > crashed.get().since
                && worker.performance(kind).runMillis().isEmpty()));
  }

  /**
   * Returns whether the task may go on at a resting worker without being a probe. A workflow that
   * polls fails at first, too, so it keeps its worker until another worker shows that it does
   * better.
   */
  boolean staysWith(Contender worker) {
    return hasSpareTry
        && has(worker)
        && worker.rest(kind).filter(it -> !it.hasOtherSucceeded()).isPresent();
  }

  /** Notes that the task is due, and has got no worker. */
  void waits(long now) {
    waitsSince = OptionalLong.of(waitsSince.orElse(now));
  }

  /**
   * Returns whether the task saves its last retry for a sound worker. It does so after several
   * failures, while one of the workers at which it has failed is suspect.
   */
  boolean savesLastRetry() {
    return isNextTryLast
        && count > 1
        && !awaitsMore
        && workers.stream().flatMap(it -> it.find(kind).stream()).anyMatch(KindRecord::isSuspect);
  }

  /** Returns whether the task waits for a busy worker that is new to it. */
  boolean mayWait(SoundWorkers untried, LedgerClock clock) {
    return mayWait(untried, savesLastRetry() ? untried.patienceMillis() : WAIT_MILLIS, clock);
  }

  /** Returns whether the task waits for a busy worker at which it need not fear its last crash. */
  boolean mayOutwaitCrashes(SoundWorkers safe, LedgerClock clock) {
    return mayWait(safe, safe.patienceMillis(), clock);
  }

  private boolean mayWait(SoundWorkers awaited, long millis, LedgerClock clock) {
    return !awaited.isEmpty()
        && !hasLimit
        && waited(clock) < millis
        && deadline - clock.wall() > URGENT_MILLIS;
  }

  /**
   * Returns whether the task has waited so long that a resting worker is worth one of its retries.
   */
  boolean mayProbe(Rest rest, SoundWorkers sound, LedgerClock clock) {
    return isNextTryLast
        ? waited(clock) >= sound.patienceMillis()
        : rest.isHealing() || waited(clock) >= PROBE_MILLIS;
  }

  private long waited(LedgerClock clock) {
    return clock.steady() - waitsSince.orElse(clock.steady());
  }

  boolean isAtOneWorker() {
    return workers.size() == 1;
  }
}
