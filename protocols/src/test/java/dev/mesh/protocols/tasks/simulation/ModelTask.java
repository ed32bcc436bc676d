package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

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

  /** The history of a task since it began, last continued as new, or was last repaired. */
  static final class Generation {
    final int number;

    final Bytes payload;

    /** The signals that no earlier generation has taken, oldest first. */
    final List<Signal> signals = new ArrayList<>();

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

    boolean hasWaited;

    /**
     * Whether the history has entries of a successful run's last report, which no bound refuses.
     */
    boolean hasLastReport;

    /** Whether a repair has cut the history. */
    boolean isRepaired;

    TaskSeedChecks.Work work = new TaskSeedChecks.Work();

    Generation(int number, Bytes payload) {
      this.number = number;
      this.payload = payload;
    }

    Generation copy() {
      Generation copy = new Generation(number, payload);
      copy.signals.addAll(signals);
      copy.stored.putAll(stored);
      copy.timers.putAll(timers);
      copy.children.putAll(children);
      copy.namesakes.putAll(namesakes);
      copy.bytes = bytes;
      copy.hasWaited = hasWaited;
      copy.isRetried = isRetried;
      copy.hasLastReport = hasLastReport;
      copy.isRepaired = isRepaired;
      copy.work = work;
      return copy;
    }

    List<Signal> signalsNamed(String name) {
      return signals.stream().filter(it -> it.name().equals(name)).toList();
    }

    /** Returns the signals by the names of their entries, oldest first. */
    Map<String, Signal> signalEntries() {
      Map<String, Signal> entries = new LinkedHashMap<>();
      Map<String, Integer> counts = new HashMap<>();
      for (Signal it : signals) {
        entries.put(Handler.signalEntry(it.name(), counts.merge(it.name(), 1, Integer::sum)), it);
      }
      return entries;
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

    /** Whether the ledger had seeds when it made the award. */
    boolean needsSeed;

    /** Whether the task was stopped during the run, and the run has not said that it is over. */
    boolean isStopping;

    /** The history that the run has begun with. */
    Map<String, Bytes> history = Map.of();

    /** The latest state that the run has sent for its key. */
    Optional<Bytes> nextKeyState = Optional.empty();

    /** Whether the run has said that this state counts, although it has got the cancel. */
    boolean hasStateThatCounts;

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
      this.signals = generation.signals.size();
      this.state = task.state;
      this.isRetried = generation.isRetried;
    }

    boolean isCurrent() {
      return task.accepts(token);
    }
  }

  /** A signal that the ledger has accepted. */
  record Signal(String name, Optional<String> id, Bytes value) {}

  final String id;

  /** Null for a task that was discarded before the ledger had accepted it. */
  final Plan plan;

  final TaskContent content;
  final TaskSpec spec;
  final String kind;

  /** When the ledger accepted the task, by {@link Model#time}. */
  final long acceptedAt;

  final List<Ending> endings = new ArrayList<>();

  /** The signals of all generations, and those of earlier tasks whose ids this one has got. */
  final List<Signal> received = new ArrayList<>();

  /**
   * The signals of signal-or-start at level 3, and those of them that must not be passed on yet.
   */
  final Set<Signal> starting = new HashSet<>();

  final Set<Signal> first = new HashSet<>();

  /** The task that these signals start; null if there is none. */
  TaskContent next;

  /** The requests to start this id again that the ledger must know, with their digests. */
  final Map<String, Long> requests = new HashMap<>();

  final Map<String, String> tags;

  /** The tags that a repair leaves: those of the submission, and of earlier generations. */
  final Map<String, String> settledTags;

  /** All states that the handler has ever published. */
  final Set<Bytes> published = new HashSet<>();

  /** The children of all generations that a cancel of this task must reach if they are open. */
  final List<ModelTask> children = new ArrayList<>();

  Generation generation;
  ModelStream stream = new ModelStream();
  Bytes state = Bytes.EMPTY;
  long submittedAt;

  /** The present end; null while the task is open. */
  Ending end;

  /** The latest award; null before the first. */
  Award award;

  boolean isHeld;
  boolean acceptsReports;

  /** Whether the ledger has dropped the failed task, or the whole record of another ended one. */
  boolean isDropped;

  /** Whether a repair or the next task with this id has deleted the task. */
  boolean isDeleted;

  boolean isDiscarded;

  /** Whether the leader has checked the room for the task on the disk. */
  boolean isAdmitted;

  /** Whether the task was accepted at level 2, so that all its entries have today's rules. */
  boolean isOfLevel2;

  /** When the ledger applied the present end, by the steady clock. */
  long endedAt;

  /** When the task moved to this id, because a later one took its own; 0 if it did not. */
  long movedAt;

  boolean hasEndedAtLevel2;
  boolean hasEndedAtLevel5;

  /** Whether an export has listed the present end. */
  boolean isExported;

  /** The shortest retention that has counted since that end. */
  long retention;

  boolean hasOwnRetention;

  /** Whether a repair has made the task from another one. */
  boolean isCopy;

  /** Whether the task is a copy that must not undo the work of its original. */
  boolean restsOnOriginal;

  /** Whether the task is a discarded run, which has left its group. */
  boolean isUngrouped;

  int failures;
  int losses;

  /** The end of the pause before a retry, by the steady clock. */
  long retryAt;

  /** When the ledger recorded that pause, by {@link Model#time}. */
  long retriedAt;

  /** The entries that the handler waits for. */
  List<String> awaits = List.of();

  /** Whether the task has continued as new, or was run again after some steps. */
  boolean hasStartedAfresh;

  /** The task that has started this one; null if a caller has. */
  ModelTask parent;

  /** Whether the task must be cancelled with its parent. */
  boolean isAbandoned;

  /** Whether the parent was stopped, or was run again from before this child. */
  boolean isOrphan;

  /** Whether a repair has cut this child out of its parent's history. */
  boolean isCutOff;

  boolean isInCancelledGroup;

  /** The task that this one cleans up after; null for other tasks. */
  ModelTask cleansUpAfter;

  boolean hasCleanup;

  /** Whether the parent has gone on from a failure of this task, at level 2. */
  boolean isHandled;

  /** Whether a repair has cut off the failed task. It marks only so many. */
  boolean mayBeHandled;

  /** The ids under which the task has asked for its predecessors, in the order of its spec. */
  List<String> askedFor;

  /** When the task could first join the queue of its key, by {@link Model#time}. */
  long queuedAt;

  /** Whether the task has left its key for good. */
  boolean hasPassed;

  /** Whether a debounced task or a singleton has taken the place of this one. */
  boolean isSuperseded;

  boolean hasReplacedRival;

  /** Whether the cancel of its group has taken a task before this one from their key. */
  boolean isBehindCancelledTask;

  /** Whether the task has waited for its key in a cycle of waits. */
  boolean wasInDeadlock;

  /** Whether the task had its key when it was stopped. */
  boolean wasStoppedAsHead;

  /** Whether the end of its stopped run has overtaken the report that a first step had begun. */
  boolean hasLeftBeforeCleanup;

  /** Whether the task is a clean-up that has got the key from its task. */
  boolean hasInheritedKey;

  /** The end of the clean-up that has run the handler of this stopped task to its end. */
  Ending endOfCleanup;

  /** For a child with a key, the task that stands for it in its parent's ledger. */
  ModelTask proxy;

  // For such a proxy.
  String calledId;
  boolean hasPassedCancelOn;

  ModelTask(String id, Plan plan, TaskContent content, long acceptedAt) {
    this.id = id;
    this.plan = plan;
    this.content = content;
    this.spec = content.readSpec();
    this.kind = Requirement.kindOf(spec.requirement());
    this.acceptedAt = acceptedAt;
    this.askedFor = spec.after().tasks();
    this.queuedAt = acceptedAt;
    this.tags = new TreeMap<>(spec.tags().all());
    this.settledTags = new TreeMap<>(spec.tags().given());
    this.generation = new Generation(0, content.payload());
  }

  /** Returns what the history keeps of a command. */
  static Bytes storedValueOf(StepCommand command) {
    return command instanceof StepCommand.Store it && !it.name().startsWith("reply:")
        ? it.value()
        : Bytes.EMPTY;
  }

  /** Moves the task's times to the steady clock of a restored ledger. */
  void moveTimes(long millis) {
    generation.timers.replaceAll((timer, end) -> end + millis);
    retryAt += retryAt == 0 ? 0 : millis;
    endedAt += millis;
    movedAt += movedAt == 0 ? 0 : millis;
  }

  Optional<String> key() {
    return spec.serial().map(Serial::key);
  }

  List<Limit> limits() {
    return Stream.concat(spec.queueing().firstLimits().stream(), spec.limit().stream()).toList();
  }

  boolean isProxy() {
    return kind.equals(Plan.PROXY);
  }

  boolean isEndless() {
    return plan != null && plan.continuations == Plan.ENDLESS;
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
    return hasStartedAfresh || generation.hasWaited || !generation.stored.isEmpty();
  }

  boolean accepts(long token) {
    return acceptsReports && award.token == token;
  }

  boolean isIn(String group) {
    return !isUngrouped && spec.group().filter(group::equals).isPresent();
  }

  @Override
  public String toString() {
    String phase = isOpen() ? (isHeld ? "held" : "waiting") : end.status.name();
    List<String> limits = limits().stream().map(Limit::key).toList();
    return "task %s (%s, %s, after %s, limits %s, awaits %s)"
        .formatted(id, kind, phase, spec.after().tasks(), limits, awaits);
  }
}
