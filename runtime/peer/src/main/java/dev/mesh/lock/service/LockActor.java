package dev.mesh.lock.service;

import dev.mesh.client.lock.SessionClock;
import dev.mesh.protocols.locks.Claim;
import dev.mesh.protocols.locks.LockTable;
import dev.mesh.protocols.locks.SessionExpiry;
import dev.mesh.statemachine.inmemory.ServiceGroup;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Acts on this peer's replica of the lock table: hands grants to the requests that wait at this
 * peer, and ends overdue sessions while the replica leads. A restart loses no grant, because each
 * {@link LockRequest} also polls.
 */
final class LockActor extends AbstractBehavior<LockActor.Command> {
  static final String NAME = "locks";

  sealed interface Command {}

  /** A request is about to be sent. Its future gets the fencing token. */
  record Await(LockRequest.Id id, CompletableFuture<Long> token) implements Command {}

  /** A request has ended, in whatever way. */
  record Forget(LockRequest.Id id) implements Command {}

  record Granted(LockTable.Grant grant) implements Command {}

  enum Signal implements Command {
    /** This peer has got a replica of the table. Until then, the actor needs no timer. */
    REPLICA_OPENED,
    TICK
  }

  private final TimerScheduler<Command> timers;
  private final ServiceGroup group;
  private final SessionExpiry expiry;
  private final Map<LockRequest.Id, CompletableFuture<Long>> waiting = new HashMap<>();

  static Behavior<Command> create(ServiceGroup group, SessionExpiry expiry) {
    return Behaviors.supervise(
            Behaviors.<Command>setup(context ->
                Behaviors.withTimers(timers -> new LockActor(context, timers, group, expiry))))
        .onFailure(SupervisorStrategy.restart());
  }

  private LockActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      ServiceGroup group,
      SessionExpiry expiry) {
    super(context);
    this.timers = timers;
    this.group = group;
    this.expiry = expiry;
    if (group.isOpened()) {
      context.getSelf().tell(Signal.REPLICA_OPENED); // after a restart
    }
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Await.class, this::onAwait)
        .onMessage(Forget.class, this::onForget)
        .onMessage(Granted.class, this::onGranted)
        .onMessageEquals(Signal.REPLICA_OPENED, this::onReplicaOpened)
        .onMessageEquals(Signal.TICK, this::onTick)
        .build();
  }

  private Behavior<Command> onAwait(Await await) {
    waiting.put(await.id(), await.token());
    return this;
  }

  private Behavior<Command> onForget(Forget forget) {
    waiting.remove(forget.id());
    return this;
  }

  private Behavior<Command> onGranted(Granted granted) {
    Claim claim = granted.grant().claim();
    CompletableFuture<Long> request =
        waiting.remove(
            new LockRequest.Id(claim.session(), granted.grant().lock(), claim.request()));
    if (request != null) {
      // The caller's callbacks must not hold up this actor.
      getContext().getExecutionContext().execute(() -> request.complete(claim.token()));
    }
    return this;
  }

  private Behavior<Command> onReplicaOpened() {
    timers.startTimerWithFixedDelay(Signal.TICK, Duration.ofMillis(SessionExpiry.INTERVAL_MILLIS));
    return this;
  }

  private Behavior<Command> onTick() {
    if (group.isLeader()) {
      expiry
          .overdue(SessionClock.now().monotonicMillis())
          .forEach(command -> group.propose(command.toBytes()));
    }
    return this;
  }
}
