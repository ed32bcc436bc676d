package dev.mesh.groups.link;

import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;

/** Lets a service that is no actor start actors in a peer's tree. Thread-safe; nothing blocks. */
public interface Parent {
  /** Starts a child, and returns a function that sends it a message. */
  <T> Consumer<T> spawn(Behavior<T> behavior, String name, Props props);

  /** Returns the parent for an actor system that runs no peer. */
  static Parent of(ActorSystem<?> system) {
    return new Parent() {
      @Override
      public <T> Consumer<T> spawn(Behavior<T> behavior, String name, Props props) {
        return system.systemActorOf(behavior, name, props)::tell;
      }
    };
  }
}
