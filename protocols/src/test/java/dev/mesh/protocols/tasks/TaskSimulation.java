package dev.mesh.protocols.tasks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.desk.DeskSettings;
import dev.mesh.protocols.tasks.desk.WorkerLiveness;
import dev.mesh.protocols.tasks.ledger.LedgerId;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.state.TaskRow;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A simulated mesh with one to three ledgers, on one thread and in virtual time. Messages are lost,
 * duplicated and delayed, peers crash and restart from their last checkpoints, leaders change, and
 * in some runs the wall clock jumps both ways. A burst of tasks makes the lines longer than their
 * windows. An entry is committed a little after its proposal, unless the leader has changed. The
 * tasks and their invariants are in {@link TaskWorkload}.
 */
final class TaskSimulation {
  private static final long HOUR = 3_600_000;
  private static final long FAULTY_MILLIS = 4_000;

  /** Pages are dropped for their size, and ids outlast all jumps of the clock. */
  private static final DeskSettings SETTINGS =
      new DeskSettings(64 << 20, 1 << 20, 100 * HOUR, 100 * HOUR, 100_000, 50, 1_000, 2_000);

  /**
   * A message from a peer to the leader of a ledger, or back.
   *
   * @param term the term of that leader
   * @param incarnation the incarnation of the receiver; a message for an earlier one is lost
   */
  private record Message(SimulatedLedger ledger, long term, long incarnation, Object what) {}

  private final SeededRandom draws;
  private final EventQueue events = new EventQueue();
  private final Network<Message> network;
  private final List<SimulatedLedger> ledgers;
  private final Map<PeerId, SimulatedPeer> peers = new TreeMap<>();
  private final TaskWorkload tasks;
  private final HashPlacement ring;
  private final boolean clockJumps;
  private long clockError;
  private boolean faults = true;
  private long trace;

  TaskSimulation(long seed) {
    draws = new SeededRandom(seed);
    network = new Network<>(events, draws.fork(), this::receive);
    int count = 1 + Math.floorMod(seed, 3);
    ledgers =
        IntStream.range(0, count)
            .mapToObj(i -> new SimulatedLedger(new LedgerId(i, count)))
            .toList();
    clockJumps = seed % 2 == 0;
    tasks = new TaskWorkload(draws.fork(), ledgers, !clockJumps);
    for (String name : List.of("a", "b", "c")) {
      SimulatedPeer peer = new SimulatedPeer(name, ledgers);
      peers.put(peer.id, peer);
    }
    ring =
        new HashPlacement(
            Ring.of(peers.keySet().stream().collect(Collectors.toMap(peer -> peer, peer -> ""))));
  }

  private Moment now() {
    return new Moment(10 * HOUR + events.now() + clockError, events.now());
  }

  /** Runs with faults for a while, then without. Returns a hash of all events. */
  long run() {
    network.setFaults(draws.below(10), draws.below(10), draws.between(1, 20));
    ledgers.forEach(this::elect);
    peers.values().forEach(peer -> events.after(1, () -> tick(peer)));
    events.after(1, () -> submit(120));
    events.after(200, this::disturb);
    events.run(FAULTY_MILLIS, () -> false);
    faults = false;
    clockError = 0;
    network.setFaults(0, 0, 1);
    restartAll();
    events.run(90_000, this::isDone);
    assertTrue(isDone(), () -> "tasks have not ended: " + tasks.describeUnended());
    ledgers.forEach(this::checkReplicas);
    return trace;
  }

  private boolean isDone() {
    return events.now() > FAULTY_MILLIS
        && ledgers.stream()
            .allMatch(it -> it.open.isEmpty() && it.state().mail().addressees().isEmpty())
        && tasks.haveAllEnded();
  }

  /** Checks that all replicas have the same rows, wherever their checkpoints were. */
  private void checkReplicas(SimulatedLedger ledger) {
    ledger.leader.of(ledger).checkpoint();
    for (SimulatedPeer peer : peers.values()) {
      SimulatedReplica replica = peer.of(ledger);
      replica.applyAll();
      replica.checkpoint();
      assertEquals(ledger.leader.of(ledger).disk.rows, replica.disk.rows, "replicas differ");
      assertEquals(0, replica.disk.size(Table.LINES) + replica.disk.size(Table.TICKETS));
    }
  }

  // ---- peers

  private void submit(int count) {
    if (faults) {
      SimulatedPeer peer = draws.pick(up());
      IntStream.range(0, count).forEach(i -> call(peer, tasks.next(now().wall() - clockError)));
      flush(peer);
      events.after(draws.between(1, 60), () -> submit(draws.below(5)));
    }
  }

  private List<SimulatedPeer> up() {
    return peers.values().stream().filter(peer -> peer.up).toList();
  }

  private void call(SimulatedPeer peer, Call call) {
    peer.of(tasks.ledgerOf(call)).calls.add(call);
  }

  private void tick(SimulatedPeer peer) {
    if (peer.up) {
      peer.worker.tick(events.now());
      tasks.missingSignals().forEach(call -> call(peer, call));
      ledgers.forEach(ledger -> tick(peer, ledger));
      flush(peer);
    }
    events.after(100, () -> tick(peer));
  }

  private void tick(SimulatedPeer peer, SimulatedLedger ledger) {
    SimulatedReplica replica = peer.of(ledger);
    replica.calls.tick(events.now());
    if (draws.chance(30)) {
      replica.calls.add(tasks.claim(events.now()));
    }
    replica.applyAll();
    if (draws.chance(20)) {
      replica.checkpoint();
    }
    Desk desk = replica.desk;
    if (desk != null) {
      Map<PeerId, Long> live =
          up().stream().collect(Collectors.toMap(it -> it.id, it -> it.incarnation));
      desk.tick(new WorkerLiveness(live, Map.of(), Map.of()), now())
          .ifPresent(sessions -> desk.sessionsEnded(tasks.endedSessions(sessions, events.now())));
      desk.forgetOld(now());
    }
  }

  /** Sends the messages of a peer, and starts tasks. */
  private void flush(SimulatedPeer peer) {
    if (!peer.up) {
      return;
    }
    peer.queue.addAll(peer.worker.takeAwards());
    while (peer.runs.size() < SimulatedPeer.SLOTS && !peer.queue.isEmpty()) {
      start(peer, peer.queue.remove());
    }
    for (SimulatedLedger ledger : ledgers) {
      peer.of(ledger)
          .calls
          .take(events.now())
          .forEach(call -> send(peer, ledger.leader.id, ledger, call));
      peer.worker
          .report(ledger.id.number(), events.now())
          .ifPresent(report -> send(peer, ledger.leader.id, ledger, report));
      if (peer.of(ledger).desk != null) {
        flushDesk(peer, ledger);
      }
    }
  }

  private void send(SimulatedPeer from, PeerId to, SimulatedLedger ledger, Object what) {
    network.send(from.id, to, new Message(ledger, ledger.term, peers.get(to).incarnation, what));
  }

  private void start(SimulatedPeer peer, AwardedTask award) {
    trace = trace * 31 + award.id().hashCode() + events.now();
    AwardId id = new AwardId(award.id(), award.token());
    peer.worker.started(id, now().wall(), events.now());
    tasks.started(id, events.now());
    SimulatedRun run = new SimulatedRun(award, draws, new RunHost(peer, id));
    peer.runs.put(id, run);
    run.advance();
  }

  /** Continues after some time, unless the peer has crashed by then. */
  private void later(SimulatedPeer peer, long millis, Runnable next) {
    long incarnation = peer.incarnation;
    events.after(
        millis,
        () -> {
          if (peer.up && peer.incarnation == incarnation) {
            next.run();
            flush(peer);
          }
        });
  }

  private final class RunHost implements SimulatedRun.Host {
    private final SimulatedPeer peer;
    private final AwardId run;
    private final long startedAt = events.now();

    RunHost(SimulatedPeer peer, AwardId run) {
      this.peer = peer;
      this.run = run;
    }

    @Override
    public Map<String, TaskRow> openTasks() {
      return tasks.ledgerOf(run.id()).open;
    }

    @Override
    public void later(long millis, Runnable next) {
      TaskSimulation.this.later(peer, millis, next);
    }

    @Override
    public void stepped(List<StepCommand> commands) {
      peer.worker.stepped(run, commands, events.now());
    }

    @Override
    public void ended(Outcome outcome, Bytes output, List<StepCommand> commands) {
      peer.runs.remove(run);
      long nanos = (events.now() - startedAt) * 1_000_000;
      peer.worker.ended(
          new WorkerReport.Result(run.id(), run.token(), 0, outcome, output, commands),
          nanos,
          events.now());
    }
  }

  private void receive(PeerId from, PeerId to, Message message) {
    SimulatedPeer peer = peers.get(to);
    // The streams between peers keep some messages while a peer is down.
    boolean isLate = message.incarnation() != peer.incarnation;
    if (!peer.up || (isLate && !(message.what() instanceof Orders))) {
      return;
    }
    Desk desk = peer.of(message.ledger()).desk;
    if (message.what() instanceof Orders orders) {
      receive(from, peer, message, orders);
    } else if (message.what() instanceof Answer answer) {
      receive(peer, message.ledger(), answer);
    } else if (desk != null && message.term() == message.ledger().term) {
      if (message.what() instanceof WorkerReport report) {
        desk.receive(report, 0.5, now());
      } else {
        desk.receive(from, (Call) message.what(), now());
      }
    }
    flush(peer);
  }

  private void receive(SimulatedPeer peer, SimulatedLedger ledger, Answer received) {
    Answer answer = peer.of(ledger).calls.forCaller(received);
    if (answer instanceof Answer.Delivered delivered) {
      Desk sender = peer.of(ledgers.get((int) answer.call())).desk;
      if (sender != null) {
        sender.delivered(ledger.id.number(), delivered);
      }
      return;
    }
    boolean isFinal = peer.of(ledger).calls.answered(received, events.now());
    if (isFinal && answer instanceof Answer.Claimed claimed) {
      for (AwardedTask award : claimed.tasks()) {
        AwardId run = new AwardId(award.id(), award.token());
        tasks.started(run, events.now());
        later(
            peer, draws.chance(10) ? 2_000 : draws.below(100), () -> call(peer, tasks.finish(run)));
      }
    } else {
      tasks.answered(answer, isFinal).ifPresent(call -> call(peer, call));
    }
  }

  private void receive(PeerId from, SimulatedPeer peer, Message message, Orders orders) {
    KnownLeader leader = peer.of(message.ledger()).knownLeader;
    if (!leader.isOutdated(message.term())) {
      leader.update(from, message.term());
      peer.worker
          .receive(message.ledger().id.number(), orders, peer::withdraw, events.now())
          .forEach(run -> peer.run(run).ifPresent(SimulatedRun::stop));
      orders.stored().forEach(it -> peer.run(it.run()).ifPresent(run -> run.stored(it.name())));
    }
  }

  // ---- the leaders

  private void elect(SimulatedLedger ledger) {
    if (ledger.leader != null) {
      ledger.leader.of(ledger).desk.close();
      ledger.leader.of(ledger).desk = null;
    }
    ledger.leader = draws.pick(up());
    ledger.term++;
    SimulatedReplica replica = ledger.leader.of(ledger);
    replica.applyAll();
    replica.desk = new Desk(replica.state, ledger.id, SETTINGS, ring, draws.fork(), now());
    for (SimulatedPeer peer : up()) {
      peer.of(ledger).knownLeader.update(ledger.leader.id, ledger.term);
      peer.of(ledger).calls.leaderChanged(events.now());
      peer.worker.leaderChanged(ledger.id.number(), events.now());
      later(peer, draws.below(5), () -> {});
    }
  }

  private void flushDesk(SimulatedPeer peer, SimulatedLedger ledger) {
    Desk desk = peer.of(ledger).desk;
    if (desk.uncommittedEntries() < 2) {
      desk.takeEntry().ifPresent(entry -> propose(ledger, entry));
    }
    Desk.Output turn = desk.takeOutput();
    turn.answers().forEach((to, all) -> all.forEach(answer -> send(peer, to, ledger, answer)));
    turn.orders().forEach((to, orders) -> send(peer, to, ledger, orders));
    turn.reads().forEach(read -> send(peer, read.caller(), ledger, read.answer().get()));
    // The number of the call says which desk gets the answer.
    turn.mail()
        .forEach(
            (to, letters) ->
                send(
                    peer,
                    ledgers.get(to).leader.id,
                    ledgers.get(to),
                    new Call.Deliver(ledger.id.number(), letters)));
  }

  private void propose(SimulatedLedger ledger, Bytes entry) {
    long proposedIn = ledger.term;
    ledger.committedAt =
        Math.max(ledger.committedAt, events.now() + draws.between(2, 20)); // in order
    events.after(
        ledger.committedAt - events.now(),
        () -> {
          if (ledger.term == proposedIn) {
            SimulatedReplica replica = ledger.leader.of(ledger);
            ledger.add(entry);
            replica.desk.committed(replica.applyNext());
            tasks.committed(ledger);
            flush(ledger.leader);
          }
        });
  }

  // ---- faults

  private void disturb() {
    if (!faults) {
      return;
    }
    int what = draws.below(4);
    if (what == 0) {
      elect(draws.pick(ledgers));
    } else if (what == 1 && up().size() == peers.size()) {
      draws.pick(up()).up = false;
      ledgers.stream().filter(ledger -> !ledger.leader.up).forEach(this::elect);
    } else if (what == 2) {
      restartAll();
    } else if (clockJumps) {
      clockError = draws.pick(List.of(-HOUR, 0L, HOUR));
    }
    events.after(draws.between(50, 500), this::disturb);
  }

  private void restartAll() {
    for (SimulatedPeer peer : peers.values()) {
      if (!peer.up) {
        peer.up = true;
        peer.incarnation++;
        peer.start();
      }
    }
  }
}
