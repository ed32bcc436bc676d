package dev.mesh.decision.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.decision.DecisionException;
import dev.mesh.gossip.MeshGossip;
import dev.mesh.persistence.store.PeerIdentity;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.GossipVoting;
import dev.mesh.protocols.decision.Tally;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Hosts {@link GossipVoting}: stores its state on this peer's disk, and spreads its tallies as
 * entries of gossip under {@code mesh/decisions/ID/PEER}. The actor blocks on disk I/O, and stops
 * if the disk fails.
 */
final class GossipVotingActor extends AbstractBehavior<GossipVotingActor.Command> {
  private static final String PREFIX = "mesh/decisions/";
  private static final String SAVED = "decisions";
  private static final Duration TICK_INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_REQUESTS = 10_000;

  /** The messages of this actor. */
  sealed interface Command {}

  /**
   * A call to {@link GossipVoting}. The actor repeats the call after each change, until there is an
   * answer.
   *
   * @param isOver says whether the caller has stopped waiting
   */
  record Request<T>(
      Function<GossipVoting, Optional<T>> attempt,
      BooleanSupplier isOver,
      CompletableFuture<T> replyTo)
      implements Command {
    /** Returns the action that ends this request; empty if the request must wait. */
    private Optional<Runnable> tryOn(GossipVoting voting) {
      return isOver.getAsBoolean()
          ? Optional.of(() -> replyTo.cancel(false))
          : attempt.apply(voting).map(answer -> () -> replyTo.complete(answer));
    }
  }

  private record Received(String key, Bytes tally) implements Command {}

  private record Delivered(String id, String note) implements Command {}

  private enum Turn implements Command {
    TICK,
    FLUSH
  }

  private final TimerScheduler<Command> timers;
  private final MeshClock clock;
  private final PeerId self;
  private final MeshGossip gossip;
  private final PeerIdentity disk;
  private final Delivery delivery;
  private final Consumer<List<Decision>> onSaved;
  private final GossipVoting voting;
  private final List<Request<?>> requests = new ArrayList<>();

  /**
   * The tallies of all peers in gossip, by key. Any peer may delete an obsolete tally, because the
   * peer that wrote it may be dead.
   */
  private final Map<String, Tally> spread = new HashMap<>();

  private boolean isFlushScheduled;

  /**
   * @param onSaved gets all decisions after each change
   */
  static Behavior<Command> create(
      DecisionService.Environment peer, Delivery delivery, Consumer<List<Decision>> onSaved) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(
            timers -> new GossipVotingActor(context, timers, peer, delivery, onSaved)));
  }

  private GossipVotingActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      DecisionService.Environment peer,
      Delivery delivery,
      Consumer<List<Decision>> onSaved) {
    super(context);
    this.timers = timers;
    this.clock = MeshClock.get(context.getSystem());
    this.self = peer.state().self();
    this.gossip = peer.gossip();
    this.disk = new PeerIdentity(peer.store());
    this.delivery = delivery;
    this.onSaved = onSaved;
    this.voting = new GossipVoting(self, disk.meta(SAVED).map(Bytes::wrap));
    ActorRef<Command> actor = context.getSelf();
    gossip.subscribe(
        PREFIX,
        (key, value) -> value.ifPresent(tally -> actor.tell(new Received(key, Bytes.wrap(tally)))));
    scheduleFlush();
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Request.class, this::onRequest)
        .onMessage(Received.class, this::onReceived)
        .onMessage(Delivered.class, this::onDelivered)
        .onMessageEquals(Turn.TICK, this::onTick)
        .onMessageEquals(Turn.FLUSH, this::onFlush)
        .build();
  }

  private Behavior<Command> onRequest(Request<?> request) {
    if (requests.size() < MAX_REQUESTS) {
      requests.add(request);
    } else {
      String message =
          "%d calls wait for decisions at this peer; try again later".formatted(MAX_REQUESTS);
      request
          .replyTo()
          .completeExceptionally(
              new DecisionException(DecisionException.Code.TOO_MUCH, message, true));
    }
    return scheduleFlush();
  }

  private Behavior<Command> onReceived(Received received) {
    try {
      Tally tally = Tally.fromBytes(received.tally());
      spread.put(received.key(), tally);
      voting.receive(tally, clock.millis());
    } catch (BinaryReader.MalformedException | IllegalArgumentException e) {
      getContext()
          .getLog()
          .warn(
              "Ignoring the entry '{}' of gossip, which is no tally: {}",
              received.key(),
              e.getMessage());
    }
    return scheduleFlush();
  }

  private Behavior<Command> onDelivered(Delivered delivered) {
    voting.delivered(delivered.id(), delivered.note());
    return scheduleFlush();
  }

  private Behavior<Command> onTick() {
    if (!clock.isSettled()) {
      return scheduleFlush();
    }
    long nowMillis = clock.millis();
    voting.tick(nowMillis, MeshClock.monotonicMillis());
    for (String key : List.copyOf(spread.keySet())) {
      if (spread.get(key).isObsolete(nowMillis)) {
        spread.remove(key);
        gossip.get(key).ifPresent(present -> gossip.delete(key));
      }
    }
    return scheduleFlush();
  }

  /**
   * Queues a flush behind all messages in the mailbox, so that they share one write to the disk.
   */
  private Behavior<Command> scheduleFlush() {
    if (!isFlushScheduled) {
      isFlushScheduled = true;
      getContext().getSelf().tell(Turn.FLUSH);
    }
    return this;
  }

  private Behavior<Command> onFlush() {
    isFlushScheduled = false;
    List<Runnable> answers = new ArrayList<>();
    requests.removeIf(request -> request.tryOn(voting).map(answers::add).isPresent());
    Optional<Bytes> unsaved = voting.takeUnsaved();
    unsaved.ifPresent(state -> disk.putMeta(SAVED, state.toArray()));

    List<Decision> all = voting.all();
    onSaved.accept(all);
    answers.forEach(getContext().getSystem().executionContext()::execute);
    voting.ownTallies(clock.millis()).forEach(this::publish);
    all.stream().filter(Decision::needsDelivery).forEach(this::deliver);

    boolean isIdle = all.isEmpty() && spread.isEmpty() && requests.isEmpty();
    if (!isIdle && !timers.isTimerActive(Turn.TICK)) {
      timers.startSingleTimer(Turn.TICK, TICK_INTERVAL);
    }
    return unsaved.isPresent()
        ? scheduleFlush()
        : this; // after a change, the waiting requests must be tried again
  }

  /**
   * Publishes a tally unless gossip already has it. If publishing fails, the next flush tries
   * again.
   */
  private void publish(Tally tally) {
    String key = PREFIX + tally.decision().id() + "/" + self.value();
    Bytes value = tally.toBytes();
    if (!gossip.get(key).map(Bytes::wrap).equals(Optional.of(value))) {
      spread.put(key, tally);
      gossip.publish(key, value.toArray());
    }
  }

  private void deliver(Decision approved) {
    ActorRef<Command> actor = getContext().getSelf();
    delivery.deliver(approved.motion(), note -> actor.tell(new Delivered(approved.id(), note)));
  }
}
