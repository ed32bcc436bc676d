package dev.mesh.protocols.tasks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Requirement.Way;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.Call.Wanted;
import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.ledger.LedgerId;
import dev.mesh.protocols.tasks.ledger.Limit;
import dev.mesh.protocols.tasks.ledger.Predecessors;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.TaskRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The tasks of a simulated mesh, and the invariants that must hold for them after every step. */
final class TaskWorkload {
  /** A kind that only programs outside the mesh can run. */
  private static final String OUTSIDE = "outside";

  private static final long LEASE = 1_500;
  private static final Limit LIMIT = new Limit("shared", 2, 0);
  private static final Limit RATE = new Limit("rate", 3, 600);

  /** How much earlier than its commit a leader may have decided that a worker is lost. */
  private static final long SLACK_MILLIS = 100;

  private final SeededRandom draws;
  private final List<SimulatedLedger> ledgers;
  private final boolean checksRate;
  private final List<Long> startsUnderRate = new ArrayList<>();
  private final Map<String, Long> sessionEnds = new HashMap<>();
  private final Map<Long, String> calls = new HashMap<>();
  private final Map<String, Predecessors> predecessors = new HashMap<>();
  private final Set<String> accepted = new HashSet<>();
  private final Set<AwardId> runs = new HashSet<>();
  private final Map<String, Status> ends = new HashMap<>();

  /** The tasks that have ended at least once, even if they are running again. */
  private final Set<String> haveEnded = new HashSet<>();

  /**
   * @param checksRate false if a new leader may take a jump of the wall clock for passed time
   */
  TaskWorkload(SeededRandom draws, List<SimulatedLedger> ledgers, boolean checksRate) {
    this.draws = draws;
    this.ledgers = ledgers;
    this.checksRate = checksRate;
  }

  SimulatedLedger ledgerOf(String id) {
    return ledgers.get(LedgerId.numberOf(id, ledgers.size()));
  }

  SimulatedLedger ledgerOf(Call call) {
    return ledgerOf(calls.get(call.number()));
  }

  /** Returns the submission of a new task with random properties. */
  Call.Submit next(long now) {
    long number = calls.size();
    String id = "t" + number;
    String kind = draws.chance(10) ? OUTSIDE : "work";
    Requirement requirement = new Requirement(kind, Set.of(), draws.pick(List.of(Way.values())));
    Predecessors after = new Predecessors(earlier(), draws.chance(20));
    Limit limit = kind.equals(OUTSIDE) || draws.chance(70) ? LIMIT : RATE;
    TaskSpec spec =
        new TaskSpec(
            requirement.toBytes(),
            draws.below(3),
            draws.chance(20) ? 0 : 100,
            draws.chance(10) ? now + draws.below(2_000) : 0,
            draws.chance(5) ? now + draws.below(4_000) : Long.MAX_VALUE,
            after,
            draws.chance(10) ? Optional.of(limit) : Optional.empty(),
            draws.chance(20) ? Optional.of("group") : Optional.empty());
    calls.put(number, id);
    predecessors.put(id, after);
    Bytes payload = Bytes.wrap(new byte[draws.chance(20) ? 3_000 : 900]);
    return new Call.Submit(number, id, TaskContent.of(spec, payload), draws.chance(50));
  }

  /** Chooses predecessors for a new task. Most tasks have none. */
  private List<String> earlier() {
    return draws.chance(70)
        ? List.of()
        : IntStream.range(0, 3)
            .mapToObj(i -> "t" + (calls.size() - 1 - draws.below(20)))
            .filter(predecessors::containsKey)
            .toList();
  }

  /**
   * Records an answer, and checks the result if there is one. A task that the answer reports as
   * accepted must end eventually. If the task has failed, sometimes returns a call that retries it.
   */
  Optional<Call> answered(Answer answer, boolean isFinal) {
    String id = calls.get(answer.call());
    if (answer instanceof Answer.Taken || answer instanceof Answer.Found) {
      accepted.add(id);
    }
    if (isFinal && answer instanceof Answer.Found found && !found.task().record().isOpen()) {
      TaskRecord.End end = found.task().record().end().orElseThrow();
      if (end.status() == Status.COMPLETED) {
        assertEquals(result(id), end.output().asUtf8());
      } else if (draws.chance(30)) {
        long number = calls.size();
        calls.put(number, id);
        return Optional.of(new Call.Retry(number, id));
      }
    }
    return Optional.empty();
  }

  /** Returns the call with which a program outside the mesh asks for tasks. */
  Call claim(long now) {
    long number = calls.size();
    calls.put(number, "");
    String session = "session-" + number;
    sessionEnds.put(session, now + LEASE);
    WorkerId program = new WorkerId(new PeerId("program"), number, Optional.of(session));
    Wanted wanted = new Wanted(Set.of(OUTSIDE), Set.of(), Optional.empty(), 1 + draws.below(5));
    return new Call.Claim(number, program, wanted, draws.below(500), true, false);
  }

  /**
   * Closes the unused sessions of the program outside the mesh. Returns the sessions that have
   * ended but are still in use.
   */
  Set<String> endedSessions(Desk.Sessions sessions, long now) {
    sessions.unused().forEach(session -> sessionEnds.put(session, now));
    return sessions.inUse().stream()
        .filter(session -> sessionEnds.get(session) <= now)
        .collect(Collectors.toSet());
  }

  /** Returns the call with which the program outside the mesh reports the result of a task. */
  Call finish(AwardId run) {
    long number = calls.size();
    calls.put(number, run.id());
    Bytes output = Bytes.utf8(result(run.id()));
    return new Call.Finish(number, new Result(run.id(), run.token(), 0, Outcome.SUCCESS, output));
  }

  /** Returns calls that send the signals for which handlers wait. */
  List<Call> missingSignals() {
    return open()
        .map(TaskRow::record)
        .filter(task -> !task.isHeld())
        .filter(
            task ->
                task.steps()
                    .awaits()
                    .filter(wait -> wait.step().equals(Step.signalName(SimulatedRun.SIGNAL)))
                    .filter(wait -> task.steps().find(wait.step()).isEmpty())
                    .isPresent())
        .map(task -> signal(task.id()))
        .toList();
  }

  private Call signal(String id) {
    long number = calls.size();
    calls.put(number, id);
    return new Call.Signal(number, id, SimulatedRun.SIGNAL, Optional.empty(), Bytes.utf8("ready"));
  }

  static String result(String id) {
    return "done " + id;
  }

  private Stream<TaskRow> open() {
    return ledgers.stream().flatMap(ledger -> ledger.open.values().stream());
  }

  /** Checks that a task may start. */
  void started(AwardId run, long now) {
    String id = run.id();
    assertTrue(runs.add(run), () -> run + " has started twice");
    Predecessors after = predecessors.getOrDefault(id, Predecessors.NONE);
    for (String predecessor : after.tasks()) {
      Status end = ends.get(predecessor);
      boolean isOver = haveEnded.contains(predecessor) || ledgerOf(predecessor) != ledgerOf(id);
      assertTrue(
          end == Status.COMPLETED || (after.anyEnd() && isOver),
          () -> id + " has started, and its predecessor " + predecessor + ": " + end);
    }
    TaskRow task = ledgerOf(id).open.get(id);
    if (checksRate && task != null && holds(task, RATE) && task.record().accepts(run.token())) {
      startsUnderRate.add(now);
      startsUnderRate.removeIf(at -> at <= now - RATE.perMillis() + SLACK_MILLIS);
      assertTrue(startsUnderRate.size() <= RATE.max(), () -> "too many starts: " + startsUnderRate);
    }
  }

  private static boolean holds(TaskRow task, Limit limit) {
    return task.record().isHeld() && task.spec().limit().equals(Optional.of(limit));
  }

  /** Checks a ledger that has committed an entry, and records which tasks have begun and ended. */
  void committed(SimulatedLedger ledger) {
    LedgerState state = ledger.state();
    state.checkInvariants();
    Map<String, TaskRow> before = ledger.open;
    Map<String, TaskRow> after = new TreeMap<>();
    state.forEachTask(task -> after.put(task.id(), task));
    after.values().removeIf(task -> !task.record().isOpen());
    ledger.open = after;
    after.keySet().stream().filter(id -> !before.containsKey(id)).forEach(this::opened);
    before.keySet().stream()
        .filter(id -> !after.containsKey(id))
        .forEach(
            id -> ended(id, state.ended().hasCompleted(id) ? Status.COMPLETED : Status.FAILED));
    long limited = open().filter(task -> holds(task, LIMIT)).count();
    assertTrue(limited <= LIMIT.max(), () -> limited + " tasks run with the limit " + LIMIT);
  }

  private void ended(String id, Status status) {
    haveEnded.add(id);
    assertNull(ends.put(id, status), () -> id + " has ended twice");
  }

  /** Records that a task is open, for the first time or again. */
  private void opened(String id) {
    Status before = ends.remove(id);
    assertTrue(before != Status.COMPLETED, () -> id + " runs again though it has completed");
  }

  boolean haveAllEnded() {
    return ends.keySet().containsAll(accepted);
  }

  String describeUnended() {
    return open().count() + " are open: " + open().limit(5).map(TaskRow::toString).toList();
  }
}
