package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.ledger.Limit;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A task as the {@link Model} knows it. A task that gets a forgotten id is another object. */
final class ModelTask {
  /** An end of a task. */
  static final class Ending {
    final Status status;
    final Bytes output;

    /** When the id stood for an open task again, by {@link Model#time}. */
    long until = Long.MAX_VALUE;

    Ending(Status status, Bytes output) {
      this.status = status;
      this.output = output;
    }
  }

  /** What a handler has stored since the task began, or last continued as new. */
  static final class Generation {
    final int number;

    /** The signals that earlier generations have taken, by name. */
    final Map<String, Integer> signalsTaken;

    /** The handler's entries, oldest first. The start of a timer or a child has no value here. */
    final Map<String, Bytes> stored = new LinkedHashMap<>();

    /** The ends of the timers, by the steady clock. */
    final Map<String, Long> timers = new HashMap<>();

    final Map<String, ModelTask> children = new HashMap<>();

    /** The children of earlier generations whose ids level 1 has given to refused children. */
    final Map<String, ModelTask> namesakes = new HashMap<>();

    /** At least the size of the handler's entries. */
    int bytes;

    /** Whether a manual retry has given its steps their retries back. */
    boolean isRetried;

    Generation(int number, Map<String, Integer> signalsTaken) {
      this.number = number;
      this.signalsTaken = signalsTaken;
    }

    boolean hasRetriedStep() {
      return stored.keySet().stream().anyMatch(it -> it.startsWith("start:retry:"));
    }
  }

  /** An award, what the task had at that moment, and what the run has reported. */
  static final class Award {
    final ModelTask task;
    final long token;
    final WorkerId worker;
    final Generation generation;
    final int storedEntries;
    final int signals;
    final boolean isRetried;
    final Bytes state;

    /** The start of the run by the true clock, or the claim of a program; 0 before. */
    long startedAt;

    boolean hasRun;

    /** Whether the run has ended with a report that the ledger has accepted. */
    boolean hasCounted;

    /** The latest report of the run; null before the first. */
    Result report;

    Award(ModelTask task, long token, WorkerId worker) {
      this.task = task;
      this.token = token;
      this.worker = worker;
      this.generation = task.generation;
      this.storedEntries = generation.stored.size();
      this.signals = task.signals.size();
      this.state = task.state;
      this.isRetried = generation.isRetried;
    }

    boolean isCurrent() {
      return task.accepts(token);
    }
  }

  /**
   * A signal that the ledger has accepted.
   *
   * @param number its place among all signals of the task with this name, from 1
   */
  record Signal(String name, Optional<String> id, int number, Bytes value) {}

  final String id;
  final Plan plan;
  final TaskContent content;
  final TaskSpec spec;
  final String kind;

  /** When the ledger accepted the task, by {@link Model#time}. */
  final long acceptedAt;

  final List<Ending> endings = new ArrayList<>();
  final List<Signal> signals = new ArrayList<>();

  /** All states that the handler has ever published. */
  final Set<Bytes> published = new HashSet<>();

  /** The children of all generations that a cancel of this task must reach if they are open. */
  final List<ModelTask> children = new ArrayList<>();

  Generation generation = new Generation(0, Map.of());
  Bytes state = Bytes.EMPTY;
  long submittedAt;

  /** The present end; null while the task is open. */
  Ending end;

  /** The latest award; null before the first. */
  Award award;

  boolean isHeld;
  boolean acceptsReports;

  /** Whether the ledger has dropped the failed task. */
  boolean isDropped;

  int failures;
  int losses;

  /** The end of the pause before a retry, by the steady clock. */
  long retryAt;

  /** When the ledger recorded that pause, by {@link Model#time}. */
  long retriedAt;

  /** The entries that the handler waits for. */
  List<String> awaits = List.of();

  boolean hasWaited;

  /** The task that has started this one; null if a caller has. */
  ModelTask parent;

  /** Whether the task must be cancelled with its parent. */
  boolean isAbandoned;

  boolean isInCancelledGroup;

  /** The task that this one cleans up after; null for other tasks. */
  ModelTask cleansUpAfter;

  boolean hasCleanup;

  /** Whether the parent has gone on from a failure of this task, at level 2. */
  boolean isHandled;

  /** The ids under which the task has asked for its predecessors, in the order of its spec. */
  List<String> askedFor;

  ModelTask(String id, Plan plan, TaskContent content, long acceptedAt) {
    this.id = id;
    this.plan = plan;
    this.content = content;
    this.spec = content.readSpec();
    this.kind = Requirement.kindOf(spec.requirement());
    this.acceptedAt = acceptedAt;
    this.askedFor = spec.after().tasks();
  }

  boolean isOpen() {
    return end == null;
  }

  /** Returns whether the task has failed, and can be retried. */
  boolean isFailed() {
    return end != null && end.status == Status.FAILED && !isDropped;
  }

  boolean isStopped() {
    return end != null && (end.status == Status.CANCELLED || end.status == Status.EXPIRED);
  }

  boolean hasBegunWithSteps() {
    return hasWaited || generation.number > 0 || !generation.stored.isEmpty();
  }

  boolean accepts(long token) {
    return acceptsReports && award.token == token;
  }

  boolean isIn(String group) {
    return spec.group().filter(group::equals).isPresent();
  }

  int countSignals(String name) {
    return (int) signals.stream().filter(it -> it.name().equals(name)).count();
  }

  int signalsTaken(String name) {
    return generation.signalsTaken.getOrDefault(name, 0);
  }

  @Override
  public String toString() {
    String phase = isOpen() ? (isHeld ? "held" : "waiting") : end.status.name();
    String limit = spec.limit().map(Limit::key).orElse("none");
    return "task %s (%s, %s, after %s, limit %s, awaits %s)"
        .formatted(id, kind, phase, spec.after().tasks(), limit, awaits);
  }
}
