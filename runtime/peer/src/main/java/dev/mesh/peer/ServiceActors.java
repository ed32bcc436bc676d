package dev.mesh.peer;

import dev.mesh.groups.link.Parent;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Makes the actors of the peer's services children of the {@link PeerGuardian}: locks, expiry,
 * gossip voting and pBFT groups. A service may ask for a child from any thread, even before the
 * guardian exists. The child's first messages wait until the guardian has started it.
 */
final class ServiceActors implements Parent {
  /**
   * The most messages that wait for a child. Further ones are dropped, and their calls time out.
   */
  private static final int MAX_EARLY_MESSAGES = 20_000;

  private final Queue<Child<?>> wanted = new ConcurrentLinkedQueue<>();
  private volatile Runnable onWanted = () -> {};

  @Override
  public <T> Consumer<T> spawn(Behavior<T> behavior, String name, Props props) {
    Child<T> child = new Child<>(behavior, name, props);
    wanted.add(child);
    onWanted.run();
    return child::tell;
  }

  /** Runs {@code listener} now, and whenever the guardian should call {@link #startWanted}. */
  void onWanted(Runnable listener) {
    onWanted = listener;
    listener.run();
  }

  /** Starts the children that services have asked for. Called by the guardian's thread. */
  void startWanted(ActorContext<?> guardian) {
    for (Child<?> child = wanted.poll(); child != null; child = wanted.poll()) {
      child.start(guardian);
    }
  }

  private static final class Child<T> {
    private final Behavior<T> behavior;
    private final String name;
    private final Props props;
    private final List<T> early = new ArrayList<>();
    private volatile ActorRef<T> actor; // null until the child has all early messages

    Child(Behavior<T> behavior, String name, Props props) {
      this.behavior = behavior;
      this.name = name;
      this.props = props;
    }

    synchronized void start(ActorContext<?> guardian) {
      ActorRef<T> started = guardian.spawn(behavior, name, props);
      early.forEach(started::tell);
      early.clear();
      actor = started;
    }

    void tell(T message) {
      ActorRef<T> started = actor;
      if (started == null) {
        tellEarly(message);
      } else {
        started.tell(message);
      }
    }

    private synchronized void tellEarly(T message) {
      if (actor != null) {
        actor.tell(message);
      } else if (early.size() < MAX_EARLY_MESSAGES) {
        early.add(message);
      }
    }
  }
}
