package dev.mesh.cli.bench.load;

import dev.mesh.persistence.store.StoreException;
import java.util.concurrent.CompletableFuture;
import org.HdrHistogram.Histogram;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;

/** A persistent actor that always has one write under way, until its deadline. */
final class BenchWorker extends EventSourcedBehavior<BenchWorker.Command, byte[], Long> {

  sealed interface Command {}

  /**
   * Starts the writing. The actor records the latency of each write in {@code nanos}. {@code ended}
   * completes at the deadline, which is a value of {@link System#nanoTime}.
   */
  record Start(long deadlineNanos, Histogram nanos, CompletableFuture<Void> ended)
      implements Command {}

  private record Acknowledged(long sinceNanos) implements Command {}

  private final ActorRef<Command> self;
  private final byte[] event;
  private final CompletableFuture<ActorRef<Command>> recovered;
  private Start start; // null until the Start command arrives

  private BenchWorker(
      ActorContext<Command> context,
      String id,
      JournalBench.Load load,
      CompletableFuture<ActorRef<Command>> recovered) {
    super(PersistenceId.ofUniqueId(id));
    this.self = context.getSelf();
    this.event = new byte[load.payloadBytes()];
    this.recovered = recovered;
  }

  /**
   * Creates the actor's behavior. After its recovery, the actor completes {@code recovered} with a
   * reference to itself.
   */
  static Behavior<Command> create(
      String id, JournalBench.Load load, CompletableFuture<ActorRef<Command>> recovered) {
    return Behaviors.setup(context -> new BenchWorker(context, id, load, recovered));
  }

  @Override
  public String journalPluginId() {
    return "mesh.persistence.local.journal";
  }

  @Override
  public Long emptyState() {
    return 0L;
  }

  @Override
  public EventHandler<Long, byte[]> eventHandler() {
    return (count, event) -> count + 1;
  }

  @Override
  public CommandHandler<Command, byte[], Long> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(Start.class, this::onStart)
        .onCommand(Acknowledged.class, this::onAcknowledged)
        .build();
  }

  @Override
  public SignalHandler<Long> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(RecoveryCompleted.instance(), count -> recovered.complete(self))
        .onSignal(PostStop.instance(), count -> onStopped())
        .build();
  }

  private Effect<byte[], Long> onStart(Start command) {
    start = command;
    return write();
  }

  private Effect<byte[], Long> onAcknowledged(Acknowledged command) {
    long now = System.nanoTime();
    start.nanos.recordValue(now - command.sinceNanos);
    if (now < start.deadlineNanos) {
      return write();
    }
    start.ended.complete(null);
    return Effect().none();
  }

  private Effect<byte[], Long> write() {
    long now = System.nanoTime();
    return Effect().persist(event).thenRun(count -> self.tell(new Acknowledged(now)));
  }

  private void onStopped() {
    StoreException failure =
        new StoreException("a persistent actor of the benchmark has stopped; the log says why");
    recovered.completeExceptionally(failure);
    if (start != null) {
      start.ended.completeExceptionally(failure);
    }
  }
}
