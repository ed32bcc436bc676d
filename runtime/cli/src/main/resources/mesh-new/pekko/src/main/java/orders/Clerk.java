package orders;

import dev.mesh.pekko.MeshActor;
import dev.mesh.pekko.TaskOutcome;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;

/** An actor that submits and awaits tasks by messages to its peer. */
final class Clerk {
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  sealed interface Command {}

  record Take(Orders.Item item, ActorRef<StatusReply<TaskOutcome<Integer>>> replyTo)
      implements Command {}

  private record Stored(Take request, String taskId) implements Command {}

  private record Failed(Take request, Throwable cause) implements Command {}

  private final ActorContext<Command> context;
  private final ActorRef<MeshActor.Command> peer;

  private Clerk(ActorContext<Command> context) {
    this.context = context;
    this.peer = MeshActor.get(context.getSystem()).ref();
  }

  static Behavior<Command> create() {
    return Behaviors.setup(context -> {
      Clerk clerk = new Clerk(context);
      return Behaviors.receive(Command.class)
          .onMessage(Take.class, clerk::submit)
          .onMessage(Stored.class, clerk::await)
          .onMessage(Failed.class, Clerk::report)
          .build();
    });
  }

  private Behavior<Command> submit(Take request) {
    context.askWithStatus(
        String.class,
        peer,
        TIMEOUT,
        replyTo -> new MeshActor.Submit(Orders.ADD.task(request.item()), replyTo),
        (id, failure) -> failure == null ? new Stored(request, id) : new Failed(request, failure));
    return Behaviors.same();
  }

  private Behavior<Command> await(Stored task) {
    peer.tell(new MeshActor.Await<>(Orders.ADD, task.taskId(), TIMEOUT, task.request().replyTo()));
    return Behaviors.same();
  }

  private static Behavior<Command> report(Failed failed) {
    failed.request().replyTo().tell(StatusReply.error(failed.cause()));
    return Behaviors.same();
  }
}
