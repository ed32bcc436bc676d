package dev.mesh.protocols.tasks;

import static org.junit.jupiter.api.Assertions.assertEquals;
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
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.Limit;
import dev.mesh.protocols.tasks.ledger.Predecessors;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The tasks of a simulated mesh, and the invariants that must hold for them after every step. */
final class TaskWorkload {
  /** A kind that only programs outside the mesh can run. */
  private static final String OUTSIDE = "outside";

  private static final long LEASE = 1_500;
  private static final Limit LIMIT = new Limit("shared", 2, 0);

  private final SeededRandom draws;
  private final Map<String, Long> sessionEnds = new HashMap<>();
  private final Map<Long, String> calls = new HashMap<>();
  private final Map<String, Predecessors> predecessors = new HashMap<>();
  private final Set<String> accepted = new HashSet<>();
  private final Set<AwardId> runs = new HashSet<>();
  private final Map<String, Status> ends = new HashMap<>();

  /** The tasks that have ended at least once, even if they are running again. */
  private final Set<String> haveEnded = new HashSet<>();

  TaskWorkload(SeededRandom draws) {
    this.draws = draws;
  }

  /** Returns the submission of a new task with random properties. */
  Call.Submit next() {
    long number = calls.size();
    String id = "t" + number;
    String kind = draws.chance(10) ? OUTSIDE : "work";
    Requirement requirement = new Requirement(kind, Set.of(), draws.pick(List.of(Way.values())));
    Predecessors after = new Predecessors(earlier(), draws.chance(20));
    TaskSpec spec =
        new TaskSpec(
            requirement.toBytes(),
            draws.below(3),
            draws.chance(20) ? 0 : 100,
            0,
            Long.MAX_VALUE,
            after,
            draws.chance(10) ? Optional.of(LIMIT) : Optional.empty(),
            draws.chance(20) ? Optional.of("group") : Optional.empty());
    calls.put(number, id);
    predecessors.put(id, after);
    return new Call.Submit(number, id, TaskContent.of(spec, Bytes.utf8(id)), draws.chance(50));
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
  List<Call> missingSignals(LedgerState state) {
    return state.openTasks().stream()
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
    return new Call.Signal(number, id, SimulatedRun.SIGNAL, Bytes.utf8("ready"));
  }

  static String result(String id) {
    return "done " + id;
  }

  /** Checks that a task may start. */
  void started(AwardId run, LedgerState state) {
    String id = run.id();
    assertTrue(runs.add(run), () -> run + " has started twice");
    Predecessors after = predecessors.get(id);
    for (String predecessor : after.tasks()) {
      Status end = ends.get(predecessor);
      assertTrue(
          end == Status.COMPLETED || (after.anyEnd() && haveEnded.contains(predecessor)),
          () -> id + " has started, and its predecessor " + predecessor + ": " + end);
    }
    long limited =
        state.openTasks().stream()
            .filter(TaskRecord::isHeld)
            .filter(task -> task.content().readSpec().limit().isPresent())
            .count();
    assertTrue(limited <= LIMIT.max(), () -> limited + " tasks run with the limit " + LIMIT);
  }

  void ended(String id, Status status) {
    haveEnded.add(id);
    assertEquals(null, ends.put(id, status), () -> id + " has ended twice");
  }

  /** Records that a task is open, for the first time or again. */
  void opened(String id) {
    Status before = ends.remove(id);
    assertTrue(before != Status.COMPLETED, () -> id + " runs again though it has completed");
  }

  /** Returns the accepted tasks that have not ended. */
  Set<String> unended() {
    Set<String> left = new HashSet<>(accepted);
    left.removeAll(ends.keySet());
    return left;
  }
}
