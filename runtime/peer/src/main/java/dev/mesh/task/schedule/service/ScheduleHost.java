package dev.mesh.task.schedule.service;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.Backoff;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The sharded entity that keeps one {@link ScheduleShard} running, and tells callers where it is. A
 * shard with nothing stored starts only at its first call, so a mesh without schedules recovers
 * nothing.
 *
 * <p>Only {@link Locate} goes through Cluster Sharding, which can hold a message back for a long
 * time. A change that arrived so late could undo a later one.
 *
 * <pre>
 * the shard is   and then                              it becomes
 * dormant        a caller or stored data needs it      recovering
 * recovering     it has recovered                      ready
 * any            it stops: fenced, or without journal  resting
 * resting        the back-off ends                     dormant
 * </pre>
 */
public final class ScheduleHost extends AbstractBehavior<ScheduleHost.Command> {
  /** How often an instance looks whether another instance has written to the journal. */
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(20);

  /** The first pause lets the other of two overlapping instances stop. */
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(2), Duration.ofSeconds(10));

  /** The most callers that wait for the shard. Beyond that, the oldest must ask again. */
  private static final int MAX_WAITING = 100;

  /** The messages of the host. */
  public sealed interface Command {}

  /** Asks for the shard's actor. The answer comes once the shard is ready. */
  record Locate(ActorRef<Located> replyTo) implements Command, WireMessage {}

  record Located(ActorRef<ScheduleShard.Command> shard) implements WireMessage {}

  private record Checked(boolean hasData, Throwable failure) implements Command {}

  private enum Signal implements Command {
    CHECK,
    READY
  }

  private enum State {
    DORMANT,
    RECOVERING,
    READY,
    RESTING
  }

  private final TimerScheduler<Command> timers;
  private final Environment peer;
  private final int number;
  private final Deque<Locate> waiting = new ArrayDeque<>();
  private State state = State.DORMANT;
  private ActorRef<ScheduleShard.Command> shard; // null unless recovering or ready
  private boolean mayHaveOldSchedules = true;
  private int failures;

  public static Behavior<Command> create(int number, Environment peer) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new ScheduleHost(context, timers, number, peer)));
  }

  private ScheduleHost(
      ActorContext<Command> context, TimerScheduler<Command> timers, int number, Environment peer) {
    super(context);
    this.timers = timers;
    this.number = number;
    this.peer = peer;
    context.getSelf().tell(Signal.CHECK);
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Locate.class, this::onLocate)
        .onMessageEquals(Signal.CHECK, this::onCheck)
        .onMessage(Checked.class, this::onChecked)
        .onMessageEquals(Signal.READY, this::onReady)
        .onSignal(Terminated.class, stopped -> rest())
        .build();
  }

  private Behavior<Command> onLocate(Locate locate) {
    if (state == State.READY) {
      locate.replyTo().tell(new Located(shard));
      return this;
    }
    if (waiting.size() >= MAX_WAITING) {
      waiting.remove();
    }
    waiting.add(locate);
    return state == State.DORMANT ? recover() : this;
  }

  private Behavior<Command> onCheck() {
    if (state == State.DORMANT || state == State.RESTING) {
      state = State.DORMANT;
      getContext()
          .pipeToSelf(hasData(), (has, failure) -> new Checked(failure == null && has, failure));
    }
    return this;
  }

  private CompletionStage<Boolean> hasData() {
    boolean looksForOld = mayHaveOldSchedules;
    return peer.journal()
        .highestSeqNr(ScheduleShard.persistenceIdOf(number))
        .thenCompose(highest ->
            highest == 0 && looksForOld
                ? new OldSchedules(peer, number).read().thenApply(found -> !found.isEmpty())
                : CompletableFuture.completedStage(highest > 0));
  }

  private Behavior<Command> onChecked(Checked checked) {
    if (state != State.DORMANT) {
      return this;
    } else if (checked.failure() != null) {
      getContext()
          .getLog()
          .debug("Schedule shard {} waits: {}", number, Failures.describe(checked.failure()));
      return rest();
    } else if (checked.hasData() || !waiting.isEmpty()) {
      return recover();
    }
    mayHaveOldSchedules = false;
    timers.startSingleTimer(Signal.CHECK, CHECK_INTERVAL);
    return this;
  }

  private Behavior<Command> recover() {
    ActorRef<Command> self = getContext().getSelf();
    timers.cancelAll();
    state = State.RECOVERING;
    shard =
        getContext()
            .spawn(ScheduleShard.create(number, peer, () -> self.tell(Signal.READY)), "schedules");
    getContext().watch(shard);
    return this;
  }

  private Behavior<Command> onReady() {
    if (state == State.RECOVERING) {
      state = State.READY;
      failures = 0;
      waiting.forEach(locate -> locate.replyTo().tell(new Located(shard)));
      waiting.clear();
    }
    return this;
  }

  private Behavior<Command> rest() {
    state = State.RESTING;
    shard = null;
    failures++;
    timers.startSingleTimer(Signal.CHECK, BACKOFF.after(failures));
    return this;
  }
}
