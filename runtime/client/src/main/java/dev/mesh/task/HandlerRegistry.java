package dev.mesh.task;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.ResultWriter;
import dev.mesh.task.steps.WrongVersion;
import java.lang.reflect.Type;
import java.util.Optional;

/**
 * A place where handlers run: a peer, a worker outside the mesh, or a test. These handlers are
 * untyped; register workflows and jobs with {@link dev.mesh.workflow.Workflows}.
 */
public interface HandlerRegistry {
  /**
   * Registers the handler of a kind, so that tasks of that kind run here from now on. Replaces any
   * earlier handler of that kind.
   *
   * @throws InvalidTaskException if {@code kind} is not a valid name
   */
  void handle(String kind, TaskHandler handler);

  /**
   * Registers a handler for payloads that are objects, see {@link Task#of(String, Object)}. A task
   * with any other payload is offered to the other workers, see {@link WrongVersion}.
   */
  default <T> void handle(String kind, Class<T> type, TypedHandler<T> handler) {
    handle(kind, untyped(type, handler));
  }

  /** Registers a handler for payloads of a generic type, such as a list of records. */
  default <T> void handle(String kind, TypeReference<T> type, TypedHandler<T> handler) {
    handle(kind, untyped(type.getType(), handler));
  }

  /**
   * Returns this registry for handlers with a {@linkplain DurableSteps#stickyCancel sticky cancel}.
   */
  default HandlerRegistry stickyCancel() {
    return (kind, handler) -> {
      TaskHandler sticky =
          context -> {
            context.stickyCancel();
            return handler.handle(context);
          };
      handle(kind, handler instanceof PayloadReader it ? new ReadingHandler(it, sticky) : sticky);
    };
  }

  private static <T> TaskHandler untyped(Type type, TypedHandler<T> handler) {
    return new ReadingHandler(
        context -> context.payloadAs(type),
        context -> {
          T payload = context.payloadAs(type);
          return handler
              .handle(new TypedHandler.Input<>(payload, context))
              .thenApply(it -> ResultWriter.write(context, it, Optional.empty()));
        });
  }
}
