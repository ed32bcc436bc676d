package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The log entries of a leader that are not committed yet. Changes are added to the latest entry
 * (the draft) until that entry is full or is proposed to the log. An entry is full at a size in its
 * binary form, or when its changes add up to one lot of work. Only its last change may pass that
 * size, and only its first may be more than a lot.
 */
public final class Drafts {
  /** With so many bytes waiting for the log, calls and results are dropped; senders repeat them. */
  private static final int MAX_WAITING_BYTES = 48 << 20;

  /**
   * The shortest time between two proposals while an entry is uncommitted, so that entries batch
   * more tasks and need fewer syncs. A full entry does not wait.
   */
  private static final long ENTRY_EVERY_NANOS = 4_000_000;

  private static final int MAX_UNDER_WAY = 8;

  /** For so long after a proposal, changes that are not urgent wait for one that is. */
  public static final long LINGER_NANOS = 20_000_000;

  /** So many changes are worth a commit, even if none is urgent. */
  private static final int MAX_LINGERING = 16;

  /**
   * A change to a long history in the heap counts this many times less than its size. It still
   * counts, because a replica that has just started must read that history.
   */
  private static final int APPENDS_PER_REWRITE = 64;

  /** Runs after a change was committed. */
  @FunctionalInterface
  public interface AfterCommit {
    void run(Verdict verdict);
  }

  /**
   * A log entry that is still growing, with one action for each change. The actions run when the
   * entry is committed.
   */
  public static final class Draft {
    public final LedgerEntry entry;
    private final List<AfterCommit> actions = new ArrayList<>();

    /** The large tasks that the work includes already. */
    private final Set<String> weighed = new HashSet<>(0);

    private long work;
    private int notUrgent;

    Draft(int expectedBytes) {
      entry = new LedgerEntry(expectedBytes);
    }

    /** Sets the action to run when the most recently added change is committed. */
    public void then(AfterCommit action) {
      actions.add(action);
    }

    /** Lets the most recently added change wait a moment for the commit of another one. */
    public void markNotUrgent() {
      notUrgent++;
    }
  }

  /** Entries that the log does not have yet, oldest first. */
  private final Deque<Draft> waiting = new ArrayDeque<>();

  /** Entries in the log that are not committed, oldest first. */
  private final Deque<Draft> proposed = new ArrayDeque<>();

  /** The size to reserve for the next entry: a little more than the size of the previous entry. */
  private int usualBytes = 1024;

  private final LedgerState state;
  private final LedgerBounds bounds;

  public Drafts(LedgerState state) {
    this.state = state;
    this.bounds = state.bounds();
  }

  /** Returns the entry for a change that touches little. */
  public Draft latest() {
    return latest(LedgerBounds.TOUCH_BYTES);
  }

  /** Returns the entry for a change with so much work, see {@link LedgerBounds#lotBytes}. */
  public Draft latest(long work) {
    Draft last = waiting.peekLast();
    if (last == null || isFull(last, work)) {
      last = next();
    }
    last.work += work;
    return last;
  }

  private boolean isFull(Draft draft, long more) {
    return !draft.entry.isEmpty()
        && (draft.entry.bytes() >= bounds.entryBytes() || draft.work + more > bounds.lotBytes());
  }

  /** Returns the work of giving a task's key, with its state, to the next task. */
  public long workOfPassingOn(TaskRow task) {
    if (!task.isHead()) {
      return 0;
    }
    String key = task.spec().serial().orElseThrow().key();
    return state
        .keys()
        .next(key)
        .flatMap(state::findBrief)
        .map(it -> (long) it.weight() + state.keys().state(key).length())
        .orElse(0L);
  }

  /** Returns the work of adding a task, which looks up its predecessors and writes to each. */
  public static long workOfAdding(TaskContent task) {
    int predecessors = task.hasPredecessors() ? task.readSpec().after().tasks().size() : 0;
    return (1L + predecessors) * LedgerBounds.TOUCH_BYTES + task.length();
  }

  /** Begins an entry, for a change that may fill one by itself. */
  public Draft next() {
    waiting.add(new Draft(usualBytes));
    return waiting.getLast();
  }

  /** Returns the entry for a change that reads and writes a task. */
  public Draft latest(TaskRow task, long more) {
    return latest(task.id(), workOf(task.id(), task.bytes()), LedgerBounds.TOUCH_BYTES + more);
  }

  /** Returns the entry for a change that goes through the whole history. */
  public Draft latestToRewrite(TaskRow task, long more) {
    return latest(task.id(), task.bytes(), LedgerBounds.TOUCH_BYTES + more);
  }

  public Draft latestForAward(Position task) {
    return latest((long) LedgerBounds.TOUCH_BYTES + workOf(task.id(), task.bytes()));
  }

  private int workOf(String id, int bytes) {
    return bytes > LedgerBounds.TOUCH_BYTES && state.hasSegmentsInHeap(id)
        ? Math.max(LedgerBounds.TOUCH_BYTES, bytes / APPENDS_PER_REWRITE)
        : bytes;
  }

  /** Returns the entry for a change that the task's parent learns of, too. */
  public Draft latestWithParent(TaskRow task, long more) {
    Optional<TaskRow> parent = state.children().parentOf(task).flatMap(state::findBrief);
    return parent.isEmpty()
        ? latest(
            task.id(), task.weight() - LedgerBounds.TOUCH_BYTES, LedgerBounds.TOUCH_BYTES + more)
        : latest(
            parent.get().id(),
            workOf(parent.get().id(), parent.get().bytes()),
            task.weight() + more);
  }

  /** Counts the size of a task once in an entry, however many changes concern that task. */
  private Draft latest(String id, int bytes, long more) {
    if (bytes < LedgerBounds.TOUCH_BYTES) {
      return latest(bytes + more);
    }
    Draft last = waiting.peekLast();
    if (last != null
        && last.weighed.contains(id)
        && !isFull(last, more - Math.max(0, bytes - bounds.lotBytes() / 2))) {
      last.work += more;
      return last;
    }
    Draft draft = latest(bytes + more);
    draft.weighed.add(id);
    return draft;
  }

  /** Returns whether the log is so far behind that the leader should take no more large changes. */
  public boolean isCongested() {
    return (long) waiting.size() * 2 * bounds.entryBytes() >= MAX_WAITING_BYTES
        && waiting.stream().mapToLong(it -> it.entry.bytes()).sum() >= MAX_WAITING_BYTES;
  }

  /**
   * Returns whether the next entry should go to the log now, or should first collect more changes.
   */
  public boolean isDue(long sinceLastNanos) {
    boolean hasFullEntry = waiting.size() > 1;
    return proposed.isEmpty()
        || (proposed.size() < MAX_UNDER_WAY
            && (hasFullEntry || sinceLastNanos >= ENTRY_EVERY_NANOS));
  }

  /** Returns whether a few changes wait for the log, and none of them is urgent. */
  public boolean canLinger() {
    if (waiting.size() != 1) {
      return false;
    }
    Draft only = waiting.getFirst();
    return only.notUrgent > 0
        && only.notUrgent < MAX_LINGERING
        && only.notUrgent == only.entry.size();
  }

  public boolean isEmpty() {
    return waiting.isEmpty() && proposed.isEmpty();
  }

  /** Returns the next entry for the log, if there is one. */
  public Optional<Bytes> take(Stamp now, LedgerId ledger) {
    Draft next = waiting.poll();
    if (next == null) {
      return Optional.empty();
    }
    proposed.add(next);
    if (next.actions.size() != next.entry.size()) {
      throw new IllegalStateException(
          "%s changes have %s actions".formatted(next.entry.size(), next.actions.size()));
    }
    Bytes entry = next.entry.toBytes(now, ledger);
    usualBytes = entry.length() + entry.length() / 4;
    return Optional.of(entry);
  }

  /** Puts back the entry that was taken last, because the log has no room for it now. */
  public void putBack() {
    waiting.addFirst(proposed.removeLast());
  }

  /** Returns the number of entries in the log that are not committed yet. */
  int proposed() {
    return proposed.size();
  }

  /** Runs the follow-up actions of the oldest proposed entry, which is now committed. */
  public void committed(Bytes verdicts, Consumer<RuntimeException> onFault) {
    List<AfterCommit> actions = proposed.remove().actions;
    for (int i = 0; i < actions.size(); i++) {
      try {
        actions.get(i).run(LedgerEntry.verdict(verdicts, i));
      } catch (RuntimeException e) {
        onFault.accept(e);
      }
    }
  }
}
