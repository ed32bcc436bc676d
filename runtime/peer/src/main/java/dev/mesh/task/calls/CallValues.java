package dev.mesh.task.calls;

import dev.mesh.failures.Failures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.data.UnreadSignals;
import dev.mesh.task.values.BatchOrder;
import dev.mesh.task.values.Budget;
import dev.mesh.task.values.SendOrder;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Exchanges the large values in calls for references, and the references in answers for values.
 * Below feature level 2, nothing is a reference. Thread-safe.
 *
 * @param doors the heap for requests that hold a whole value
 * @param keepsReferences whether the callers work with references themselves
 */
record CallValues(
    LedgerClient ledgers,
    Transfers transfers,
    SendOrder order,
    BatchOrder batches,
    Budget doors,
    boolean keepsReferences) {
  static CallValues of(LedgerClient ledgers) {
    long heap = Runtime.getRuntime().maxMemory();
    return new CallValues(
        ledgers,
        new Transfers(ledgers),
        new SendOrder(heap / 4, Transfers.THREADS),
        new BatchOrder(Transfers.THREADS),
        new Budget(heap / 8, Transfers.THREADS),
        false);
  }

  CallValues withReferences() {
    return new CallValues(ledgers, transfers, order, batches, doors, true);
  }

  private Optional<LargeValue> referredBy(Bytes value) {
    return LargeValue.referredBy(value).filter(any -> Behaviour.LARGE_VALUES.isAt(ledgers.level()));
  }

  /** Returns whether a value is a reference that the callers must not see. */
  boolean hides(Bytes value) {
    return !keepsReferences && referredBy(value).isPresent();
  }

  // ---- calls

  boolean needsUpload(Bytes value) {
    return value.length() > LargeValue.PIECE_BYTES || hides(value);
  }

  /**
   * Returns a value in the form that the ledger takes. An empty {@code kind} stands for that of the
   * stored task.
   */
  CompletionStage<Bytes> stored(String id, String kind, Bytes value) {
    return needsUpload(value)
        ? transfers.store(id, kind, value).thenApply(LargeValue::reference)
        : CompletableFuture.completedStage(value);
  }

  /** Returns whether a call with this value must go through {@link #send}. */
  boolean delays(String id, List<String> predecessors, Bytes value) {
    return needsUpload(value) || order.holdsBack(id, predecessors);
  }

  /** Makes a call with the {@link #stored} form of its value, in its turn. */
  <T> CompletionStage<T> send(
      String id,
      String kind,
      List<String> predecessors,
      Bytes value,
      Function<Bytes, CompletionStage<T>> call) {
    return delays(id, predecessors, value)
        ? order.send(id, predecessors, value.length(), () -> stored(id, kind, value), call)
        : call.apply(value);
  }

  // ---- answers

  CompletionStage<Bytes> resolve(String id, Bytes value) {
    return referredBy(value)
        .map(it -> transfers.read(id, it))
        .orElseGet(() -> CompletableFuture.completedStage(value));
  }

  /** Returns a value of a task as the callers want it. */
  CompletionStage<Bytes> shown(String id, Bytes value) {
    return keepsReferences ? CompletableFuture.completedStage(value) : resolve(id, value);
  }

  CompletionStage<TaskView> shown(TaskView task) {
    if (task.result().filter(this::hides).isPresent()) {
      return resolve(task.id(), task.result().get())
          .thenApply(it -> withResult(task, Optional.of(it)));
    }
    return CompletableFuture.completedStage(
        keepsReferences || task.output().steps().isEmpty()
            ? task
            : withResult(task, task.result()));
  }

  CompletionStage<TaskDetails> shown(TaskDetails task) {
    return shown(task.view())
        .thenCombine(
            payloadOf(task),
            (view, payload) ->
                new TaskDetails(
                    view,
                    task.times(),
                    task.group(),
                    task.after(),
                    payload,
                    task.isPermanentFailure(),
                    task.awaitedBy(),
                    task.metadata(),
                    task.awaitedSignals()));
  }

  /** Reads a payload, which the ledger may drop at any moment because its task ends. */
  private CompletionStage<Optional<Bytes>> payloadOf(TaskDetails task) {
    return task.payload().isEmpty()
        ? CompletableFuture.completedStage(Optional.empty())
        : shown(task.view().id(), task.payload().get())
            .thenApply(Optional::of)
            .exceptionallyCompose(failure ->
                Failures.unwrap(failure) instanceof TasksException it
                        && (it.code() == Code.NOT_FOUND || it.code() == Code.GONE)
                    ? CompletableFuture.completedStage(Optional.empty())
                    : CompletableFuture.failedStage(failure));
  }

  /** Returns a task whose result is at hand. */
  TaskView withResult(TaskView task, Optional<Bytes> result) {
    List<TaskView.Step> steps =
        task.output().steps().stream()
            .map(it ->
                EntryKind.STATE.matches(it.name())
                    ? it
                    : new TaskView.Step(it.name(), it.time(), it.peer(), preview(it.preview())))
            .toList();
    return new TaskView(
        task.id(),
        task.kind(),
        task.status(),
        task.latest(),
        new TaskView.Output(
            result, task.error(), UnreadSignals.attachedTo(task.output().steps()).attachTo(steps)),
        task.why(),
        task.history(),
        task.stale(),
        task.whyCode());
  }

  /** Shows a large value by its size. */
  Bytes preview(Bytes value) {
    return hides(value)
        ? Bytes.utf8("(%d bytes)".formatted(LargeValue.lengthBehind(value)))
        : value;
  }
}
