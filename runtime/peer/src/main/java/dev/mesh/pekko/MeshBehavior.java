package dev.mesh.pekko;

import dev.mesh.Mesh;
import dev.mesh.failures.Failures;
import dev.mesh.pekko.MeshActor.Await;
import dev.mesh.pekko.MeshActor.AwaitDecision;
import dev.mesh.pekko.MeshActor.Command;
import dev.mesh.pekko.MeshActor.Propose;
import dev.mesh.pekko.MeshActor.Publish;
import dev.mesh.pekko.MeshActor.Submit;
import dev.mesh.pekko.MeshActor.Vote;
import dev.mesh.pekko.MeshActor.VoteAs;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.workflow.TaskHandle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;

/** Translates the messages of {@link MeshActor} into calls of the peer's services. */
final class MeshBehavior {
  private final Mesh mesh;
  private final int maxOpen;
  private final Semaphore room;
  private final ActorRef<Command> subscriptions;

  private MeshBehavior(Mesh mesh, int maxOpen, ActorRef<Command> subscriptions) {
    this.mesh = mesh;
    this.maxOpen = maxOpen;
    this.room = new Semaphore(maxOpen);
    this.subscriptions = subscriptions;
  }

  static Behavior<Command> create(Mesh mesh, int maxOpen, int maxSubscribers) {
    return Behaviors.setup(context -> {
      ActorRef<Command> subscriptions =
          context.spawn(Subscriptions.create(mesh.events(), maxSubscribers), "subscriptions");
      return new MeshBehavior(mesh, maxOpen, subscriptions).behavior();
    });
  }

  private Behavior<Command> behavior() {
    return Behaviors.receive(Command.class)
        .onMessage(Submit.class, it -> answer(it.replyTo(), () -> submit(it)))
        .onMessage(Await.class, it -> await((Await<?>) it))
        .onMessage(
            Propose.class,
            it -> answer(it.replyTo(), () -> mesh.decisions().propose(it.proposal())))
        .onMessage(
            Vote.class,
            it -> answer(it.replyTo(), () -> mesh.decisions().vote(it.id(), it.approve())))
        .onMessage(
            VoteAs.class,
            it ->
                answer(
                    it.replyTo(), () -> mesh.decisions().vote(it.id(), it.voter(), it.approve())))
        .onMessage(
            AwaitDecision.class,
            it -> answer(it.replyTo(), () -> mesh.decisions().await(it.id(), it.timeout())))
        .onMessage(Publish.class, it -> answer(it.replyTo(), () -> publish(it)))
        .onAnyMessage(it -> {
          subscriptions.tell(it);
          return Behaviors.same();
        })
        .build();
  }

  private CompletionStage<String> submit(Submit request) {
    return mesh.workflows().startAsync(request.task()).thenApply(TaskHandle::id);
  }

  private CompletionStage<Done> publish(Publish request) {
    return mesh.gossip()
        .publish(request.key(), request.value().toArray())
        .thenApply(held -> Done.done());
  }

  private <R> Behavior<Command> await(Await<R> request) {
    return answer(
        request.replyTo(),
        () ->
            mesh.tasks()
                .await(request.id(), request.timeout())
                .thenCompose(task -> outcome(request, task)));
  }

  private <R> CompletionStage<TaskOutcome<R>> outcome(Await<R> request, TaskView task) {
    if (!task.status().terminal()) {
      return CompletableFuture.failedStage(
          new TimeoutException(
              "task '%s' is still %s after %s; wait again, or cancel it"
                  .formatted(task.id(), task.status().text(), request.timeout())));
    }
    return Calls.outcome(task.id(), mesh.workflows().task(request.kind(), task.id()).resultAsync());
  }

  /** Replies from the thread that ends the call, so the reply does not depend on this actor. */
  private <T> Behavior<Command> answer(
      ActorRef<StatusReply<T>> replyTo, Supplier<CompletionStage<T>> call) {
    if (replyTo.path().address().hasGlobalScope()) {
      replyTo.tell(Calls.refusalOfRemote(replyTo));
    } else if (!room.tryAcquire()) {
      replyTo.tell(
          StatusReply.error(
              new TasksException(
                  TasksException.Code.TOO_MUCH,
                  "%d requests of actors are open at this peer; try again later"
                      .formatted(maxOpen))));
    } else {
      Calls.attempt(call)
          .whenComplete((value, failure) -> {
            room.release();
            replyTo.tell(
                failure == null
                    ? StatusReply.success(value)
                    : StatusReply.error(Failures.unwrap(failure)));
          });
    }
    return Behaviors.same();
  }
}
