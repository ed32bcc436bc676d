package dev.mesh.task.calls;

import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.spec.Trace;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.json.TransactionWarning;
import dev.mesh.task.ledger.ArgumentChecks;
import dev.mesh.task.ledger.SignalMessages;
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

  /** Sends a signal. The cost of a brief answer does not grow with the history. */
  CompletionStage<Tasks.Signalled> send(OutgoingSignal given, boolean isBrief) {
    OutgoingSignal signal = SignalMessages.checked(given);
    return deliver(signal, isBrief)
        .thenCompose(answer -> shown(SignalMessages.readTimely(answer, signal), isBrief));
  }

  private CompletionStage<Tasks.Signalled> shown(Tasks.Signalled sent, boolean isBrief) {
    return isBrief
        ? CompletableFuture.completedStage(sent)
        : values
            .shown(sent.view())
            .thenApply(view -> new Tasks.Signalled(view, sent.existing(), sent.isRepeat()));
  }

  /** Sends a request. Its task may have ended, because a repeated request still gets its reply. */
  CompletionStage<Tasks.Signalled> sendRequest(OutgoingSignal given) {
    OutgoingSignal request = SignalMessages.checked(given);
    return ledgers
        .needing(Behaviour.REQUESTS, "replies", () -> deliver(request, true))
        .thenApply(SignalMessages::read);
  }

  CompletionStage<Optional<Bytes>> request(OutgoingSignal request, Duration wait, Compat compat) {
    return sendRequest(request)
        .thenCompose(sent ->
            awaitReply(request.taskId(), request.name(), request.id().orElseThrow(), wait, compat));
  }

  /** Waits for the reply to an earlier request, and sends no signal. */
  CompletionStage<Optional<Bytes>> readReply(
      String id, String name, String requestId, Duration wait) {
    Task.checkId(id);
    Task.checkSignalId(requestId);
    Task.checkStep(name);
    return ledgers.needing(
        Behaviour.REQUESTS,
        "replies",
        () -> awaitReply(id, name, requestId, wait, Compat.RELEASE_05));
  }

  private CompletionStage<Optional<Bytes>> awaitReply(
      String id, String name, String requestId, Duration wait, Compat compat) {
    return ledgers
        .call(
            ledgers.ledgerOf(id),
            number -> new ContentCall.GetReply(number, id, name, requestId, wait.toMillis()),
            wait)
        .thenApply(answer -> TaskViews.replyIn(answer, id, name, requestId, compat));
  }

  CompletionStage<Tasks.Signalled> sendOrStart(Task task, OutgoingSignal given, boolean isBrief) {
    OutgoingSignal signal = SignalMessages.checked(given);
    TransactionWarning.check(task.kind());
    Optional<TasksException> refusal =
        refusal(signal)
            .or(() -> ArgumentChecks.obstacleToStart(task))
            .or(() -> settings.refusal(task, ledgers.level()));
    if (refusal.isPresent()) {
      return CompletableFuture.failedStage(refusal.get());
    }
    return ledgers
        .needing(
            Behaviour.REQUESTS, "signals that start a task", () -> start(task, signal, isBrief))
        .thenCompose(answer -> shown(SignalMessages.read(answer), isBrief));
  }

  private CompletionStage<Answer> start(Task task, OutgoingSignal signal, boolean isBrief) {
    Bytes value = signal.value();
    String id = task.id();
    Optional<Trace> trace = TraceHeaders.traceOf(task); // of the caller's thread
    Function<List<Bytes>, CompletionStage<Answer>> call =
        stored ->
            ledgers.call(
                ledgers.ledgerOf(id),
                number ->
                    SignalMessages.call(
                        number,
                        signal.value(stored.get(1)),
                        Optional.of(TaskContents.of(task.payload(stored.get(0)), trace)),
                        isBrief,
                        ledgers.level()),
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

  private CompletionStage<Answer> deliver(OutgoingSignal signal, boolean isBrief) {
    String id = signal.taskId();
    int ledger = ledgers.ledgerOf(id);
    Optional<TasksException> refusal = refusal(signal);
    return refusal.isPresent()
        ? CompletableFuture.failedStage(refusal.get())
        : RepeatedPayloads.sendSignal(
            signal.value(),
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
                                        SignalMessages.call(
                                            number,
                                            signal.value(stored),
                                            Optional.empty(),
                                            isBrief,
                                            ledgers.level()),
                                    Duration.ZERO))));
  }

  private Optional<TasksException> refusal(OutgoingSignal signal) {
    return ledgers
        .refusal()
        .or(() ->
            settings.sizeRefusal("the signal", signal.name(), signal.value(), ledgers.level()))
        .or(() -> SignalMessages.refusal(signal, ledgers.level()));
  }
}
