package dev.mesh.task.calls;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.json.HistoryJson;
import dev.mesh.task.ledger.ArgumentChecks;
import dev.mesh.task.ledger.TaskViews;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads whole histories, and repairs tasks. A repair does exactly what a plan has shown. */
final class RepairCalls {
  private static final Logger LOG = LoggerFactory.getLogger(RepairCalls.class);

  /** How often a repair without a check is planned, while its task keeps changing. */
  private static final int MAX_PLANS = 5;

  private final CallValues values;

  RepairCalls(CallValues values) {
    this.values = values;
  }

  private CompletionStage<Answer> call(String id, Function<Long, Call> make) {
    LedgerClient ledgers = values.ledgers();
    int ledger = ledgers.ledgerOf(Task.checkId(id));
    return ledgers.needing(
        Behaviour.ARCHIVE,
        "whole histories and repairs",
        () -> ledgers.call(ledger, make, Duration.ZERO));
  }

  CompletionStage<TaskHistory> history(String id, int from) {
    return read(id, from).thenCompose(stored -> pageOf(id, from, stored));
  }

  CompletionStage<HistoryJson> timedHistory(String id, int from) {
    return read(id, from)
        .thenCompose(
            stored -> pageOf(id, from, stored).thenApply(page -> timed(page, stored.entries())));
  }

  private static HistoryJson timed(TaskHistory page, List<HistoryEntry> stored) {
    return new HistoryJson(
        IntStream.range(0, page.entries().size())
            .mapToObj(i -> HistoryJson.Entry.of(page.entries().get(i), stored.get(i).tookMillis()))
            .toList(),
        page.next());
  }

  private CompletionStage<Answer.History> read(String id, int from) {
    if (from < 0) {
      throw new InvalidTaskException(
          "position %d is not in a history, which begins at 0".formatted(from));
    }
    return call(id, number -> new OperatorCall.ReadHistory(number, id, from))
        .thenApply(Answer.History.class::cast);
  }

  /** Ends a page with the first large value that must be read. */
  private CompletionStage<TaskHistory> pageOf(String id, int from, Answer.History page) {
    List<HistoryEntry> steps = page.entries();
    int count =
        (int) Math.min(steps.size(), 1 + steps.stream().takeWhile(it -> !isLarge(it)).count());
    Optional<Integer> next =
        Optional.of(from + count).filter(any -> page.isCut() || count < steps.size());
    return Stages.each(steps.subList(0, count), it -> entryOf(id, it))
        .thenApply(entries -> new TaskHistory(entries, next));
  }

  private boolean isLarge(HistoryEntry step) {
    return !values.keepsReferences() && step.largeBytes() > 0;
  }

  private CompletionStage<TaskHistory.Entry> entryOf(String id, HistoryEntry step) {
    TaskView.Step shown = TaskViews.step(step);
    return (isLarge(step)
            ? values.resolve(id, step.result())
            : CompletableFuture.completedStage(step.result()))
        .thenApply(value -> new TaskHistory.Entry(shown.name(), shown.time(), shown.peer(), value));
  }

  CompletionStage<TaskRepair.Plan> plan(String id, TaskRepair repair) {
    return plan(id, ArgumentChecks.checked(repair, values.ledgers().level()))
        .thenApply(it -> TaskRepair.Plan.of(it, false));
  }

  private CompletionStage<RepairPlan> plan(String id, Repair repair) {
    return call(id, number -> new OperatorCall.PlanRepair(number, id, repair))
        .thenApply(answer -> ((Answer.Planned) answer).plan());
  }

  CompletionStage<TaskRepair.Plan> repair(String id, TaskRepair wanted) {
    Repair repair = ArgumentChecks.checked(wanted, values.ledgers().level());
    // A changed plan for a signal or a deletion is about another signal or task.
    boolean mayReplan =
        repair.check() == 0
            && (repair.action() == Repair.Action.RERUN
                || repair.action() == Repair.Action.COPY
                || repair.action() == Repair.Action.TERMINATE);
    return repair(id, repair, mayReplan ? MAX_PLANS : 1)
        .thenApply(plan -> {
          if (repair.action() == Repair.Action.DELETE) {
            LOG.info("Task '{}' was deleted by {}", id, repair.by());
          }
          plan.warnings().forEach(it -> LOG.warn("After the repair of task '{}': {}", id, it));
          return TaskRepair.Plan.of(plan, true);
        });
  }

  private CompletionStage<RepairPlan> repair(String id, Repair repair, int plansLeft) {
    return plan(id, repair)
        .thenCompose(plan -> {
          Repair planned = repair.following(plan);
          return call(id, number -> new OperatorCall.RepairTask(number, id, planned))
              .thenApply(taken -> plan)
              .exceptionallyCompose(failure ->
                  plansLeft > 1 && isConflict(failure)
                      ? repair(id, repair, plansLeft - 1)
                      : CompletableFuture.failedStage(failure));
        });
  }

  private static boolean isConflict(Throwable failure) {
    return Failures.unwrap(failure) instanceof TasksException it && it.code() == Code.CONFLICT;
  }
}
