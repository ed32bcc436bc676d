package dev.mesh.pekko;

import dev.mesh.failures.Failures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/** Turns the failures of calls into values, so that no failure stops an actor or a stream. */
final class Calls {
  private Calls() {}

  /** Makes a call on this thread. If the call throws, the stage fails. */
  static <T> CompletionStage<T> attempt(Supplier<CompletionStage<T>> call) {
    return CompletableFuture.completedStage(call).thenCompose(Supplier::get);
  }

  static <R> CompletionStage<TaskOutcome<R>> outcome(String id, CompletionStage<R> result) {
    return result.handle((value, failure) ->
        failure == null
            ? new TaskOutcome.Completed<>(id, value)
            : new TaskOutcome.Failed<>(id, Failures.unwrap(failure)));
  }

  /** Returns an error as text, which Pekko can send to another actor system. */
  static <T> StatusReply<T> refusalOfRemote(ActorRef<?> actor) {
    return StatusReply.error(
        "%s is in another actor system; use the MeshActor of that system".formatted(actor.path()));
  }
}
