package dev.mesh.pbft;

import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.PbftStatus;
import dev.mesh.protocols.pbft.StableCheckpoint;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.EpochEffect;
import dev.mesh.protocols.pbft.epoch.GroupMember;
import dev.mesh.protocols.pbft.epoch.Mandate;
import dev.mesh.protocols.pbft.message.Limits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Hosts a group's {@link GroupMember}: the client, and the replica if this participant has one. If
 * the disk or a snapshot fails, the actor stops, and counts as a faulty replica until the peer
 * restarts. A replica that needs another build stops alone, and the client goes on.
 */
final class PbftActor extends AbstractBehavior<PbftActor.Command> {
  sealed interface Command permits CoreDriver.Input, Follow, Propose, AwaitCheckpoint, Due {}

  record Follow(Mandate mandate) implements Command {}

  record Propose(Bytes command, OpenCalls.Call<Bytes> replyTo) implements Command {}

  /** A stable checkpoint, with the epoch whose replicas have signed it. */
  record Checkpoint(Epoch epoch, StableCheckpoint stable) {}

  /** Asks for the first stable checkpoint that the replica has at or above this sequence number. */
  record AwaitCheckpoint(long sequence, OpenCalls.Call<Checkpoint> replyTo) implements Command {}

  private enum Due implements Command {
    REPLICA_TICK,
    CLIENT_TICK
  }

  private record View(long epoch, long number, PeerId primary) {}

  private final PbftGroup group;
  private final PbftService service;
  private final TimerScheduler<Command> timers;
  private final GroupMember<OpenCalls.Call<Bytes>> core;
  private final CoreDriver driver;

  /**
   * The calls that wait until the client has a free lane, that is, room for another open request.
   * {@link PbftGroup} limits their number.
   */
  private final Deque<Propose> queued = new ArrayDeque<>();

  /** The calls that wait for a stable checkpoint. A call is dropped when it times out. */
  private final List<AwaitCheckpoint> awaitedCheckpoints = new ArrayList<>();

  private Optional<View> lastView = Optional.empty();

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
    context.setLoggerName(PbftActor.class);
    this.group = group;
    this.service = group.service;
    this.timers = timers;
    this.core =
        new GroupMember<>(
            group.name(),
            Limits.USUAL,
            service.host,
            machine,
            service.firstRequestNumber,
            OpenCalls.Call::complete);
    this.driver =
        new CoreDriver(service, group.name(), core, context.getSelf()::tell, this::carryOut);
    timers.startTimerWithFixedDelay(Due.REPLICA_TICK, service.settings.tick());
  }

  private void onStopped(String reason) {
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
        .onMessage(CoreDriver.Input.class, this::onInput)
        .onMessage(Follow.class, this::onFollow)
        .onMessage(Propose.class, this::onPropose)
        .onMessage(AwaitCheckpoint.class, this::onAwaitCheckpoint)
        .onMessageEquals(Due.REPLICA_TICK, this::onReplicaTick)
        .onMessageEquals(Due.CLIENT_TICK, this::onClientTick)
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onInput(CoreDriver.Input input) {
    driver.onInput(input);
    return startQueuedCalls(Deque::removeFirst);
  }

  private Behavior<Command> onFollow(Follow follow) {
    driver.updateReaders(follow.mandate().chain());
    driver.carryOut(core.onMandate(follow.mandate()));
    updateStatus();
    return startQueuedCalls(Deque::removeFirst);
  }

  private Behavior<Command> onReplicaTick() {
    driver.carryOut(core.onTick());
    updateStatus();
    return answerCheckpoints();
  }

  private void updateStatus() {
    Optional<PbftStatus> status = core.status();
    group.updateStatus(status);
    Optional<View> view =
        status.flatMap(it ->
            it.primary()
                .map(primary ->
                    new View(core.epoch().orElseThrow().number(), it.own().view(), primary)));
    if (view.isPresent() && !view.equals(lastView)) {
      if (lastView.isPresent() && view.get().number() > 0) {
        announce(view.get());
      }
      lastView = view;
    }
  }

  private void announce(View view) {
    getContext()
        .getLog()
        .info(
            "The pBFT group '{}' is in view {}, with the primary {}",
            group.name(),
            view.number(),
            view.primary());
    service.listeners.forEach(
        it -> it.onViewChanged(group.name(), view.epoch(), view.number(), view.primary()));
  }

  private Behavior<Command> onAwaitCheckpoint(AwaitCheckpoint awaited) {
    awaitedCheckpoints.add(awaited);
    return answerCheckpoints();
  }

  private Behavior<Command> answerCheckpoints() {
    for (AwaitCheckpoint awaited : awaitedCheckpoints) {
      core.stableCheckpoint()
          .filter(stable -> stable.sequence() >= awaited.sequence())
          .map(stable -> new Checkpoint(core.epoch().orElseThrow(), stable))
          .ifPresent(awaited.replyTo()::complete);
    }
    awaitedCheckpoints.removeIf(awaited -> awaited.replyTo().isDone());
    return this;
  }

  private Behavior<Command> onPropose(Propose propose) {
    queued.add(propose);
    if (!timers.isTimerActive(Due.CLIENT_TICK)) {
      timers.startTimerWithFixedDelay(Due.CLIENT_TICK, service.settings.tick().dividedBy(2));
    }
    return startQueuedCalls(Deque::removeFirst);
  }

  private Behavior<Command> onClientTick() {
    driver.carryOut(core.onClientTick(OpenCalls.Call::isDone));
    queued.removeIf(it -> it.replyTo().isDone());
    if (core.isIdle() && queued.isEmpty()) {
      timers.cancel(Due.CLIENT_TICK);
    }
    // The lanes of calls that have timed out go to the newest calls. The oldest ones would time out
    // before the replicas suspect a primary that holds them back.
    return startQueuedCalls(Deque::removeLast);
  }

  private Behavior<Command> startQueuedCalls(Function<Deque<Propose>, Propose> take) {
    while (!queued.isEmpty() && core.hasFreeLane()) {
      Propose next = take.apply(queued);
      if (next.replyTo().beginAttempt()) {
        driver.carryOut(core.propose(next.command(), next.replyTo()));
      }
    }
    return this;
  }

  private void carryOut(EpochEffect effect) {
    switch (effect) {
      case EpochEffect.HandedOver it ->
          service.trustActor.accept(new TrustActor.HandedOver(it.group(), it.epoch()));
      case EpochEffect.Stopped it -> onStopped(it.reason());
      case EpochEffect.Diverged it -> onDiverged(it.sequence());
      default -> throw new IllegalStateException("no rule for " + effect);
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

  private Behavior<Command> onPostStop(PostStop signal) {
    driver.close();
    group.updateStatus(Optional.empty());
    return this;
  }
}
