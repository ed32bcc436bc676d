package dev.mesh.workflow;

import dev.mesh.json.Release04Json;
import dev.mesh.json.roundtrip.ReadValue;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import java.lang.reflect.Type;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Lets an equal payload count as a repeated submission. The mesh compares bytes, and an equal value
 * may have had others: in another order, or from release 0.4. So after a conflict, the task is
 * submitted again with the bytes that it had then.
 */
final class RepeatedSubmission {
  private RepeatedSubmission() {}

  static CompletionStage<Void> enqueue(Door door, TypedTask<?> typed) {
    Task task = typed.untyped();
    Type type = typed.kind.payloadType.getType();
    return submit(door, task)
        .exceptionallyCompose(failure ->
            isConflict(failure) && Values.isJson(type)
                ? repeat(door, task, type, failure)
                : CompletableFuture.failedStage(failure));
  }

  private static CompletionStage<Void> submit(Door door, Task task) {
    return door.enqueue(task).thenRun(() -> {});
  }

  private static boolean isConflict(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof TasksException it && it.code() == TasksException.Code.CONFLICT;
  }

  private static CompletionStage<Void> repeat(Door door, Task task, Type type, Throwable conflict) {
    return door.payloadOf(task.id())
        .exceptionally(unknown -> Optional.empty()) // the conflict is the better answer
        .thenCompose(stored ->
            earlierForm(task.payload().toArray(), stored, type)
                .filter(it -> !it.equals(task.payload()))
                .map(it -> submit(door, task.payload(it)))
                .orElseGet(() -> CompletableFuture.failedStage(conflict)));
  }

  /** An ended task may have dropped its payload. The form of 0.4 is then all that can be tried. */
  private static Optional<Bytes> earlierForm(byte[] json, Optional<Bytes> stored, Type type) {
    return stored
        .filter(it -> ReadValue.repeats(it.toArray(), json, type))
        .or(() -> Release04Json.formOf(json, type).map(Bytes::wrap));
  }
}
