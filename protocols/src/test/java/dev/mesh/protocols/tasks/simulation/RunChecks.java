package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Follows the changes that add, award and end a task, and the reports of its runs. */
final class RunChecks {
  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;
  private final LogChecks log;
  private final TaskChecks tasks;
  private final ProxyChecks proxies;
  private final WorkflowChecks workflows;
  private final CleanupChecks cleanups;

  RunChecks(
      World world,
      SimulatedLedger ledger,
      LogChecks log,
      TaskChecks tasks,
      ProxyChecks proxies,
      WorkflowChecks workflows,
      CleanupChecks cleanups) {
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
    this.log = log;
    this.tasks = tasks;
    this.proxies = proxies;
    this.workflows = workflows;
    this.cleanups = cleanups;
    log.on(Change.Submit.class, this::submit);
    log.on(Change.Award.class, this::award);
    log.on(Change.Started.class, this::started);
    log.on(Change.Retry.class, this::retry);
    log.on(Change.GiveBack.class, this::giveBack);
    log.on(Change.PassOn.class, this::passOn);
    log.on(Change.CarryOut.class, this::carryOut);
    log.on(Change.Suspend.class, this::suspend);
    log.on(Change.ContinueAsNew.class, this::continueAsNew);
    log.on(Change.RunEnded.class, this::runEnded);
    log.on(Change.End.class, this::end);
    log.on(Change.EndInBatch.class, this::endInBatch);
    log.on(Change.CancelFailed.class, it -> cancelFailed(it.id(), ""));
    log.on(Change.CancelFailedBy.class, it -> cancelFailed(it.id(), Operator.callerOf(it.id())));
  }

  // ---- starts

  private void submit(Change.Submit change) {
    tasks.checkSubmission(change.id(), change.content(), log.verdict);
    if (log.verdict == Verdict.DONE) {
      ModelTask task = tasks.accept(change.id(), change.content());
      tasks.checkDiskShare(task);
      // Of the tasks with a key, only the head gets its worker.
      change
          .winner()
          .filter(any -> task.key().isEmpty() || hasAward(change.id()))
          .ifPresent(it -> award(task, it));
    }
  }

  /** Returns whether the ledger has given the next fencing token to a task. */
  private boolean hasAward(String id) {
    return ledger
        .find(id)
        .flatMap(TaskRecord::award)
        .filter(it -> it.token() == log.latestToken + 1)
        .isPresent();
  }

  private void award(Change.Award change) {
    assertTrue(change.isInTurn() || ledger.isAtLevel2());
    world.coverage.addIf(!change.isInTurn(), Situation.AWARD_OUT_OF_TURN);
    if (log.verdict == Verdict.DONE) {
      award(
          log.open(change.id())
              .orElseGet(() -> fail(change.id() + " gets an award, and is not open")),
          change.winner());
    }
  }

  private void award(ModelTask task, WorkerId winner) {
    assertTrue(
        log.paused.getOrDefault(task.kind, Long.MAX_VALUE) > log.draftedAfter,
        () -> task + " gets an award while its kind is paused");
    tasks.checkAward(task, log.draftedAfter);
    tasks.checkCapabilities(task, winner);
    world.keys.awarded(task, log.stamp.steady());
    task.award = new ModelTask.Award(task, ++log.latestToken, winner);
    task.award.startedAt = winner.isOutside() ? log.stamp.wall() : 0;
    task.award.needsSeed = ledger.isAtLevel4();
    log.awards.put(log.latestToken, task.award);
    task.isHeld = true;
    task.acceptsReports = true;
    task.awaits = List.of();
  }

  private void started(Change.Started change) {
    if (log.verdict != Verdict.STALE) {
      report(change.id(), change.token(), task -> {});
    }
  }

  // ---- reports

  /** Follows a report, which counts only with the latest fencing token. */
  private void report(String id, long token, Consumer<ModelTask> effect) {
    log.change(id, log.open(id).filter(it -> it.accepts(token)), effect);
  }

  /** Follows a report after which the task waits. */
  private void lastReport(String id, long token, Consumer<ModelTask> effect) {
    report(
        id,
        token,
        task -> {
          effect.accept(task);
          task.isHeld = false;
          task.acceptsReports = false;
        });
  }

  private void retry(Change.Retry change) {
    lastReport(
        change.id(),
        change.token(),
        task -> {
          assertTrue(task.failures++ < task.spec.retries(), () -> task + " has too many retries");
          if (!tasks.isTimeout(task, change.error()) && !tasks.lacksValue(task, change.error())) {
            assertEquals(tasks.takeReport(task, Outcome.FAILURE).asUtf8(), change.error());
          }
          task.retryAt = change.notBefore();
          task.retriedAt = model.time;
        });
  }

  private void giveBack(Change.GiveBack change) {
    log.change(
        change.id(),
        log.open(change.id()).filter(it -> it.isHeld && it.accepts(change.token())),
        task -> {
          task.isHeld = false; // its result still counts until the next award
          task.award.startedAt = 0;
          task.losses += change.lost() ? 1 : 0;
          assertFalse(
              change.lost() && change.why().contains("given it back"),
              () -> task + " loses an orderly worker");
        });
  }

  private void passOn(Change.PassOn change) {
    lastReport(change.id(), change.token(), task -> tasks.takeReport(task, Outcome.WRONG_VERSION));
  }

  private void carryOut(Change.CarryOut change) {
    if (log.verdict == Verdict.STALE
        && change.commands().stream().noneMatch(it -> it.name().startsWith("note:"))) {
      log.awards.get(change.token()).isStopping = false;
    }
    report(
        change.id(),
        change.token(),
        task -> change.commands().forEach(it -> workflows.carryOut(task, it)));
  }

  private void suspend(Change.Suspend change) {
    lastReport(change.id(), change.token(), task -> workflows.suspended(task, change.awaits()));
  }

  private void continueAsNew(Change.ContinueAsNew change) {
    lastReport(
        change.id(),
        change.token(),
        task -> {
          assertEquals(tasks.takeReport(task, Outcome.CONTINUED), change.next().toBytes());
          world.keys.continued(task, log.stamp.steady());
          workflows.continued(task, change.next());
        });
  }

  private void runEnded(Change.RunEnded change) {
    assertTrue(ledger.isAtLevel2());
    ModelTask.Award award = log.awards.get(change.token());
    award.task.hasLeftBeforeCleanup |=
        award.isStopping && !award.task.hasCleanup && !award.task.hasBegunWithSteps();
    award.isStopping = false;
  }

  // ---- ends

  private void end(Change.End change) {
    Optional<ModelTask> open = log.open(change.id());
    if (open.filter(ModelTask::isProxy).isPresent()) {
      proxies.stop(open.get(), log.verdict).ifPresent(it -> ended(open.get(), it));
      return;
    }
    log.change(
        change.id(),
        open.filter(it -> change.token() == 0 || it.accepts(change.token())),
        task -> {
          tasks.checkEnd(task, change.token() != 0, change.end());
          checkCanceller(task, change.end());
          ended(task, change.end());
        });
  }

  /** A cancelled task may name only a caller who has cancelled it or its group. */
  private static void checkCanceller(ModelTask task, End end) {
    if (end.status() == Status.CANCELLED && !end.output().isEmpty()) {
      assertTrue(
          Stream.concat(Stream.of(task.id), task.spec.group().stream())
              .map(Operator::callerOf)
              .anyMatch(end.output().asUtf8()::equals),
          () -> task + " names " + end.output().asUtf8());
    }
  }

  private void endInBatch(Change.EndInBatch change) {
    assertTrue(ledger.isAtLevel3());
    world.coverage.addIf(log.verdict != Verdict.DONE, Situation.DROPPED_RUN_OF_BATCH);
    if (log.verdict == Verdict.DONE) {
      ModelTask task = log.open(change.id()).orElseThrow();
      world.batches.check(task, change);
      award(task, change.worker());
      task.award.nextKeyState = change.next();
      ended(task, new End(Status.COMPLETED, change.result(), 0, log.stamp.wall()));
    }
  }

  private void cancelFailed(String id, String caller) {
    assertTrue(ledger.isAtLevel2() && model.undoneIds.contains(id));
    Optional<ModelTask> failed =
        model
            .find(id)
            .filter(it ->
                it.isFailed()
                    && it.cleansUpAfter == null
                    && !it.isDiscarded
                    && !it.restsOnOriginal);
    // The model does not know the marks of late reports.
    boolean isWorkflow =
        failed.filter(it -> it.hasBegunWithSteps() || log.verdict == Verdict.DONE).isPresent();
    log.change(
        id,
        failed.filter(any -> isWorkflow),
        task -> {
          task.end.until = model.time;
          ended(task, new End(Status.CANCELLED, Bytes.utf8(caller), 0, log.stamp.wall()));
        });
  }

  void ended(ModelTask task, End end) {
    world.coverage.add(end.status());
    world.values.used(end.output());
    if (end.status() == Status.COMPLETED && task.award != null) {
      task.stream.conclude(task.award.token, ledger.hasRulesOf05(task));
    }
    boolean wasHeld = task.isHeld;
    model.end(task, end.status(), end.output());
    log.retentions.ended(task);
    workflows.ended(task);
    cleanups.ended(task, wasHeld);
    world.keys.ended(task, end, log.stamp.steady());
    if (end.status() == Status.COMPLETED) {
      log.signals.completed(task);
    }
  }
}
