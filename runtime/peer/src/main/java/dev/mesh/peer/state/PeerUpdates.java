package dev.mesh.peer.state;

import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Delivers updates among the actors of one peer, and keeps {@link PeerState} current. Thread-safe;
 * nothing here blocks.
 */
public final class PeerUpdates {
  private record Subscriber(ActorRef<PeerUpdate> actor, Set<Class<? extends PeerUpdate>> kinds) {}

  private final PeerState state;
  private final Map<Class<? extends PeerUpdate>, PeerUpdate> latest = new HashMap<>();
  private final List<Subscriber> subscribers = new ArrayList<>();

  /**
   * Creates an instance for a peer about which nothing is known yet.
   *
   * @param diskFullReason returns why the peer's disk takes no writes; empty if it takes them
   */
  public PeerUpdates(PeerId self, long incarnation, Supplier<Optional<String>> diskFullReason) {
    this.state = new PeerState(self, incarnation, diskFullReason);
  }

  /** Returns the view that is kept current. */
  public PeerState state() {
    return state;
  }

  /** Returns the peers that should get no further groups. Only voters of group 0 know them. */
  public Set<PeerId> doubtful() {
    return state.doubtful();
  }

  /** Applies the update to the {@link PeerState}, then tells the subscribers. */
  public synchronized void publish(PeerUpdate update) {
    state.apply(update);
    latest.put(update.getClass(), update);
    for (Subscriber subscriber : subscribers) {
      if (subscriber.kinds().contains(update.getClass())) {
        subscriber.actor().tell(update);
      }
    }
  }

  /**
   * Sends an actor the latest update of each of these kinds, and then all later updates of these
   * kinds. An actor that was restarted subscribes again, which replaces its first subscription.
   */
  public synchronized void subscribe(
      ActorRef<PeerUpdate> actor, Set<Class<? extends PeerUpdate>> kinds) {
    subscribers.removeIf(it -> it.actor().equals(actor));
    subscribers.add(new Subscriber(actor, Set.copyOf(kinds)));
    for (Class<? extends PeerUpdate> kind : kinds) {
      Optional.ofNullable(latest.get(kind)).ifPresent(actor::tell);
    }
  }
}
