package dev.mesh.task.calls;

import dev.mesh.persistence.Stages;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.TaskCodec;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks.Query;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.actor.LedgerClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Reads and lists tasks. The leaders of the ledgers answer. While this peer reaches no majority,
 * the nearest replicas answer instead; they may lag behind, so their tasks are marked as stale.
 */
final class TaskReads {
  private final LedgerClient ledgers;
  private final BiFunction<Integer, Bytes, CompletionStage<Bytes>> nearestReplica;

  TaskReads(
      LedgerClient ledgers, BiFunction<Integer, Bytes, CompletionStage<Bytes>> nearestReplica) {
    this.ledgers = ledgers;
    this.nearestReplica = nearestReplica;
  }

  /** Returns a task when it has ended, or after {@code wait}. */
  CompletionStage<TaskView> get(String id, Duration wait) {
    int ledger = ledgers.ledgerOf(Task.checkId(id));
    Optional<String> readOnly = ledgers.readOnly();
    return readOnly.isPresent()
        ? getStale(ledger, id, readOnly.get())
        : ledgers
            .open(
                ledger,
                number -> new Call.Get(number, id, wait.toMillis()),
                Optional.of(wait.plus(LedgerClient.ANSWER_TIMEOUT)))
            .thenApply(TaskViews::found);
  }

  /** Reads a task from the nearest replica. A task that the replica lacks may still exist. */
  private CompletionStage<TaskView> getStale(int ledger, String id, String why) {
    return askReplica(ledger, new Call.Get(0, id, 0))
        .handle(
            (answer, failure) -> {
              if (answer instanceof Answer.Refused it && it.reason() == Answer.Reason.GONE) {
                throw LedgerClient.exception(it);
              } else if (answer instanceof Answer.Found found) {
                return TaskViews.of(found.task(), true).asStale();
              }
              throw new TasksException(
                  Code.READ_ONLY,
                  why + "; this peer has no copy of task '" + id + "' either: ask another peer");
            });
  }

  CompletionStage<List<TaskView>> list(Query query) {
    return list(query, new ArrayList<>());
  }

  /** Adds the next tasks to {@code found}. A long list takes several answers. */
  private CompletionStage<List<TaskView>> list(Query query, List<TaskView> found) {
    Call.Filter filter =
        new Call.Filter(
            query.status().map(TaskViews::phase), query.limit(), query.after(), query.group());
    boolean stale = ledgers.readOnly().isPresent();
    return askAll(number -> new Call.ListTasks(number, filter))
        .thenApply(
            parts ->
                Answer.Listed.merge(parts.stream().map(Answer.Listed.class::cast).toList(), filter))
        .thenCompose(
            part -> {
              for (Answer.TaskView task : part.tasks()) {
                TaskView view = TaskViews.of(task, false);
                found.add(stale ? view.asStale() : view);
              }
              if (!part.isCut()) {
                return CompletableFuture.completedStage(found);
              }
              Optional<String> last = Optional.of(found.get(found.size() - 1).id());
              int rest = query.limit() - part.tasks().size();
              return list(new Query(query.status(), rest, last, query.group()), found);
            });
  }

  /** Sends a call that changes nothing to every ledger. Fails unless all of them answer. */
  private CompletionStage<List<Answer>> askAll(Function<Long, Call> make) {
    Optional<String> readOnly = ledgers.readOnly();
    if (readOnly.isEmpty()) {
      return ledgers.callAll(make);
    }
    return Stages.each(ledgers.all(), ledger -> askReplica(ledger, make.apply(0L)))
        .exceptionally(
            failure -> {
              throw new TasksException(
                  Code.READ_ONLY,
                  readOnly.get() + "; this peer has no copy of all tasks either: ask another peer");
            });
  }

  /** Asks the nearest replica of a ledger. Fails if none can be reached. */
  private CompletionStage<Answer> askReplica(int ledger, Call call) {
    BinaryWriter out = new BinaryWriter(64);
    TaskCodec.write(call, out);
    return nearestReplica
        .apply(ledger, out.done())
        .thenApply(answer -> TaskCodec.readAnswer(new BinaryReader(answer)));
  }
}
