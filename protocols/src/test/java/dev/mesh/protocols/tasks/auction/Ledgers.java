package dev.mesh.protocols.tasks.auction;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.reputation.Reputation;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.protocols.reputation.ReputationSettings;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/** The leaders of a simulated mesh. A message takes a millisecond, and a commit takes no time. */
final class Ledgers {
  private static final PeerId CALLER = new PeerId("caller");

  final EventQueue events = new EventQueue();
  final Map<PeerId, PeerWorker> peers = new LinkedHashMap<>();
  private final DeskSettings settings;
  private final SeededRandom draws;
  private final List<LedgerState> states = new ArrayList<>();
  private final List<Desk> desks = new ArrayList<>();
  private final Map<Long, Open> open = new LinkedHashMap<>();
  private final Reputation reputation =
      new Reputation(CALLER, new ReputationSettings(3_600_000, 8));
  private long calls;

  private record Open(int ledger, Call call, Consumer<Answer> then) {}

  Ledgers(Day day, SeededRandom draws) {
    this.draws = draws;
    this.settings =
        new DeskSettings(
            1 << 30, 1 << 30, 600_000, 600_000, 1 << 30, 200, 30_000, 2_000, day.learns());
    while (states.size() < day.ledgers()) {
      states.add(new LedgerState(new MemoryRows(), LedgerBounds.DEFAULT));
    }
    elect();
  }

  int count() {
    return states.size();
  }

  int ledgerOf(String id) {
    return LedgerId.numberOf(id, count());
  }

  Moment moment() {
    return new Moment(1_000_000_000 + events.now(), events.now());
  }

  /** Gives each ledger a leader that knows nothing of the workers. */
  void elect() {
    desks.clear();
    for (LedgerState state : states) {
      int ledger = desks.size();
      desks.add(
          new Desk(
              state,
              new LedgerId(ledger, count()),
              settings,
              new HashPlacement(Ring.of(Map.of())),
              draws,
              moment()));
      peers.values().forEach(it -> it.leaderChanged(ledger));
    }
    List.copyOf(open.values()).forEach(this::deliver);
  }

  /** Sends a call, and returns its number. */
  long call(int ledger, LongFunction<Call> call, Consumer<Answer> then) {
    Open sent = new Open(ledger, call.apply(++calls), then);
    events.after(1, () -> deliver(sent));
    return calls;
  }

  private void deliver(Open it) {
    open.put(it.call().number(), it);
    desks.get(it.ledger()).receive(CALLER, it.call(), moment());
    flush(it.ledger());
  }

  void report(int ledger, WorkerReport report) {
    Desk leader = desks.get(ledger);
    events.after(
        1,
        () -> {
          if (leader == desks.get(ledger)) {
            leader.receive(
                report,
                reputation
                    .scores(events.now())
                    .getOrDefault(report.worker().peer(), Reputation.NEUTRAL),
                moment());
            flush(ledger);
          }
        });
  }

  void endSession(String session) {
    for (int ledger = 0; ledger < count(); ledger++) {
      desks.get(ledger).sessionsEnded(Set.of(session));
      flush(ledger);
    }
  }

  /** Starts the workers of a day. */
  void start(Day day, Jobs jobs) {
    for (int worker = 0; worker < day.sorts().size(); worker++) {
      if (day.sorts().get(worker) == Day.Sort.PEER) {
        new PeerWorker(worker, day, this, jobs).tick();
      } else {
        new ProgramWorker(worker, day, this, jobs).ask();
      }
    }
  }

  /** Passes on what each leader shows of each worker. */
  void look(Consumer<WorkerView> check) {
    for (int ledger = 0; ledger < count(); ledger++) {
      call(
          ledger, WorkerCall.GetWorkers::new, it -> ((Answer.Workers) it).workers().forEach(check));
    }
  }

  void tick() {
    Map<PeerId, Long> live = peers.keySet().stream().collect(Collectors.toMap(it -> it, it -> 1L));
    for (int ledger = 0; ledger < count(); ledger++) {
      desks.get(ledger).tick(new WorkerLiveness(live, Map.of(), Map.of()), moment());
      flush(ledger);
    }
    peers.values().forEach(PeerWorker::tick);
  }

  private void flush(int ledger) {
    Desk desk = desks.get(ledger);
    for (Optional<Bytes> entry = desk.takeEntry(); entry.isPresent(); entry = desk.takeEntry()) {
      desk.committed(states.get(ledger).apply(entry.get(), Build.LATEST_LEVEL, List.of()));
    }
    assertEquals(List.of(), desk.takeFaults());
    desk.takeRuns()
        .forEach((peer, runs) -> {
          reputation.observe(events.now(), peer, ReputationEvent.TASK_DONE, runs.successes());
          reputation.observe(events.now(), peer, ReputationEvent.TASK_FAILED, runs.failures());
        });
    Desk.Output output = desk.takeOutput();
    output
        .orders()
        .forEach((peer, orders) ->
            events.after(
                1,
                () -> {
                  if (desk == desks.get(ledger)) {
                    peers.get(peer).receive(ledger, orders);
                  }
                }));
    for (Answer answer : output.answers().getOrDefault(CALLER, List.of())) {
      Open call = open.remove(answer.call());
      events.after(1, () -> call.then().accept(answer));
    }
    output.reads().forEach(it -> open.remove(it.answer().get().call()));
  }
}
