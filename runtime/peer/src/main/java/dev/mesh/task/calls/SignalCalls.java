package dev.mesh.task.calls;

import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.spec.Trace;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.json.TransactionWarning;
import dev.mesh.task.ledger.ArgumentChecks;
import dev.mesh.task.ledger.TaskContents;
import dev.mesh.task.ledger.TaskViews;
import dev.mesh.task.service.TaskSettings;
import dev.mesh.task.telemetry.TraceHeaders;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Sends signals: plain ones, requests that get a reply, and those that start their task. */
final class SignalCalls {
  private final LedgerClient ledgers;
  private final CallValues values;
  private final TaskSettings settings;

  SignalCalls(CallValues values, TaskSettings settings) {
    this.ledgers = values.ledgers();
    this.values = values;
    this.settings = settings;
  }

  CompletionStage<TaskView> send(String id, String name, Optional<String> signalId, byte[] value) {
    return deliver(id, name, signalId, value, false)
        .thenCompose(
            answer -> values.shown(TaskViews.signalled((Answer.Found) answer, name, signalId)));
  }

  /** Queues a signal at a cost that does not grow with the history. */
  CompletionStage<Void> post(String id, String name, String signalId, byte[] value) {
    Optional<String> queued = Optional.of(signalId);
    return deliver(id, name, queued, value, mayBeBrief())
        .thenAccept(answer -> TaskViews.signalled((Answer.Found) answer, name, queued));
  }

  private boolean mayBeBrief() {
    return Behaviour.BRIEF_ANSWERS.isAt(ledgers.level());
  }

  /** Asks for the reply even if the task has ended, because the request may be a repeated one. */
  CompletionStage<Optional<Bytes>> request(
      String id, String name, String requestId, byte[] value, Duration wait, Compat compat) {
    return ledgers
        .needing(
            Behaviour.REQUESTS,
            "replies",
            () -> deliver(id, name, Optional.of(requestId), value, mayBeBrief()))
        .thenCompose(sent -> awaitReply(id, name, requestId, wait, compat));
  }

  /** Reads the reply to an earlier request, and sends no signal. */
  CompletionStage<Optional<Bytes>> readReply(String id, String name, String requestId) {
    Task.checkStep(name);
    return ledgers.needing(
        Behaviour.REQUESTS,
        "replies",
        () -> awaitReply(id, name, requestId, Duration.ZERO, Compat.RELEASE_05));
  }

  private CompletionStage<Optional<Bytes>> awaitReply(
      String id, String name, String requestId, Duration wait, Compat compat) {
    return ledgers
        .call(
            ledgers.ledgerOf(id),
            number -> new ContentCall.GetReply(number, id, name, requestId, wait.toMillis()),
            wait)
        .thenApply(answer -> TaskViews.replyIn(answer, requestId, compat));
  }

  CompletionStage<Tasks.Submitted> signalOrStart(
      Task task, String name, String signalId, byte[] value) {
    return signalOrStart(task, name, signalId, value, false)
        .thenCompose(
            found ->
                values
                    .shown(TaskViews.found(found))
                    .thenApply(view -> new Tasks.Submitted(view, found.existing())));
  }

  /** Works like {@link #post}, and returns whether the task was there before. */
  CompletionStage<Boolean> postOrStart(Task task, String name, String signalId, byte[] value) {
    return signalOrStart(task, name, signalId, value, mayBeBrief())
        .thenApply(Answer.Found::existing);
  }

  private CompletionStage<Answer.Found> signalOrStart(
      Task task, String name, String signalId, byte[] value, boolean isBrief) {
    TransactionWarning.check(task.kind());
    Optional<TasksException> refusal =
        refusal(name, value)
            .or(() -> ArgumentChecks.obstacleToStart(task))
            .or(() -> settings.refusal(task, ledgers.level()));
    if (refusal.isPresent()) {
      return CompletableFuture.failedStage(refusal.get());
    }
    return ledgers
        .needing(
            Behaviour.REQUESTS,
            "signals that start a task",
            () -> start(task, name, signalId, Bytes.wrap(value.clone()), isBrief))
        .thenApply(Answer.Found.class::cast);
  }

  private CompletionStage<Answer> start(
      Task task, String name, String signalId, Bytes value, boolean isBrief) {
    String id = task.id();
    Optional<Trace> trace = TraceHeaders.traceOf(task); // of the caller's thread
    Function<List<Bytes>, CompletionStage<Answer>> call =
        stored ->
            ledgers.call(
                ledgers.ledgerOf(id),
                number ->
                    new ContentCall.SignalOrStart(
                        new ContentCall.Signal(
                            number, id, name, Optional.of(signalId), stored.get(1), isBrief),
                        TaskContents.of(task.payload(stored.get(0)), trace)),
                Duration.ZERO);
    List<Bytes> both = List.of(task.payload(), value);
    return inTurn(
        id,
        () ->
            both.stream().noneMatch(it -> values.delays(id, List.of(), it))
                ? call.apply(both)
                : values
                    .order()
                    .send(
                        id,
                        List.of(),
                        (long) task.payload().length() + value.length(),
                        () -> Stages.each(both, it -> values.stored(id, task.kind(), it)),
                        call));
  }

  /** Makes a call after the batches that have yet to send tasks of its key. */
  private CompletionStage<Answer> inTurn(String id, Supplier<CompletionStage<Answer>> call) {
    return values.batches().isBusy() ? values.batches().send(List.of(id), false, call) : call.get();
  }

  private CompletionStage<Answer> deliver(
      String id, String name, Optional<String> signalId, byte[] value, boolean isBrief) {
    int ledger = ledgers.ledgerOf(Task.checkId(id));
    Optional<TasksException> refusal = refusal(name, value);
    return refusal.isPresent()
        ? CompletableFuture.failedStage(refusal.get())
        : RepeatedPayloads.sendSignal(
            Bytes.wrap(value.clone()),
            form ->
                inTurn(
                    id,
                    () ->
                        values.send(
                            id,
                            "",
                            List.of(),
                            form,
                            stored ->
                                ledgers.call(
                                    ledger,
                                    number ->
                                        new ContentCall.Signal(
                                            number, id, name, signalId, stored, isBrief),
                                    Duration.ZERO))));
  }

  private Optional<TasksException> refusal(String name, byte[] value) {
    Task.checkStep(name);
    return ledgers
        .refusal()
        .or(() -> settings.sizeRefusal("the signal", name, Bytes.wrap(value), ledgers.level()));
  }
}
