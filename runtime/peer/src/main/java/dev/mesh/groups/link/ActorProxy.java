package dev.mesh.groups.link;

import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Stands in for an actor that starts late, when other peers may already be sending to it. {@link
 * PeerRefs} explains why the actor's path must exist before the first message arrives. Once the
 * actor has started, the proxy forwards messages to it. Earlier messages are dropped, because all
 * protocols resend their messages. Thread-safe.
 */
public final class ActorProxy<T> {
  private volatile ActorRef<T> target; // null until the actor has started

  public ActorProxy() {}

  /** Starts the proxy of {@code actor} below {@code guardian}. */
  public static <T> ActorProxy<T> open(ActorContext<?> guardian, PeerActor actor) {
    ActorProxy<T> proxy = new ActorProxy<>();
    guardian.spawn(Behaviors.receiveMessage(proxy::forward), actor.path());
    return proxy;
  }

  /** Forwards messages to {@code actor} from now on. */
  public void forwardTo(ActorRef<T> actor) {
    target = actor;
  }

  private Behavior<T> forward(T message) {
    ActorRef<T> actor = target;
    if (actor != null) {
      actor.tell(message);
    }
    return Behaviors.same();
  }
}
