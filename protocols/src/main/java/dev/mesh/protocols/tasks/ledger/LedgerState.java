package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Note;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Tries;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * The replicated state of the ledger. Every replica applies the same log entries and reaches the
 * same state. The guarantees for tasks are enforced here:
 *
 * <ul>
 *   <li>{@link #submit}: one task for each id, and no task before its predecessors;
 *   <li>{@link #award}: every award (assignment of a task to a worker) has a higher fencing token
 *       than all earlier ones;
 *   <li>{@link #end}: a task ends at most once, and only with the result of its latest award.
 * </ul>
 *
 * <p>The leader's {@code Desk} decides when a task is awarded, and to which worker. Not
 * thread-safe.
 */
public final class LedgerState implements LedgerEntry.Changes {

  /** The maximum number of paused kinds. */
  public static final int MAX_PAUSED = 100;

  /**
   * The changes since the last checkpoint.
   *
   * @param open open tasks that are new or have changed
   * @param closed ids of stored tasks that are no longer open
   * @param pages ended tasks that are not on disk
   * @param groups the task groups that have changed, by name; the value is empty for a dropped
   *     group
   */
  public record Checkpoint(
      List<TaskRecord> open,
      List<String> closed,
      List<EndedTasks.Page> pages,
      Map<String, Optional<TaskGroup>> groups,
      Counters counters) {}

  /**
   * The part of the state that a checkpoint stores as a whole.
   *
   * @param order the number of tasks that the ledger has accepted
   * @param token the latest fencing token
   * @param time the highest timestamp of the applied entries
   * @param firstKept the first page of ended tasks that is kept
   * @param firstKnown the first page whose ids are known
   * @param currentPage the page of ended tasks that still grows
   * @param paused the paused kinds, in alphabetical order
   */
  public record Counters(
      long order,
      long token,
      long time,
      int firstKept,
      int firstKnown,
      int currentPage,
      List<String> paused) {
    public Bytes toBytes() {
      BinaryWriter out = new BinaryWriter(64).i64(order).i64(token).i64(time);
      out.i32(firstKept).i32(firstKnown).i32(currentPage).i32(paused.size());
      paused.forEach(out::text);
      return out.done();
    }

    public static Counters fromBytes(Bytes bytes) {
      BinaryReader in = new BinaryReader(bytes);
      long order = in.i64();
      long token = in.i64();
      long time = in.i64();
      int firstKept = in.i32();
      int firstKnown = in.i32();
      int currentPage = in.i32();
      List<String> paused = new ArrayList<>();
      for (int left = in.count(); left > 0; left--) {
        paused.add(in.text());
      }
      return new Counters(order, token, time, firstKept, firstKnown, currentPage, paused);
    }
  }

  private final Map<String, TaskRecord> open = new HashMap<>();
  private final EndedTasks ended = new EndedTasks();
  private final TaskGroups groups = new TaskGroups();
  private final SortedSet<String> paused = new TreeSet<>();
  private long order;
  private long token;
  private long time;
  private long heapBytes;

  /** Tasks whose {@link TaskRecord#order} is at least this number are not in any checkpoint yet. */
  private long storedOrder;

  private final Set<String> changedSinceStored = new HashSet<>();
  private final List<String> closedSinceStored = new ArrayList<>();

  /** Applies an entry of the log. Read the returned verdicts with {@link LedgerEntry#verdict}. */
  public Bytes apply(Bytes entry) {
    time = Math.max(time, LedgerEntry.time(entry)); // a new leader's clock may be behind
    return LedgerEntry.apply(entry, this);
  }

  // ---- the rules

  @Override
  public Verdict submit(String id, TaskContent content, Optional<WorkerId> winner) {
    TaskRecord known = open.get(id);
    if (known != null) {
      return known.content().digest() == content.digest() ? Verdict.EXISTS : Verdict.CONFLICT;
    }
    int page = ended.pageOf(id);
    if (page != EndedIndex.UNKNOWN) {
      return ended.isKept(page) ? Verdict.ENDED : Verdict.FORGOTTEN;
    }
    if (content.hasPredecessors()
        && !content.readSpec().after().tasks().stream().allMatch(this::isKnown)) {
      return Verdict.NO_PREDECESSOR;
    }
    TaskRecord taken =
        new TaskRecord(
            id, content, order++, time, Optional.empty(), Tries.NONE, Steps.NONE, Optional.empty());
    put(winner.map(worker -> taken.awarded(worker, ++token, time)).orElse(taken));
    groups.opened(content);
    return Verdict.DONE;
  }

  @Override
  public Verdict award(String id, WorkerId winner) {
    TaskRecord task = open.get(id);
    if (task == null) {
      return Verdict.STALE;
    }
    put(task.awarded(winner, ++token, time));
    return Verdict.DONE;
  }

  @Override
  public Verdict end(String id, long awardToken, TaskRecord.End end) {
    TaskRecord task = open.get(id);
    if (task == null || (awardToken != 0 && !task.accepts(awardToken))) {
      return Verdict.STALE;
    }
    close(task);
    groups.ended(task.content(), end.status(), ended.number());
    ended.add(task.ended(end));
    return Verdict.DONE;
  }

  @Override
  public Verdict retry(String id, long awardToken, String error, long notBefore) {
    return change(
        id,
        awardToken,
        task -> task.waiting(Award.State.FAILED, tries(task, 1, 0, notBefore, error)));
  }

  @Override
  public Verdict giveBack(String id, long awardToken, boolean lost, String why) {
    TaskRecord task = open.get(id);
    if (task == null || !task.isHeld() || task.award().orElseThrow().token() != awardToken) {
      return Verdict.STALE;
    }
    put(task.waiting(Award.State.RETURNED, tries(task, 0, lost ? 1 : 0, 0, why)));
    return Verdict.DONE;
  }

  @Override
  public Verdict step(String id, long awardToken, Step step) {
    return change(id, awardToken, task -> task.stepped(step));
  }

  @Override
  public Verdict suspend(String id, long awardToken, Wait wait, long until) {
    return change(id, awardToken, task -> task.suspended(wait, until));
  }

  /** Changes a task if it is open and still accepts the fencing token {@code awardToken}. */
  private Verdict change(String id, long awardToken, UnaryOperator<TaskRecord> next) {
    TaskRecord task = open.get(id);
    if (task == null || !task.accepts(awardToken)) {
      return Verdict.STALE;
    }
    put(next.apply(task));
    return Verdict.DONE;
  }

  @Override
  public Verdict signal(String id, Step signal) {
    TaskRecord task = open.get(id);
    if (task == null) {
      return Verdict.STALE;
    }
    Optional<Step> known = task.steps().find(signal.name());
    if (known.isPresent()) {
      return known.get().result().equals(signal.result()) ? Verdict.EXISTS : Verdict.CONFLICT;
    } else if (!task.steps().hasRoomFor(signal)) {
      return Verdict.TOO_MANY;
    }
    put(task.stepped(signal));
    return Verdict.DONE;
  }

  private Tries tries(TaskRecord task, int failures, int losses, long notBefore, String why) {
    Award last = task.award().orElseThrow();
    PeerId peer = last.worker().peer();
    return task.tries()
        .with(failures, losses, notBefore, new Note(time, peer, last.attempt(), why));
  }

  @Override
  public Verdict reopen(TaskRecord failed) {
    if (open.containsKey(failed.id())) {
      return Verdict.EXISTS;
    } else if (ended.mayHaveCompleted(failed.id())) {
      return Verdict.STALE; // the task has completed since, or was dropped
    }
    put(failed.reopened(order++, time));
    ended.reopened(failed.id());
    groups.reopened(failed.content());
    return Verdict.DONE;
  }

  @Override
  public Verdict forget(int firstKept, int firstKnown) {
    ended.forget(firstKept, firstKnown);
    groups.forgetBefore(firstKept);
    return Verdict.DONE;
  }

  @Override
  public Verdict endPage(int page) {
    ended.endPage(page);
    return Verdict.DONE;
  }

  @Override
  public Verdict pause(String kind, boolean on) {
    if (!on) {
      paused.remove(kind);
    } else if (paused.size() >= MAX_PAUSED && !paused.contains(kind)) {
      return Verdict.TOO_MANY;
    } else {
      paused.add(kind);
    }
    return Verdict.DONE;
  }

  @Override
  public Verdict raiseTokens(long floor) {
    token = Math.max(token, floor);
    return Verdict.DONE;
  }

  private void put(TaskRecord task) {
    TaskRecord before = open.put(task.id(), task);
    heapBytes += task.bytes() - (before == null ? 0 : before.bytes());
    if (task.order() < storedOrder) {
      changedSinceStored.add(task.id());
    }
  }

  private void close(TaskRecord task) {
    open.remove(task.id());
    heapBytes -= task.bytes();
    if (task.order() < storedOrder) {
      changedSinceStored.remove(task.id());
      closedSinceStored.add(task.id());
    }
  }

  // ---- reading

  /** Returns whether a task with this id is open, or has ended and is not forgotten. */
  public boolean isKnown(String id) {
    return open.containsKey(id) || ended.pageOf(id) != EndedIndex.UNKNOWN;
  }

  public Optional<TaskRecord> openTask(String id) {
    return Optional.ofNullable(open.get(id));
  }

  /** Returns the open tasks in no particular order. */
  public Collection<TaskRecord> openTasks() {
    return Collections.unmodifiableCollection(open.values());
  }

  /** Returns the task group of this name; empty if the ledger keeps none of the group's tasks. */
  public Optional<TaskGroup> group(String name) {
    return groups.get(name);
  }

  /** Returns the paused kinds, in alphabetical order. */
  public List<String> paused() {
    return List.copyOf(paused);
  }

  public boolean isPaused(String kind) {
    return paused.contains(kind);
  }

  public EndedTasks ended() {
    return ended;
  }

  /** Returns the approximate heap size of the open tasks. */
  public long heapBytes() {
    return heapBytes;
  }

  /** Returns the highest timestamp of the applied entries. This time never decreases. */
  public long time() {
    return time;
  }

  // ---- checkpoints

  /** Returns the changes that bring a replica's disk up to this state. */
  public Checkpoint checkpoint() {
    List<TaskRecord> changed = new ArrayList<>();
    open.replaceAll((id, task) -> isStored(task) ? task : copyTo(changed, task));
    Checkpoint checkpoint =
        new Checkpoint(
            changed,
            List.copyOf(closedSinceStored),
            ended.pagesToStore(),
            groups.takeChanges(),
            counters());
    storedOrder = order;
    changedSinceStored.clear();
    closedSinceStored.clear();
    return checkpoint;
  }

  private boolean isStored(TaskRecord task) {
    return task.order() < storedOrder && !changedSinceStored.contains(task.id());
  }

  /**
   * Copies a record. The original record shares its bytes with a log entry that has many tasks.
   * Without the copy, that whole entry would stay in memory as long as this task is open.
   */
  private static TaskRecord copyTo(List<TaskRecord> changed, TaskRecord task) {
    TaskRecord copy = task.copy();
    changed.add(copy);
    return copy;
  }

  private Counters counters() {
    return new Counters(
        order, token, time, ended.firstKept(), ended.firstKnown(), ended.number(), paused());
  }

  /** Starts to restore a state from disk. Restore the pages and the open tasks next. */
  public static LedgerState restore(Counters counters) {
    LedgerState state = new LedgerState();
    state.order = counters.order();
    state.storedOrder = counters.order();
    state.token = counters.token();
    state.time = counters.time();
    state.paused.addAll(counters.paused());
    state.ended.restore(counters.firstKept(), counters.firstKnown(), counters.currentPage());
    return state;
  }

  public void restore(String name, TaskGroup group) {
    groups.restore(name, group);
  }

  public void restore(TaskRecord task) {
    if (ended.pageOf(task.id()) != EndedIndex.UNKNOWN) {
      ended.reopened(task.id());
    }
    open.put(task.id(), task);
    heapBytes += task.bytes();
  }
}
