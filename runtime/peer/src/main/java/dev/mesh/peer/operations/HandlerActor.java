package dev.mesh.peer.operations;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.task.RunningHandler;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Answers {@link HealthCheck#handlerOf} with the state of a handler that runs at this peer. */
public final class HandlerActor {
  private HandlerActor() {}

  /** A question from any peer, this one included. */
  public record Ask(String task, ActorRef<Answer> replyTo) implements WireMessage {}

  record Answer(RunningHandler handler) implements WireMessage {}

  public static Behavior<Ask> create(Function<String, RunningHandler> handlerOfTask) {
    return Behaviors.receiveMessage(ask -> {
      ask.replyTo().tell(new Answer(handlerOfTask.apply(ask.task())));
      return Behaviors.same();
    });
  }
}
