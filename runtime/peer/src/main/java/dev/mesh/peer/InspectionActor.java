package dev.mesh.peer;

import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.discovery.Hello;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Answers {@code mesh doctor}, also that of another release. So the class names of the messages
 * must stay.
 */
public final class InspectionActor {
  private InspectionActor() {}

  /** The question of {@code mesh doctor}, which may come from outside the mesh. */
  public record Probe(ActorRef<Probed> replyTo) implements WireMessage.ToAnyMesh {}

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

  static Behavior<Probe> create(PeerContext peer) {
    return Behaviors.receiveMessage(probe -> {
      var own = peer.settings().discovery();
      probe
          .replyTo()
          .tell(
              new Probed(
                  own.meshName(),
                  own.expect(),
                  peer.state().directory().isFounded(),
                  System.currentTimeMillis(),
                  Hello.PROTOCOL_VERSION));
      return Behaviors.same();
    });
  }
}
