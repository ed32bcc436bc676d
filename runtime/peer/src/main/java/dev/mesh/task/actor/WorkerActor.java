package dev.mesh.task.actor;

import dev.mesh.clock.MeshClock;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.worker.Worker;
import dev.mesh.task.service.Executions;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The actor around this peer's {@link Worker}: sends the standing bid to the leader of every
 * ledger, starts the handlers of the tasks that it wins, and reports their results.
 */
final class WorkerActor extends BatchingActor {
  /** The maximum size of all payloads and results that the worker holds. */
  private static final long MAX_HELD_BYTES = 64L << 20;

  /** Updates the standing bid, see {@link Worker#offer} and {@link Worker#updateCpu}. */
  record Offer(
      Set<String> kinds, Set<String> capabilities, boolean open, double resources, int cpuPercent)
      implements TaskMessage {}

  /** Updates the shards that the standing bid names. */
  record Hosts(Set<Integer> shards) implements TaskMessage {}

  /** Takes no new tasks, and completes {@code done} at {@link Worker#hasFinished}. */
  record Finish(CompletableFuture<Void> done) implements TaskMessage {}

  /** See {@link Worker#giveBackIfStopping}. */
  record GiveBackIfStopping(AwardId run) implements TaskMessage {}

  enum Command implements TaskMessage {
    /** Gives all open tasks back to the ledgers, because this peer stops. */
    GIVE_BACK,
    /** Causes a flush, which takes the events of the {@link WorkerReporter}. */
    WAKE
  }

  /**
   * The parts that a worker consists of.
   *
   * @param onLoad takes the worker's load after each turn
   */
  record Parts(
      WorkerId id, int slots, Executions executions, Consumer<TaskActors.WorkerLoad> onLoad) {}

  private final TaskRouter router;
  private final Parts parts;
  private final Executions executions;
  private final Worker worker;
  private final WorkerReporter runs;
  private final Leaders leaders;
  private Optional<Finish> finish = Optional.empty();

  WorkerActor(
      ActorContext<TaskMessage> context,
      TaskActors.Environment peer,
      TaskRouter router,
      Parts parts) {
    super(context);
    this.router = router;
    this.parts = parts;
    this.executions = parts.executions();
    this.worker = new Worker(parts.id(), parts.slots(), MAX_HELD_BYTES, peer.ledgers());
    this.runs =
        new WorkerReporter(
            worker, MeshClock.get(context.getSystem()), () -> self.tell(Command.WAKE));
    this.leaders =
        new Leaders(
            peer,
            peer.ledgers(),
            ledger -> worker.leaderChanged(ledger, MeshClock.monotonicMillis()));
    leaders.seek();
  }

  @Override
  protected void handle(TaskMessage message) {
    if (message instanceof TaskMessage.Received it) {
      receive(it);
    } else if (message instanceof Offer it) {
      worker.updateOwnSlots(executions.ownSlotsToBid());
      worker.updateCpu(it.cpuPercent());
      worker.offer(it.kinds(), it.capabilities(), it.open(), it.resources());
    } else if (message instanceof Hosts it) {
      worker.updateShards(it.shards());
    } else if (message instanceof Finish it) {
      runs.drain();
      worker.finish(executions::withdraw);
      executions.handOver();
      finish = Optional.of(it);
    } else if (message == Command.GIVE_BACK) {
      runs.drain();
      worker.giveBack().forEach(executions::stop);
    } else if (message instanceof GiveBackIfStopping it) {
      runs.drain();
      worker.giveBackIfStopping(it.run()).forEach(executions::stop);
    } else if (message == TaskMessage.Tidy.NOW) {
      worker.tick(MeshClock.monotonicMillis());
    }
  }

  private void receive(TaskMessage.Received message) {
    if (!(message.frame() instanceof TaskFrame.Work work)) {
      leaders.receive(message);
    } else if (leaders.update(message.ledger(), message.sender(), work.term())) {
      long now = MeshClock.monotonicMillis();
      worker
          .receive(message.ledger(), work.orders(), executions::withdraw, now)
          .forEach(executions::stop);
      worker.takeStored().forEach(executions::stored);
    }
  }

  @Override
  protected void flush() {
    runs.drain();
    worker.takeAwards().forEach(award -> executions.start(award, runs));
    long now = MeshClock.monotonicMillis();
    for (int ledger = 0; ledger < leaders.count(); ledger++) {
      report(ledger, now);
    }
    parts
        .onLoad()
        .accept(new TaskActors.WorkerLoad(worker.running(), worker.waiting(), worker.moved()));
    if (worker.hasFinished()) {
      finish.ifPresent(it -> it.done().complete(null));
    }
  }

  private void report(int ledger, long now) {
    Optional<PeerId> leader = leaders.of(ledger);
    if (leader.isPresent()) {
      worker
          .report(ledger, now)
          .ifPresent(report -> router.send(leader.get(), ledger, new TaskFrame.Report(report)));
    }
  }

  @Override
  protected void tick() {
    worker.updateSlots(executions.tick(MeshClock.monotonicMillis()).toBid());
    worker.updateOwnSlots(executions.ownSlotsToBid());
    runs.drain();
    worker.tick(MeshClock.monotonicMillis());
    leaders.seek();
  }

  @Override
  protected boolean isIdle() {
    return worker.isIdle() && executions.isIdle() && leaders.areAllKnown();
  }
}
