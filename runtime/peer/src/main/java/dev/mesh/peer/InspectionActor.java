package dev.mesh.peer;

import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.discovery.Hello;
import dev.mesh.task.RunningHandler;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Answers questions of operators about this peer. It has no state. */
public final class InspectionActor {
  private InspectionActor() {}

  sealed interface Command {}

  /** The question of {@code mesh doctor}, which may come from outside the mesh. */
  public record Probe(ActorRef<Probed> replyTo) implements Command, WireMessage.ToAnyMesh {}

  /**
   * A peer's settings for founding a mesh, and its wall clock.
   *
   * @param isFounded whether the peer's mesh exists already, so that {@code expect} no longer
   *     matters
   * @param protocolVersion 0 from a release that does not say its version
   */
  public record Probed(
      String meshName, int expect, boolean isFounded, long nowMillis, int protocolVersion)
      implements WireMessage.ToAnyMesh {}

  record GetHandler(String task, ActorRef<HandlerState> replyTo) implements Command, WireMessage {}

  record HandlerState(RunningHandler handler) implements WireMessage {}

  static Behavior<Command> create(
      PeerContext peer, Function<String, RunningHandler> handlerOfTask) {
    return Behaviors.receiveMessage(
        command -> {
          if (command instanceof Probe it) {
            var own = peer.settings().discovery();
            it.replyTo()
                .tell(
                    new Probed(
                        own.meshName(),
                        own.expect(),
                        peer.state().directory().isFounded(),
                        System.currentTimeMillis(),
                        Hello.PROTOCOL_VERSION));
          } else if (command instanceof GetHandler it) {
            it.replyTo().tell(new HandlerState(handlerOfTask.apply(it.task())));
          }
          return Behaviors.same();
        });
  }
}
