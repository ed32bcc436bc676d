package dev.mesh.pekko;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.workflow.Handler;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.apache.pekko.pattern.StatusReply;

/**
 * Handlers that ask an actor or a sharded entity for the result of each task. Register them with
 * {@link dev.mesh.workflow.Workflows#handle}.
 *
 * <p>The reply {@code StatusReply.success} completes the task, and an error with a text fails the
 * task for good. An error with an exception, or no reply in time, fails only the attempt. So the
 * actor may get a task again, and can tell that by the task's id. The kind's concurrency bounds the
 * open asks of a peer.
 */
public final class ActorWorkers {
  private static final Duration MAX_TIMEOUT = Duration.ofDays(1);

  private ActorWorkers() {}

  /** Makes the application's own message for an attempt of a task. */
  @FunctionalInterface
  public interface MessageFactory<P, R, M> {
    /**
     * Returns the message. Copy values such as the id from {@code task}, which cannot be
     * serialized.
     */
    M create(P payload, TaskContext task, ActorRef<StatusReply<R>> replyTo);
  }

  /**
   * Returns a handler that asks an actor.
   *
   * @param timeout the longest wait for a reply: 1 ms to 1 day
   */
  public static <P, R, M> Handler<P, R> actor(
      ActorSystem<?> system, ActorRef<M> actor, Duration timeout, MessageFactory<P, R, M> message) {
    Objects.requireNonNull(actor, "actor");
    Objects.requireNonNull(message, "message");
    if (timeout.compareTo(MAX_TIMEOUT) > 0 || timeout.toMillis() < 1) {
      throw new IllegalArgumentException(
          "the time-out %s is not in 1 ms to 1 day".formatted(timeout));
    }
    OpenCalls calls = OpenCalls.get(system);
    return (payload, task) -> {
      CompletionStage<StatusReply<R>> reply =
          calls.ask(actor, replyTo -> message.create(payload, task, replyTo), timeout);
      return resultOf(await(reply, actor));
    };
  }

  /**
   * Returns a handler that asks a sharded entity, like {@link #actor}. The message and the result
   * need a serializer in Pekko, because the entity may live at another member.
   *
   * @param region the actor that {@code ClusterSharding.init} has returned
   * @param entityId returns the entity for a payload
   */
  public static <P, R, M> Handler<P, R> entity(
      ActorSystem<?> system,
      ActorRef<ShardingEnvelope<M>> region,
      Function<P, String> entityId,
      Duration timeout,
      MessageFactory<P, R, M> message) {
    Objects.requireNonNull(entityId, "entityId");
    Objects.requireNonNull(message, "message");
    return actor(
        system,
        region,
        timeout,
        (payload, task, replyTo) -> {
          String id = entityId.apply(payload);
          if (id == null || id.isEmpty()) {
            throw new PermanentFailure(
                "task '%s' names no entity; return an id that is not empty".formatted(task.id()));
          }
          return new ShardingEnvelope<>(id, message.create(payload, task, replyTo));
        });
  }

  private static <T> T await(CompletionStage<T> reply, ActorRef<?> actor)
      throws InterruptedException {
    try {
      return reply.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(
          "%s has not replied; check that it runs, and that its messages have serializers (%s)"
              .formatted(actor.path(), Failures.describe(e.getCause())),
          e);
    }
  }

  private static <R> R resultOf(StatusReply<R> reply) {
    if (reply.isError() && reply.getError() instanceof StatusReply.ErrorMessage refusal) {
      throw new PermanentFailure(refusal.getMessage());
    }
    return reply.getValue(); // throws the exception of an error
  }
}
