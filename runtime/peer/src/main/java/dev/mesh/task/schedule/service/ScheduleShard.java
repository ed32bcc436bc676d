package dev.mesh.task.schedule.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.persistence.replicated.InternalJournal;
import dev.mesh.task.schedule.rules.DueTimes;
import dev.mesh.task.schedule.rules.Entry;
import dev.mesh.task.schedule.rules.Event;
import dev.mesh.task.schedule.rules.ScheduleTable;
import dev.mesh.task.schedule.rules.SteadyClock;
import dev.mesh.task.schedule.rules.Submissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.persistence.typed.EventAdapter;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.SnapshotAdapter;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;

/**
 * The event-sourced actor that keeps one {@link ScheduleTable} in the replicated journal, and runs
 * its schedules. It stops at any failure, and its {@link ScheduleHost} starts a new one.
 *
 * <p>Two instances may overlap. The journal fences the writes of the older one. A read is answered
 * only after the journal has confirmed that this instance knows every event. Every other call is
 * written, even if it has no events: such calls take effect in the order of their arrival, and an
 * earlier copy at another instance is fenced. So a late copy cannot undo a later call.
 */
final class ScheduleShard
    extends EventSourcedBehavior<ScheduleShard.Command, List<Event>, ScheduleTable> {
  private static final int EVENTS_PER_SNAPSHOT = 1000;
  private static final int MAX_STEPS_PER_TICK = 200;

  /** The most bytes that one step of a schedule adds to a write. */
  private static final int STEP_BYTES = 1100;

  private static final long RETRY_SLEEP_MILLIS = 500;

  /** The messages of the shard. */
  sealed interface Command permits Call, Signal, Adopt, Confirmed, Unconfirmed, TakeOverFailed {}

  private enum Signal implements Command {
    TICK,
    CHECK,
    TOOK_OVER
  }

  /** Adopts the old schedules from the one with the index {@code first} on. */
  private record Adopt(OldSchedules.Found found, int first) implements Command {}

  private record TakeOverFailed(Throwable cause) implements Command {}

  private record Confirmed(long highestSeqNr, Optional<Call> call) implements Command {}

  private record Unconfirmed(Optional<Call> call) implements Command {}

  private final ActorContext<Command> context;
  private final ActorRef<Command> self;
  private final TimerScheduler<Command> timers;
  private final Environment peer;
  private final OldSchedules old;
  private final Runnable onReady;
  private final int stepsPerTick;
  private final Submissions submissions = new Submissions();

  /** The outcomes of attempts. They are no messages, because a full stash would drop them. */
  private final Queue<Submissions.Result> results = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean isTickQueued = new AtomicBoolean();

  /**
   * @param onReady is called once the shard takes calls
   */
  static Behavior<Command> create(int number, Environment peer, Runnable onReady) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new ScheduleShard(context, timers, number, peer, onReady)));
  }

  static String persistenceIdOf(int number) {
    return InternalJournal.ID_PREFIX + "schedules|" + number;
  }

  private ScheduleShard(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      int number,
      Environment peer,
      Runnable onReady) {
    super(PersistenceId.ofUniqueId(persistenceIdOf(number)));
    this.context = context;
    this.self = context.getSelf();
    this.timers = timers;
    this.peer = peer;
    this.old = new OldSchedules(peer, number);
    this.onReady = onReady;
    this.stepsPerTick =
        Math.max(1, Math.min(MAX_STEPS_PER_TICK, peer.maxEventBytes() / (2 * STEP_BYTES)));
  }

  @Override
  public CommandHandler<Command, List<Event>, ScheduleTable> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(Call.class, this::onCall)
        .onCommand(Confirmed.class, this::onConfirmed)
        .onCommand(Unconfirmed.class, it -> Effect().none().thenRun(() -> tryAgain(it.call())))
        .onCommand(Signal.class, this::onSignal)
        .onCommand(Adopt.class, this::onAdopt)
        .onCommand(TakeOverFailed.class, this::onTakeOverFailed)
        .build();
  }

  @Override
  public SignalHandler<ScheduleTable> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(RecoveryCompleted.instance(), this::onRecovered)
        .build();
  }

  private Effect<List<Event>, ScheduleTable> onSignal(ScheduleTable table, Signal signal) {
    return switch (signal) {
      case TICK -> tick(table);
      case CHECK -> Effect().none().thenRun(() -> confirm(Optional.empty()));
      case TOOK_OVER -> Effect().persist(List.<Event>of(new Event.TookOver())).thenRun(this::serve);
    };
  }

  // ---- calls

  private Effect<List<Event>, ScheduleTable> onCall(ScheduleTable table, Call call) {
    return answer(table, call, false);
  }

  private Effect<List<Event>, ScheduleTable> answer(
      ScheduleTable table, Call call, boolean isConfirmed) {
    Answers.Answer answer = Answers.to(call, table, peer.readClock());
    Runnable reply = () -> call.replyTo().tell(answer.reply().get());
    if (!call.isRead()) {
      return Effect().persist(answer.events()).thenRun(reply::run).thenRun(this::queueTick);
    } else if (isConfirmed) {
      return Effect().none().thenRun(reply::run);
    }
    return Effect().none().thenRun(() -> confirm(Optional.of(call)));
  }

  private void confirm(Optional<Call> call) {
    context.pipeToSelf(
        peer.journal().highestSeqNr(persistenceId().id()),
        (highest, failure) ->
            failure == null ? new Confirmed(highest, call) : new Unconfirmed(call));
  }

  private Effect<List<Event>, ScheduleTable> onConfirmed(ScheduleTable table, Confirmed it) {
    if (it.highestSeqNr() > lastSequenceNumber(context)) {
      return Effect().stop().thenRun(() -> tryAgain(it.call()));
    }
    return it.call().map(call -> answer(table, call, true)).orElseGet(() -> tick(table));
  }

  private static void tryAgain(Optional<Call> call) {
    call.ifPresent(it -> it.replyTo().tell(new Reply.TryAgain()));
  }

  // ---- runs

  private void serve() {
    timers.startTimerWithFixedDelay(Signal.CHECK, ScheduleHost.CHECK_INTERVAL);
    queueTick();
    onReady.run();
  }

  /** Thread-safe. */
  private void queueTick() {
    if (isTickQueued.compareAndSet(false, true)) {
      self.tell(Signal.TICK);
    }
  }

  /** Stores the outcomes of attempts and the runs that are due. Then makes the next attempts. */
  private Effect<List<Event>, ScheduleTable> tick(ScheduleTable table) {
    isTickQueued.set(false);
    if (peer.readOnly().get().isPresent() || SealGate.get(context.getSystem()).isSealed()) {
      return Effect().none().thenRun(() -> sleep(RETRY_SLEEP_MILLIS));
    }
    List<Event> events = new ArrayList<>();
    while (events.size() < stepsPerTick && !results.isEmpty()) {
      submissions.end(table, results.remove(), MeshClock.monotonicMillis()).ifPresent(events::add);
    }
    events.addAll(DueTimes.advance(table, peer.readClock(), stepsPerTick));
    return events.isEmpty()
        ? Effect().none().thenRun(() -> idle(table))
        : Effect().persist(events).thenRun(() -> submit(table)).thenRun(this::queueTick);
  }

  private void submit(ScheduleTable table) {
    for (Submissions.Attempt attempt : submissions.start(table, MeshClock.monotonicMillis())) {
      Instant now = peer.meshTime().instant();
      Submitter.submit(peer.tasks(), attempt, now)
          .thenAccept(results::add)
          .thenRun(this::queueTick);
    }
  }

  private void idle(ScheduleTable table) {
    submit(table);
    long longest =
        submissions.hasFailures() ? RETRY_SLEEP_MILLIS : SteadyClock.READ_INTERVAL_MILLIS;
    sleep(Math.min(longest, table.nextDue() - peer.readClock().now()));
  }

  private void sleep(long millis) {
    timers.startSingleTimer(Signal.TICK, Duration.ofMillis(Math.max(1, millis)));
  }

  // ---- taking over the schedules of data format 4: adopt all, delete the old form, then serve

  private void onRecovered(ScheduleTable table) {
    if (table.hasTakenOver()) {
      serve();
    } else {
      continueTakeOver(old.read(), found -> new Adopt(found, 0));
    }
  }

  private <T> void continueTakeOver(CompletionStage<T> step, Function<T, Command> next) {
    context.pipeToSelf(
        step, (done, failure) -> failure == null ? next.apply(done) : new TakeOverFailed(failure));
  }

  private Effect<List<Event>, ScheduleTable> onAdopt(ScheduleTable table, Adopt adopt) {
    OldSchedules.Found found = adopt.found();
    if (found.isEmpty()) {
      return Effect().none().thenRun(this::serve);
    }
    List<Event> events = new ArrayList<>();
    int next = adopt.first();
    for (int bytes = 0; next < found.schedules().size(); next++) {
      Entry entry = found.schedules().get(next).entry();
      if (table.find(entry.name()).isEmpty()) {
        bytes += entry.size();
        if (bytes > peer.maxEventBytes() && !events.isEmpty()) {
          break;
        }
        events.add(found.schedules().get(next));
      }
    }
    if (events.isEmpty()) {
      continueTakeOver(old.delete(found), deleted -> Signal.TOOK_OVER);
      return Effect().none();
    }
    Adopt rest = new Adopt(found, next);
    return Effect().persist(events).thenRun(() -> self.tell(rest));
  }

  private Effect<List<Event>, ScheduleTable> onTakeOverFailed(TakeOverFailed failed) {
    context
        .getLog()
        .warn(
            "Cannot look for schedules of an earlier release, and will try again: {}",
            Failures.describe(failed.cause()));
    return Effect().stop();
  }

  // ---- the journal

  @Override
  public ScheduleTable emptyState() {
    return new ScheduleTable();
  }

  @Override
  public EventHandler<ScheduleTable, List<Event>> eventHandler() {
    return (table, events) -> {
      events.forEach(table::apply);
      return table;
    };
  }

  @Override
  public String journalPluginId() {
    return InternalJournal.JOURNAL_PLUGIN;
  }

  @Override
  public String snapshotPluginId() {
    return InternalJournal.SNAPSHOT_PLUGIN;
  }

  @Override
  public RetentionCriteria retentionCriteria() {
    return RetentionCriteria.snapshotEvery(EVENTS_PER_SNAPSHOT, 1).withDeleteEventsOnSnapshot();
  }

  @Override
  public EventAdapter<List<Event>, ?> eventAdapter() {
    return new JournalForms.Events();
  }

  @Override
  public SnapshotAdapter<ScheduleTable> snapshotAdapter() {
    return new JournalForms.Snapshots();
  }
}
