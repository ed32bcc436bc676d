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
import dev.mesh.protocols.tasks.ledger.EndedTasks;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A simulated mesh with a ledger, on one thread and in virtual time. Messages are lost, duplicated
 * and delayed, peers crash and restart from their last checkpoints, and the leader changes. An
 * entry is committed a little after its proposal, unless the leader has changed. The tasks and
 * their invariants are in {@link TaskWorkload}.
 */
final class TaskSimulation {
  private static final DeskSettings SETTINGS =
      new DeskSettings(1 << 20, 5_000, 1 << 20, 50, 1_000, 2_000);

  /**
   * A message from a peer to the leader, or back.
   *
   * @param term the term of that leader
   * @param incarnation the incarnation of the receiver; a message for an earlier incarnation is
   *     lost
   */
  private record Message(long term, long incarnation, Object what) {}

  private final SeededRandom draws;
  private final EventQueue events = new EventQueue();
  private final Network<Message> network;
  private final Map<PeerId, SimulatedPeer> peers = new TreeMap<>();
  private final TaskWorkload tasks;
  private final HashPlacement ring;
  private final SimulatedLog log = new SimulatedLog();
  private long term;
  private SimulatedPeer leader;
  private long committedAt;
  private boolean faults = true;
  private long trace;

  TaskSimulation(long seed) {
    draws = new SeededRandom(seed);
    network = new Network<>(events, draws.fork(), this::receive);
    tasks = new TaskWorkload(draws.fork());
    for (String name : List.of("a", "b", "c")) {
      SimulatedPeer peer = new SimulatedPeer(name, log);
      peers.put(peer.id, peer);
    }
    ring =
        new HashPlacement(
            Ring.of(peers.keySet().stream().collect(Collectors.toMap(peer -> peer, peer -> ""))));
  }

  /** Runs with faults for a while, then without. Returns a hash of all events. */
  long run() {
    network.setFaults(draws.below(10), draws.below(10), draws.between(1, 20));
    elect();
    peers.values().forEach(peer -> events.after(1, () -> tick(peer)));
    events.after(1, this::submitSome);
    events.after(200, this::disturb);
    events.run(10_000, () -> false);
    faults = false;
    network.setFaults(0, 0, 1);
    peers.values().stream().filter(peer -> !peer.up).forEach(this::restart);
    events.run(60_000, this::isDone);
    assertTrue(isDone(), () -> "tasks have not ended: " + describe(tasks.unended()));
    checkReplicas();
    return trace;
  }

  private boolean isDone() {
    return events.now() > 10_000 && leader.state.openTasks().isEmpty() && tasks.unended().isEmpty();
  }

  private String describe(Set<String> ids) {
    String first =
        leader.state.openTasks().stream()
            .filter(task -> ids.contains(task.id()))
            .limit(5)
            .map(TaskRecord::toString)
            .collect(Collectors.joining("\n"));
    return ids.size() + " at " + events.now() + ": " + first;
  }

  /** Checks that all replicas have the same state. */
  private void checkReplicas() {
    Set<Object> states = new HashSet<>();
    for (SimulatedPeer peer : peers.values()) {
      peer.applyAll();
      states.add(peer.state.checkpoint().counters());
      assertEquals(0, peer.state.openTasks().size());
    }
    assertEquals(1, states.size(), "replicas differ");
  }

  // ---- peers

  private void submitSome() {
    if (faults) {
      SimulatedPeer peer = draws.pick(List.copyOf(peers.values()));
      for (int i = draws.below(6); i > 0 && peer.up; i--) {
        peer.calls.add(tasks.next());
        flush(peer);
      }
      events.after(draws.between(1, 30), this::submitSome);
    }
  }

  private void tick(SimulatedPeer peer) {
    if (peer.up) {
      peer.worker.tick(events.now());
      peer.calls.tick(events.now());
      tasks.missingSignals(leader.state).forEach(peer.calls::add);
      if (draws.chance(30)) {
        peer.calls.add(tasks.claim(events.now()));
      }
      if (peer != leader) {
        peer.applyAll();
      }
      if (draws.chance(5)) {
        peer.disk.write(peer.state.checkpoint(), peer.applied);
      }
      if (peer.desk != null) {
        peer.desk
            .tick(present(), events.now())
            .ifPresent(
                sessions -> peer.desk.sessionsEnded(tasks.endedSessions(sessions, events.now())));
        peer.desk.forgetOld(events.now());
      }
      flush(peer);
    }
    events.after(100, () -> tick(peer));
  }

  private WorkerLiveness present() {
    Map<PeerId, Long> live = new HashMap<>();
    peers.values().stream().filter(peer -> peer.up).forEach(it -> live.put(it.id, it.incarnation));
    return new WorkerLiveness(live, Map.of(), Map.of());
  }

  /** Sends the messages of a peer, and starts tasks. */
  private void flush(SimulatedPeer peer) {
    long now = events.now();
    peer.queue.addAll(peer.worker.takeAwards());
    while (peer.runs.size() < SimulatedPeer.SLOTS && !peer.queue.isEmpty()) {
      start(peer, peer.queue.remove());
    }
    peer.calls.take(now).forEach(call -> toLeader(peer, call));
    peer.worker.report(now).ifPresent(report -> toLeader(peer, report));
    if (peer.desk != null) {
      flushDesk(peer);
    }
  }

  private void toLeader(SimulatedPeer from, Object what) {
    network.send(from.id, leader.id, new Message(term, leader.incarnation, what));
  }

  private void start(SimulatedPeer peer, AwardedTask award) {
    trace = trace * 31 + award.id().hashCode() + events.now();
    AwardId id = new AwardId(award.id(), award.token());
    peer.worker.started(id, events.now());
    tasks.started(id, leader.state);
    SimulatedRun run = new SimulatedRun(award, draws, new RunHost(peer, id));
    peer.runs.put(id, run);
    run.advance();
  }

  private final class RunHost implements SimulatedRun.Host {
    private final SimulatedPeer peer;
    private final AwardId run;
    private final long incarnation;
    private final long startedAt = events.now();

    RunHost(SimulatedPeer peer, AwardId run) {
      this.peer = peer;
      this.run = run;
      this.incarnation = peer.incarnation;
    }

    @Override
    public long now() {
      return events.now();
    }

    @Override
    public LedgerState ledger() {
      return leader.state;
    }

    @Override
    public void later(long millis, Runnable next) {
      events.after(
          millis,
          () -> {
            if (peer.up && peer.incarnation == incarnation) {
              next.run();
              flush(peer);
            }
          });
    }

    @Override
    public void stepped(Step step) {
      peer.worker.stepped(run, step, events.now());
    }

    @Override
    public void ended(Outcome outcome, Bytes output) {
      peer.runs.remove(run);
      long nanos = (events.now() - startedAt) * 1_000_000;
      peer.worker.ended(run, outcome, output, nanos, events.now());
    }
  }

  private void receive(PeerId from, PeerId to, Message message) {
    SimulatedPeer peer = peers.get(to);
    // The streams between peers keep some messages while a peer is down.
    boolean isLate = message.incarnation() != peer.incarnation;
    if (!peer.up || (isLate && !(message.what() instanceof Orders))) {
      return;
    }
    if (message.what() instanceof Orders orders) {
      receive(from, peer, message.term(), orders);
    } else if (message.what() instanceof Answer answer) {
      boolean isFinal = peer.calls.answered(answer, events.now());
      if (isFinal && answer instanceof Answer.Claimed claimed) {
        claimed.tasks().forEach(award -> runOutside(peer, award));
      } else {
        tasks.answered(answer, isFinal).ifPresent(peer.calls::add);
      }
    } else if (peer.desk != null && message.term() == term) {
      if (message.what() instanceof WorkerReport report) {
        peer.desk.receive(report, 0.5, events.now());
      } else {
        peer.desk.receive(from, (Call) message.what(), events.now());
      }
    }
    flush(peer);
  }

  /**
   * Runs a task in a program outside the mesh. If the peer that the program uses crashes, the
   * program gives up, too.
   */
  private void runOutside(SimulatedPeer peer, AwardedTask award) {
    AwardId run = new AwardId(award.id(), award.token());
    tasks.started(run, leader.state);
    long incarnation = peer.incarnation;
    events.after(
        draws.chance(10) ? 2_000 : draws.below(100),
        () -> {
          if (peer.up && peer.incarnation == incarnation) {
            peer.calls.add(tasks.finish(run));
            flush(peer);
          }
        });
  }

  private void receive(PeerId from, SimulatedPeer peer, long leadersTerm, Orders orders) {
    if (!peer.knownLeader.isOutdated(leadersTerm)) {
      peer.knownLeader.update(from, leadersTerm);
      List<AwardId> stopped = peer.worker.receive(orders, run -> withdraw(peer, run), events.now());
      stopped.forEach(run -> find(peer, run).ifPresent(SimulatedRun::stop));
      orders.stored().forEach(it -> find(peer, it.run()).ifPresent(run -> run.stored(it.name())));
    }
  }

  private static Optional<SimulatedRun> find(SimulatedPeer peer, AwardId run) {
    return Optional.ofNullable(peer.runs.get(run));
  }

  private static boolean withdraw(SimulatedPeer peer, AwardId run) {
    return peer.queue.removeIf(it -> it.id().equals(run.id()) && it.token() == run.token());
  }

  // ---- the leader

  private void elect() {
    List<SimulatedPeer> up = peers.values().stream().filter(peer -> peer.up).toList();
    if (leader != null) {
      leader.desk = null;
    }
    leader = draws.pick(up);
    term++;
    leader.applyAll();
    leader.desk = new Desk(leader.state, SETTINGS, ring, draws.fork(), events.now());
    for (SimulatedPeer peer : up) {
      peer.knownLeader.update(leader.id, term);
      peer.worker.leaderChanged(events.now());
      peer.calls.leaderChanged(events.now());
      events.after(draws.below(5), () -> flushIfUp(peer));
    }
  }

  private void flushIfUp(SimulatedPeer peer) {
    if (peer.up) {
      flush(peer);
    }
  }

  private void flushDesk(SimulatedPeer peer) {
    if (peer.desk.uncommittedEntries() < 2) {
      peer.desk.takeEntry().ifPresent(entry -> propose(peer, entry));
    }
    Desk.Output turn = peer.desk.takeOutput();
    turn.answers().forEach((to, all) -> all.forEach(answer -> toPeer(peer, to, answer)));
    turn.orders().forEach((to, orders) -> toPeer(peer, to, orders));
    turn.lookups().forEach(lookup -> answer(peer, (Desk.Lookup.Find) lookup));
  }

  private void toPeer(SimulatedPeer from, PeerId to, Object what) {
    network.send(from.id, to, new Message(term, peers.get(to).incarnation, what));
  }

  private void answer(SimulatedPeer peer, Desk.Lookup.Find find) {
    Bytes records =
        peer.state
            .ended()
            .recordsInMemory(find.page())
            .orElseGet(() -> peer.disk.records(find.page()));
    TaskRecord record =
        EndedTasks.read(records).stream()
            .filter(task -> task.id().equals(find.id()))
            .reduce((earlier, latest) -> latest)
            .orElseThrow();
    boolean failed = record.end().filter(end -> end.status() == Status.FAILED).isPresent();
    if (find.call() instanceof Call.Retry retry && failed) {
      peer.desk.reopen(find.caller(), retry, record, events.now());
    } else {
      Answer answer = new Answer.Found(find.call().number(), Answer.TaskView.of(record), true);
      toPeer(peer, find.caller(), answer);
    }
  }

  private void propose(SimulatedPeer from, Bytes entry) {
    long proposedIn = term;
    committedAt = Math.max(committedAt, events.now() + draws.between(1, 5)); // in order
    events.after(
        committedAt - events.now(),
        () -> {
          if (term == proposedIn && from.up) {
            commit(from, entry);
          }
        });
  }

  private void commit(SimulatedPeer from, Bytes entry) {
    log.add(entry);
    Set<String> before = openIds(from);
    Bytes verdicts = from.applyNext();
    Set<String> opened = openIds(from);
    opened.removeAll(before);
    opened.forEach(tasks::opened);
    before.removeAll(openIds(from));
    EndedTasks ended = from.state.ended();
    before.forEach(
        id -> tasks.ended(id, ended.mayHaveCompleted(id) ? Status.COMPLETED : Status.FAILED));
    from.desk.committed(verdicts);
    flush(from);
  }

  private static Set<String> openIds(SimulatedPeer peer) {
    return peer.state.openTasks().stream().map(TaskRecord::id).collect(Collectors.toSet());
  }

  // ---- faults

  private void disturb() {
    if (!faults) {
      return;
    }
    int what = draws.below(4);
    List<SimulatedPeer> up = peers.values().stream().filter(peer -> peer.up).toList();
    if (what == 0) {
      elect();
    } else if (what == 1 && up.size() == peers.size()) {
      crash(draws.pick(up));
    } else if (what == 2) {
      peers.values().stream().filter(peer -> !peer.up).forEach(this::restart);
    }
    events.after(draws.between(50, 800), this::disturb);
  }

  private void crash(SimulatedPeer peer) {
    peer.up = false;
    if (leader == peer) {
      elect();
    }
  }

  private void restart(SimulatedPeer peer) {
    peer.up = true;
    peer.incarnation++;
    peer.start();
  }
}
