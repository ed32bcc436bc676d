package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.TryNote;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Learns from each try: at which workers a task has failed, and which worker fails alone. A try is
 * one run of a handler, and {@link TryOutcomes} says how it went.
 *
 * <p>There is one rule for rests: a worker rests while it fails far more often than the {@link
 * SoundWorkers} that could take its tasks. {@link KindRecord} weighs the evidence, and {@link Rest}
 * paces the probes.
 *
 * <p>Only the leader knows all this, so the next leader learns it again.
 */
public final class Learning {
  /** Beyond so many tasks that await a retry, the oldest one forgets where it has failed. */
  private static final int MAX_TASKS = 20_000;

  private final LedgerClock clock;
  private final boolean isOn;
  private final Supplier<Stream<Contender>> workers;
  private final Map<String, FailedTries> failed = new LinkedHashMap<>();

  Learning(Books books, Supplier<Stream<Contender>> workers) {
    this.clock = books.clock();
    this.isOn = books.settings().learnsFromFailures();
    this.workers = workers;
  }

  /**
   * Takes a report that the ledger has accepted.
   *
   * @param task the task before that report
   * @param isNextAttemptLast whether the task has just used its last retry
   */
  public void reported(
      Contender worker, TaskRow task, WorkerReport.Result report, boolean isNextAttemptLast) {
    TryNote note = TryOutcomes.of(report, task.record(), worker.record);
    FailedTries earlier = failed.get(task.id());
    if (earlier != null && earlier.hasRun(report.token())) {
      return;
    }
    if (note.isFailure()) {
      failed(worker, task, report, isNextAttemptLast ? TryNote.failed(note.error(), true) : note);
    } else if (note.verdict() == TryNote.Verdict.GOOD) {
      long startedAt = Math.max(report.startedAt(), task.record().award().orElseThrow().at());
      worker
          .record
          .of(task.kind())
          .succeeded(Math.max(0, clock.wall() - startedAt), clock.steady());
      forget(task.id());
      if (clears(worker, report, Optional.ofNullable(earlier))) {
        worker.record.of(task.kind()).endRest();
      }
    }
  }

  /**
   * Returns whether one success is enough to clear a worker. It is if the same task has failed
   * there, as a step that polls does. It is also for a bare name, which sound and broken programs
   * may share.
   */
  private static boolean clears(
      Contender worker, WorkerReport.Result success, Optional<FailedTries> earlier) {
    WorkerName name = worker.record.name;
    return earlier.filter(it -> it.has(worker)).isPresent()
        || (name.isOutside()
            && name.instance().isEmpty()
            && success.outcome() == WorkerReport.Outcome.SUCCESS);
  }

  private void failed(Contender worker, TaskRow task, WorkerReport.Result report, TryNote note) {
    String kind = task.kind();
    // A task that has failed elsewhere may be bad, so it is no evidence against this worker.
    boolean isFirst = !failed.containsKey(task.id());
    List<EntryKind> awaited =
        report.outcome() == WorkerReport.Outcome.SUSPENDED
            ? History.Wait.fromBytes(report.output()).entries().stream().map(EntryKind::of).toList()
            : List.of();
    boolean isNews =
        triesOf(task).add(worker, task.record(), note.verdict() == TryNote.Verdict.LAST, awaited);
    KindRecord record = worker.record.of(kind);
    record.failed(note.error(), isNews);
    if (isFirst) {
      record.blame(clock.steady());
    } else if (isNews) {
      failed.get(task.id()).firstOfTwo().ifPresent(it -> it.of(kind).pardon());
    }
    Requirement requirement = Requirement.fromBytes(task.requirement());
    boolean isEvidence =
        isFirst || (record.rest().isPresent() && failed.get(task.id()).isAtOneWorker());
    if (isOn
        && (isNews || isEvidence)
        && requirement.way() != Requirement.Way.HASH
        && worker.mayRun(requirement)) {
      if (isEvidence) {
        compareWithOthers(worker, requirement);
      }
      checkRests(kind);
    }
  }

  /** Notes that a task has lost its worker, and will fail if it loses another one. */
  void lostForLastTime(Contender worker, TaskRow task) {
    triesOf(task).addLastCrash(worker, task.record());
  }

  private FailedTries triesOf(TaskRow task) {
    if (failed.size() >= MAX_TASKS && !failed.containsKey(task.id())) {
      forget(failed.keySet().iterator().next());
    }
    return failed.computeIfAbsent(task.id(), any -> new FailedTries(task.kind(), task.spec()));
  }

  private void compareWithOthers(Contender worker, Requirement requirement) {
    String kind = requirement.kind();
    SoundWorkers others =
        SoundWorkers.among(
            workersOf(kind).filter(it -> it.record != worker.record && it.mayRun(requirement)),
            kind);
    if (!others.isEmpty()) {
      worker.record.of(kind).suspect(others.failureRate(), clock.steady());
    }
  }

  private Stream<Contender> workersOf(String kind) {
    return workers.get().filter(it -> it.kinds().contains(kind) && !it.isDraining(kind));
  }

  /** Adapts the rests to the sound workers, and ends those for which none stands in any more. */
  void checkRests() {
    workers
        .get()
        .flatMap(worker -> worker.record.kinds().stream().filter(it -> worker.rest(it).isPresent()))
        .distinct()
        .toList()
        .forEach(this::checkRests);
  }

  private void checkRests(String kind) {
    SoundWorkers sound = SoundWorkers.among(workersOf(kind), kind);
    if (sound.isEmpty()) {
      workers.get().forEach(it -> it.record.find(kind).ifPresent(KindRecord::endRest));
    } else {
      workers
          .get()
          .forEach(it -> it.rest(kind).ifPresent(rest -> rest.compare(sound, clock.steady())));
    }
  }

  Optional<FailedTries> failuresOf(String id) {
    return isOn ? Optional.ofNullable(failed.get(id)) : Optional.empty();
  }

  /** Notes that a due task has got no worker, and returns whether it waits for a special one. */
  public boolean holdsOut(String id) {
    Optional<FailedTries> tries = failuresOf(id);
    tries.ifPresent(it -> it.waits(clock.steady()));
    return tries.isPresent();
  }

  /** Notes that a task was cancelled, or has passed its deadline. */
  public void stopped(String id) {
    failuresOf(id).ifPresent(FailedTries::noteStop);
  }

  public void forget(String id) {
    failed.remove(id);
  }
}
