package dev.mesh.pekko;

import dev.mesh.events.MeshEvent;
import dev.mesh.events.MeshEvents;
import dev.mesh.pekko.MeshActor.Acknowledge;
import dev.mesh.pekko.MeshActor.Command;
import dev.mesh.pekko.MeshActor.Subscribe;
import dev.mesh.pekko.MeshActor.Unsubscribe;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;

/**
 * The actor that sends events to subscribers. A subscriber has only a position in the peer's log
 * and at most one batch under way, so a slow subscriber fills no mailbox.
 */
final class Subscriptions {
  private enum Wake implements NoSerializationVerificationNeeded {
    UP
  }

  private static final class Position {
    long lastId;
    boolean isReady;

    Position(long lastId) {
      this.lastId = lastId;
    }
  }

  private final ActorContext<Object> context;
  private final MeshEvents events;
  private final int maxSubscribers;
  private final Map<ActorRef<MeshEvents.Batch>, Position> positions = new HashMap<>();
  private final AtomicBoolean isWoken = new AtomicBoolean();

  /** The one listener for all subscribers; empty while there are none. */
  private Optional<MeshEvents.Subscription> listener = Optional.empty();

  private Subscriptions(ActorContext<Object> context, MeshEvents events, int maxSubscribers) {
    this.context = context;
    this.events = events;
    this.maxSubscribers = maxSubscribers;
  }

  static Behavior<Command> create(MeshEvents events, int maxSubscribers) {
    return Behaviors.<Object>setup(it -> new Subscriptions(it, events, maxSubscribers).behavior())
        .narrow();
  }

  private Behavior<Object> behavior() {
    return Behaviors.receive(Object.class)
        .onMessage(Subscribe.class, it -> run(() -> it.replyTo().tell(add(it.subscriber()))))
        .onMessage(Unsubscribe.class, it -> run(() -> unsubscribe(it)))
        .onMessage(Acknowledge.class, it -> run(() -> acknowledge(it.subscriber())))
        .onMessageEquals(Wake.UP, () -> run(this::sendToAll))
        .onSignal(Terminated.class, it -> run(() -> remove(it.getRef().unsafeUpcast())))
        .onSignal(PostStop.class, it -> run(this::stopListening))
        .build();
  }

  private static Behavior<Object> run(Runnable action) {
    action.run();
    return Behaviors.same();
  }

  private StatusReply<Done> add(ActorRef<MeshEvents.Batch> subscriber) {
    if (subscriber.path().address().hasGlobalScope()) {
      return Calls.refusalOfRemote(subscriber);
    }
    if (positions.size() >= maxSubscribers && !positions.containsKey(subscriber)) {
      return StatusReply.error(
          "%d actors subscribe to this peer's events; unsubscribe one first"
              .formatted(maxSubscribers));
    }
    try {
      listener = listener.or(() -> Optional.of(events.subscribe(event -> wake())));
    } catch (IllegalStateException tooManyListeners) {
      return StatusReply.error(tooManyListeners);
    }
    positions.putIfAbsent(subscriber, new Position(events.latestId()));
    context.watch(subscriber);
    acknowledge(subscriber);
    return StatusReply.ack();
  }

  private void unsubscribe(Unsubscribe request) {
    context.unwatch(request.subscriber());
    remove(request.subscriber());
    request.replyTo().tell(StatusReply.ack());
  }

  private void remove(ActorRef<MeshEvents.Batch> subscriber) {
    positions.remove(subscriber);
    if (positions.isEmpty()) {
      stopListening();
    }
  }

  private void stopListening() {
    listener.ifPresent(MeshEvents.Subscription::close);
    listener = Optional.empty();
  }

  /** Runs on a callback thread. */
  private void wake() {
    if (!isWoken.getAndSet(true)) {
      context.getSelf().tell(Wake.UP);
    }
  }

  private void acknowledge(ActorRef<MeshEvents.Batch> subscriber) {
    Position position = positions.get(subscriber);
    if (position != null) {
      position.isReady = true;
      send(subscriber, position);
    }
  }

  private void sendToAll() {
    isWoken.set(false);
    positions.forEach(this::send);
  }

  private void send(ActorRef<MeshEvents.Batch> subscriber, Position position) {
    if (position.isReady && position.lastId < events.latestId()) {
      MeshEvents.Batch batch = events.after(position.lastId);
      position.lastId =
          batch.events().stream()
              .mapToLong(MeshEvent::id)
              .max()
              .orElse(position.lastId + batch.missed());
      position.isReady = false;
      subscriber.tell(batch);
    }
  }
}
