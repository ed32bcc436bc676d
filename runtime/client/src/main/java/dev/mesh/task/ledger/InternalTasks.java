package dev.mesh.task.ledger;

import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TypedHandler;
import dev.mesh.task.steps.WrongVersion;

/** The mesh's own tasks with objects as payloads, which an application's mapper must not touch. */
public final class InternalTasks {
  private InternalTasks() {}

  public static Task of(String kind, Object payload) {
    return Task.of(kind).payload(JsonValues.write(payload));
  }

  public static <T> TaskHandler handler(Class<T> type, TypedHandler<T> handler) {
    return context -> {
      T payload;
      try {
        payload = JsonValues.read(Bytes.wrap(context.payload()), type);
      } catch (IllegalArgumentException e) {
        throw new WrongVersion(e.getMessage());
      }
      return handler
          .handle(new TypedHandler.Input<>(payload, context))
          .thenApply(result -> JsonValues.write(result).toArray());
    };
  }
}
