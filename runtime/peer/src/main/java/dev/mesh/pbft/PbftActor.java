package dev.mesh.pbft;

import dev.mesh.pbft.link.PbftTransport;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.Pbft;
import dev.mesh.protocols.pbft.PbftClient;
import dev.mesh.protocols.pbft.PbftEffect;
import dev.mesh.protocols.pbft.PbftStatus;
import dev.mesh.protocols.pbft.StableCheckpoint;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Reply;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Hosts a group's {@link PbftClient}, and its {@link Pbft} replica if this participant has one. If
 * the disk or a snapshot fails, the actor stops, and counts as a faulty replica until the peer
 * restarts. A replica that needs another build stops alone, and the client goes on.
 */
final class PbftActor extends AbstractBehavior<PbftActor.Command> {
  sealed interface Command {}

  record Propose(Bytes command, OpenCalls.Call<Bytes> replyTo) implements Command {}

  /** Asks for the first stable checkpoint that the replica has at or above this sequence number. */
  record AwaitCheckpoint(long sequence, OpenCalls.Call<StableCheckpoint> replyTo)
      implements Command {}

  private record Received(PeerId from, List<PbftMessage> messages, Runnable onDone)
      implements Command {}

  private record Persisted(long number, Optional<Throwable> failure) implements Command {}

  private enum Due implements Command {
    REPLICA_TICK,
    CLIENT_TICK,
    FLUSH
  }

  private record Inbox(PbftGroup group, ActorRef<Command> actor) implements PbftTransport.Receiver {
    @Override
    public PbftMessage verify(PeerId from, Bytes message) {
      return group.verify(from, message);
    }

    @Override
    public void receive(PeerId from, List<PbftMessage> messages, Runnable onDone) {
      actor.tell(new Received(from, messages, onDone));
    }
  }

  private final PbftGroup group;
  private final PbftService service;
  private final ActorRef<Command> self;
  private final TimerScheduler<Command> timers;
  private final Duration tick;
  private final ReplicaDisk disk;

  private final PbftClient<OpenCalls.Call<Bytes>> client;

  /** Empty if this participant is only a client, or if its replica has stopped. */
  private Optional<Pbft> replica;

  /**
   * The calls that wait until the client has a free lane, that is, room for another open request.
   * {@link PbftGroup} limits their number.
   */
  private final Deque<Propose> queued = new ArrayDeque<>();

  /** The calls that wait for a stable checkpoint. A call is dropped when it times out. */
  private final List<AwaitCheckpoint> awaitedCheckpoints = new ArrayList<>();

  /** The outgoing messages, which are sent as one batch when the actor processes the next FLUSH. */
  private final List<PbftEffect.Send> unsent = new ArrayList<>();

  static Behavior<Command> create(PbftGroup group, ClientTable.Machine machine) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new PbftActor(context, timers, group, machine)));
  }

  private PbftActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      PbftGroup group,
      ClientTable.Machine machine) {
    super(context);
    this.group = group;
    this.service = group.service;
    this.self = context.getSelf();
    this.timers = timers;
    this.tick = service.settings.viewChangeTimeout().dividedBy(Pbft.TIMEOUT_TICKS);
    this.disk = new ReplicaDisk(service.store, group.replicas().groupId());
    this.client = new PbftClient<>(group.replicas(), service.keys, service.firstRequestNumber);
    this.replica =
        group.isReplica()
            ? Optional.of(
                new Pbft(group.replicas(), Limits.USUAL, service.keys, new ClientTable(machine)))
            : Optional.empty();
    replica.ifPresent(this::start);
    service.transport.register(group.replicas().groupId(), new Inbox(group, self));
  }

  private void start(Pbft core) {
    OptionalLong nonce =
        service.hasLostDisk ? OptionalLong.of(new SecureRandom().nextLong()) : OptionalLong.empty();
    timers.startTimerWithFixedDelay(Due.REPLICA_TICK, tick);
    step(any -> core.start(disk.read(), nonce));
    group.updateStatus(replica.map(Pbft::status));
  }

  /** Passes an input to the replica, if one runs. */
  private void step(Function<Pbft, List<PbftEffect>> input) {
    try {
      replica.map(input).ifPresent(this::carryOut);
    } catch (UnreadableCommandException e) {
      stopReplica(String.valueOf(e.getMessage()));
    } catch (MalformedException e) {
      stopReplica("it cannot read the pBFT group's state (" + e.getMessage() + ")");
    }
  }

  private void stopReplica(String reason) {
    replica = Optional.empty();
    timers.cancel(Due.REPLICA_TICK);
    group.onStopped(reason);
    getContext()
        .getLog()
        .error(
            "This peer has stopped its replica of the pBFT group '{}': {}. Restart the peer with the"
                + " build of the other replicas, and keep the data folder",
            group.name(),
            reason);
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Received.class, this::onReceived)
        .onMessage(Persisted.class, this::onPersisted)
        .onMessage(Propose.class, this::onPropose)
        .onMessage(AwaitCheckpoint.class, this::onAwaitCheckpoint)
        .onMessageEquals(Due.FLUSH, this::onFlush)
        .onMessageEquals(Due.REPLICA_TICK, this::onReplicaTick)
        .onMessageEquals(Due.CLIENT_TICK, this::onClientTick)
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onReceived(Received received) {
    step(core -> core.onMessages(received.from(), received.messages()));
    for (PbftMessage message : received.messages()) {
      if (message instanceof Reply reply) {
        client.onReply(received.from(), reply).ifPresent(it -> it.call().complete(it.answer()));
      }
    }
    received.onDone().run();
    return startQueuedCalls(Deque::removeFirst);
  }

  private Behavior<Command> onPersisted(Persisted persisted) {
    if (persisted.failure().isPresent()) {
      throw new IllegalStateException(
          "the pBFT replica '%s' cannot write".formatted(group.name()), persisted.failure().get());
    }
    step(core -> core.onPersisted(persisted.number()));
    return this;
  }

  private Behavior<Command> onReplicaTick() {
    step(Pbft::onTick);
    if (replica.isEmpty()) {
      return this;
    }
    PbftStatus status = replica.get().status();
    if (status.primary().isPresent()
        && !status.primary().equals(group.status().flatMap(PbftStatus::primary))) {
      getContext()
          .getLog()
          .info(
              "The pBFT group '{}' is in view {}, with the primary {}",
              group.name(),
              status.own().view(),
              status.primary().get());
    }
    group.updateStatus(Optional.of(status));
    return handOverCheckpoint();
  }

  private Behavior<Command> onAwaitCheckpoint(AwaitCheckpoint awaited) {
    awaitedCheckpoints.add(awaited);
    return handOverCheckpoint();
  }

  private Behavior<Command> handOverCheckpoint() {
    for (AwaitCheckpoint awaited : awaitedCheckpoints) {
      replica
          .flatMap(Pbft::stableCheckpoint)
          .filter(stable -> stable.sequence() >= awaited.sequence())
          .ifPresent(awaited.replyTo()::complete);
    }
    awaitedCheckpoints.removeIf(awaited -> awaited.replyTo().isDone());
    return this;
  }

  private Behavior<Command> onPropose(Propose propose) {
    queued.add(propose);
    if (!timers.isTimerActive(Due.CLIENT_TICK)) {
      timers.startTimerWithFixedDelay(Due.CLIENT_TICK, tick.dividedBy(2));
    }
    return startQueuedCalls(Deque::removeFirst);
  }

  private Behavior<Command> onClientTick() {
    client.onTick(OpenCalls.Call::isDone).forEach(this::send);
    queued.removeIf(it -> it.replyTo().isDone());
    if (client.isIdle() && queued.isEmpty()) {
      timers.cancel(Due.CLIENT_TICK);
    }
    // The lanes of calls that have timed out go to the newest calls. The oldest ones would time out
    // before the replicas suspect a primary that holds them back.
    return startQueuedCalls(Deque::removeLast);
  }

  private Behavior<Command> startQueuedCalls(Function<Deque<Propose>, Propose> take) {
    while (!queued.isEmpty() && client.hasFreeLane()) {
      Propose next = take.apply(queued);
      if (next.replyTo().beginAttempt()) {
        send(client.propose(next.command(), next.replyTo()));
      }
    }
    return this;
  }

  private void carryOut(List<PbftEffect> effects) {
    for (PbftEffect effect : effects) {
      if (effect instanceof PbftEffect.Send it) {
        send(it);
      } else if (effect instanceof PbftEffect.Persist it) {
        disk.write(
            it.records(),
            failure -> self.tell(new Persisted(it.number(), Optional.ofNullable(failure))));
      } else if (effect instanceof PbftEffect.Accuse it) {
        group.accuse(it.proof());
      } else if (effect instanceof PbftEffect.Diverged it) {
        onDiverged(it.sequence());
      } else {
        throw new IllegalStateException("no rule for " + effect);
      }
    }
  }

  private void onDiverged(long sequence) {
    group.onDiverged(sequence);
    getContext()
        .getLog()
        .warn(
            "The replicas of the pBFT group '{}' have different states at checkpoint {}. Run the same"
                + " build at all of them, with a deterministic machine",
            group.name(),
            sequence);
  }

  private void send(PbftEffect.Send send) {
    if (unsent.isEmpty()) {
      self.tell(Due.FLUSH);
    }
    unsent.add(send);
  }

  private Behavior<Command> onFlush() {
    service.transport.send(group.replicas().groupId(), unsent);
    List<PbftMessage> own =
        unsent.stream()
            .filter(it -> it.to().contains(group.self()))
            .map(PbftEffect.Send::message)
            .toList();
    unsent.clear();
    return own.isEmpty() ? this : onReceived(new Received(group.self(), own, () -> {}));
  }

  private Behavior<Command> onPostStop(PostStop signal) {
    service.transport.unregister(group.replicas().groupId());
    group.updateStatus(Optional.empty());
    return this;
  }
}
