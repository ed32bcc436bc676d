package dev.mesh.task.service;

import dev.mesh.groups.calls.LeaderService;
import dev.mesh.groups.link.EventLoop;
import dev.mesh.lock.Locks;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.KnownLeader;
import dev.mesh.protocols.tasks.LedgerCalls;
import dev.mesh.protocols.tasks.Worker;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.desk.DeskSettings;
import dev.mesh.protocols.tasks.desk.WorkerLiveness;
import dev.mesh.task.service.TaskFrame.Answers;
import dev.mesh.task.service.TaskFrame.Calls;
import dev.mesh.task.service.TaskFrame.Leading;
import dev.mesh.task.service.TaskFrame.NotLeading;
import dev.mesh.task.service.TaskFrame.Report;
import dev.mesh.task.service.TaskFrame.Work;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this peer's three state machines for tasks: the {@link Worker}, the {@link Desk}, and a
 * machine that tracks the calls of local applications. The desk schedules all tasks, and exists
 * only while this peer's replica leads the ledger. The node runs on the event loop of the groups.
 * Every event schedules a turn if none is pending. A turn processes all events since the previous
 * turn, so that many tasks share messages and log entries.
 *
 * <p>Methods that other threads may call are marked with "any thread".
 */
public final class TaskNode {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final Logger LOG = LoggerFactory.getLogger(TaskNode.class);

  /** The maximum number of messages that are kept until the desk exists. */
  private static final int MAX_EARLY = 1_000;

  /**
   * The services of the peer that the node uses. All of them are thread-safe.
   *
   * @param send sends a message to another peer, on the event loop
   * @param members returns the peers with a replica of the ledger
   * @param present returns the live, failed and stopped workers
   * @param reputation returns the reputation of a peer, 0 to 1
   * @param recordRuns records the results of handlers at a peer
   * @param ring returns the ring for tasks that are placed by hash
   * @param callbacks runs the callbacks of callers, which may take long
   */
  public record Environment(
      PeerId self,
      BiConsumer<PeerId, Bytes> send,
      Supplier<List<PeerId>> members,
      Supplier<WorkerLiveness> present,
      ToDoubleFunction<PeerId> reputation,
      BiConsumer<PeerId, Desk.RunCounts> recordRuns,
      Supplier<HashPlacement> ring,
      Executor callbacks) {}

  private final Environment peer;
  private final DeskSettings deskSettings;
  private final EventLoop loop;
  private final InstantSource clock;
  private final Worker worker;
  private final Executions executions;
  private final KnownLeader leader = new KnownLeader();
  private final LedgerCalls calls = new LedgerCalls();
  private final PendingCalls pendingCalls;
  private final Executions.Listener runs;

  /** The host of the desk; empty if this peer has no replica of the ledger. */
  private Optional<DeskHost> host = Optional.empty();

  /** Messages that arrived after this peer became the leader, but before its desk existed. */
  private final List<Runnable> early = new ArrayList<>();

  private boolean ticking;

  /** Whether this peer has sent itself a message in this turn, so that the turn must continue. */
  private boolean sentToSelf;

  private final Queue<Runnable> inbox = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean awake = new AtomicBoolean();

  public TaskNode(
      Environment peer,
      DeskSettings deskSettings,
      Worker worker,
      Executions executions,
      EventLoop loop,
      InstantSource clock) {
    this.peer = peer;
    this.deskSettings = deskSettings;
    this.worker = worker;
    this.executions = executions;
    this.loop = loop;
    this.clock = clock;
    this.runs = new WorkerReporter(this, worker);
    this.pendingCalls = new PendingCalls(peer.callbacks());
  }

  long now() {
    return clock.millis();
  }

  // ---- turns

  /** Runs {@code task} on the event loop, in the next turn. Any thread. */
  void run(Runnable task) {
    inbox.add(task);
    wake();
  }

  /** Runs {@code task} in the next turn or tick, without scheduling a turn. Any thread. */
  void runLater(Runnable task) {
    inbox.add(task);
  }

  /** Schedules a turn unless one is pending. Any thread. */
  void wake() {
    if (!awake.get() && awake.compareAndSet(false, true)) {
      try {
        loop.execute(this::turn);
      } catch (RejectedExecutionException e) {
        LOG.debug("The actor system has ended, which ends all calls", e);
      }
    }
  }

  private void turn() {
    awake.set(false);
    processInbox();
    do {
      sentToSelf = false;
      worker.takeAwards().forEach(award -> executions.start(award, runs));
      processEarly();
      leader.get().filter(it -> !isOpening()).ifPresent(this::sendNews);
      host.ifPresent(this::runDesk);
    } while (sentToSelf);
    pendingCalls.complete();
    startTicking();
  }

  private void processInbox() {
    for (Runnable next; (next = inbox.poll()) != null; ) {
      next.run();
    }
  }

  /** Returns whether this peer has become the leader, but has no desk yet. */
  private boolean isOpening() {
    return leader.is(peer.self()) && desk().isEmpty();
  }

  private void processEarly() {
    if (!early.isEmpty() && !isOpening()) {
      List<Runnable> messages = List.copyOf(early);
      early.clear();
      messages.forEach(Runnable::run);
    }
  }

  private void sendNews(PeerId to) {
    List<Call> next = pendingCalls.beginAttempts(calls.take(now()));
    if (!next.isEmpty()) {
      sendParts(to, new Calls(next));
    }
    worker.report(now()).ifPresent(report -> sendParts(to, new Report(report)));
  }

  private void runDesk(DeskHost desk) {
    desk.propose();
    Optional<Desk.Output> turn = desk.desk().map(Desk::takeOutput);
    if (turn.isPresent()) {
      turn.get().orders().forEach((to, orders) -> sendParts(to, new Work(desk.term(), orders)));
      turn.get().answers().forEach((to, answers) -> sendParts(to, new Answers(answers)));
      turn.get().lookups().forEach(lookup -> lookUp(desk, lookup));
    }
  }

  private void lookUp(DeskHost desk, Desk.Lookup lookup) {
    desk.answer(lookup).thenAccept(answer -> run(() -> found(desk, lookup, answer)));
  }

  private void found(DeskHost desk, Desk.Lookup lookup, Answer answer) {
    boolean reopened =
        lookup instanceof Desk.Lookup.Find find
            && find.call() instanceof Call.Retry retry
            && answer instanceof Answer.Found task
            && desk.reopen(find.caller(), retry, task.task());
    if (!reopened) {
      send(lookup.caller(), new Answers(List.of(answer)));
    }
  }

  // ---- time

  private void startTicking() {
    if (!ticking && !isIdle()) {
      ticking = true;
      loop.schedule(this::tick, TICK_NANOS);
    }
  }

  private boolean isIdle() {
    return worker.isIdle() && calls.isIdle() && desk().map(Desk::isIdle).orElse(true);
  }

  private void tick() {
    ticking = false;
    processInbox(); // picks up handler starts for the next report; they do not wake the loop
    WorkerLiveness present = peer.present().get();
    worker.tick(now());
    calls.tick(now());
    host.ifPresent(it -> it.tick(present));
    desk().ifPresent(it -> it.takeRuns().forEach(peer.recordRuns()));
    if (leader.seek(peer.self(), peer.members().get(), present.live().keySet())) {
      introduce();
    }
    turn();
  }

  // ---- messages

  private void send(PeerId to, TaskFrame frame) {
    if (to.equals(peer.self())) {
      sentToSelf = true;
      receive(to, frame);
    } else {
      peer.send().accept(to, frame.toBytes());
    }
  }

  private void sendParts(PeerId to, TaskFrame frame) {
    frame.parts().forEach(part -> send(to, part));
  }

  /** Processes a message from another peer. Called on the event loop. */
  public void receive(PeerId from, Bytes message) {
    receive(from, TaskFrame.fromBytes(message));
    wake();
  }

  private void receive(PeerId from, TaskFrame frame) {
    if (frame instanceof Answers it) {
      it.answers().forEach(this::answered);
    } else if (frame instanceof Work it) {
      receive(from, it);
    } else if (frame instanceof Leading it) {
      updateLeader(from, it.term());
    } else if (frame instanceof NotLeading it) {
      leader.deniedBy(from, it.leader());
    } else if (desk().isPresent()) {
      receive(from, frame, desk().get());
    } else if (!leader.is(peer.self())) {
      send(from, new NotLeading(leader.get()));
    } else if (early.size() < MAX_EARLY) {
      early.add(() -> receive(from, frame));
    }
  }

  private void receive(PeerId from, Work work) {
    if (!leader.isOutdated(work.term())) {
      updateLeader(from, work.term());
      worker.receive(work.orders(), executions::withdraw, now()).forEach(executions::stop);
      work.orders().stored().forEach(executions::stored);
    }
  }

  private void receive(PeerId from, TaskFrame frame, Desk desk) {
    if (frame instanceof Calls it) {
      it.calls().forEach(call -> desk.receive(from, call, now()));
    } else if (frame instanceof Report it) {
      desk.receive(it.report(), peer.reputation().applyAsDouble(from), now());
    }
  }

  private void answered(Answer answer) {
    if (calls.answered(answer, now())) {
      pendingCalls.answer(answer);
    } else if (answer instanceof Answer.Refused refused) {
      pendingCalls.refusedForNow(refused);
    }
  }

  // ---- the leader

  /** Returns the desk; empty while another replica leads. */
  private Optional<Desk> desk() {
    return host.flatMap(DeskHost::desk);
  }

  /**
   * Creates the host of the desk, which works beside this peer's replica of the ledger while the
   * replica leads. Any thread.
   */
  public LeaderService createDeskHost(TaskMachine machine, Locks sessions) {
    DeskHost service = new DeskHost(this, machine, deskSettings, peer.ring(), sessions);
    run(() -> host = Optional.of(service));
    return service;
  }

  /**
   * Updates the leader of the ledger, as this peer's own replica reports it. Called on the event
   * loop.
   */
  public void updateLeader(PeerId latest, long term) {
    if (leader.update(latest, term)) {
      introduce();
    }
  }

  /** Sends this peer's open calls and worker state to a new leader. */
  private void introduce() {
    calls.leaderChanged(now());
    worker.leaderChanged(now());
    wake();
  }

  /**
   * Tells all peers that this peer leads the ledger now. Peers without a replica cannot learn the
   * leader from the log.
   */
  void announceLeader(long term) {
    for (PeerId other : peer.present().get().live().keySet()) {
      if (!other.equals(peer.self())) {
        send(other, new Leading(term));
      }
    }
  }

  /**
   * Gives the desk the current hash ring for placing tasks. Call this method when peers have joined
   * or left. Any thread.
   */
  public void updateRing() {
    run(
        () -> {
          HashPlacement ring = peer.ring().get();
          desk().ifPresent(desk -> desk.updateRing(ring));
        });
  }

  // ---- callers

  /** Sends a call to the ledger, and repeats it until it is answered. Any thread. */
  void call(TaskCall call) {
    run(
        () -> {
          if (!call.isDone()) {
            if (calls.add(call.call)) {
              pendingCalls.add(call);
            } else {
              pendingCalls.refuse(call);
            }
          }
        });
  }

  /** Drops a call whose caller has given up. Any thread. */
  void forget(TaskCall call) {
    run(
        () -> {
          if (pendingCalls.remove(call)) {
            calls.giveUp(call.call.number());
          }
        });
  }

  // ---- the worker

  /** Updates the worker's standing bid, see {@link Worker#offer}. Any thread. */
  public void offer(Set<String> kinds, Set<String> capabilities, boolean open, double resources) {
    run(() -> worker.offer(kinds, capabilities, open, resources));
  }

  /**
   * Drops old ended tasks and old performance records. Call this method periodically. Any thread.
   */
  public void forgetOld() {
    run(() -> worker.tick(now()));
    run(() -> desk().ifPresent(desk -> desk.forgetOld(now())));
  }

  /** Gives all open tasks back to the ledger, because this peer stops. Any thread. */
  public void giveBack() {
    run(() -> worker.giveBack().forEach(executions::stop));
  }
}
