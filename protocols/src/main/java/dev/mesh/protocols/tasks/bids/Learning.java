package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.heads.LedgerClock;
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
 * one run of a handler. It has failed if the handler or one of its steps has.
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
   */
  public void reported(Contender worker, TaskRow task, WorkerReport.Result report) {
    FailedTries earlier = failed.get(task.id());
    if (earlier != null && earlier.hasRun(report.token())) {
      return;
    }
    Optional<String> error = TryOutcomes.failureIn(report);
    if (error.isPresent()) {
      failed(worker, task, report.token(), error.get());
    } else if (TryOutcomes.hasGotOn(task.record(), report)) {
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

  private void failed(Contender worker, TaskRow task, long token, String error) {
    String kind = task.kind();
    // A task that has failed elsewhere may be bad, so it is no evidence against this worker.
    boolean isFirst = !failed.containsKey(task.id());
    boolean isNews =
        failed.computeIfAbsent(task.id(), any -> new FailedTries(task.spec())).add(worker, token);
    if (failed.size() > MAX_TASKS) {
      forget(failed.keySet().iterator().next());
    }
    KindRecord record = worker.record.of(kind);
    record.failed(error, isNews);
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
      endRestsIfAllFail(kind);
    }
  }

  private void compareWithOthers(Contender worker, Requirement requirement) {
    String kind = requirement.kind();
    List<KindRecord> others =
        workersOf(kind)
            .filter(
                it ->
                    it.record != worker.record
                        && it.mayRun(requirement)
                        && it.rest(kind).isEmpty()
                        && it.getsOn(kind))
            .map(it -> it.record.find(kind).orElseGet(KindRecord::new))
            .toList();
    if (others.stream().anyMatch(KindRecord::isSound)) {
      worker.rest(kind).ifPresent(rest -> others.forEach(it -> rest.compare(it.succeededAt())));
      worker
          .record
          .of(kind)
          .suspect(
              others.stream().mapToDouble(KindRecord::failureRate).average().orElseThrow(),
              clock.steady());
    }
  }

  private Stream<Contender> workersOf(String kind) {
    return workers
        .get()
        .filter(it -> it.kinds().contains(kind) && it.isPresent() && !it.isDraining(kind));
  }

  /** Ends the rests for which no sound worker stands in any more. */
  void checkRests() {
    workers
        .get()
        .flatMap(worker -> worker.record.kinds().stream().filter(it -> worker.rest(it).isPresent()))
        .distinct()
        .toList()
        .forEach(this::endRestsIfAllFail);
  }

  private void endRestsIfAllFail(String kind) {
    if (workersOf(kind).noneMatch(it -> it.isSound(kind))) {
      workers.get().forEach(it -> it.record.find(kind).ifPresent(KindRecord::endRest));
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

  public void forget(String id) {
    failed.remove(id);
  }
}
