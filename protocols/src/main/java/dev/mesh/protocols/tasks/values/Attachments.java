package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.SignalBacklog;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.table.CompatKinds;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.KindTable;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.Streams.Channel;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps what a task has outside its record in step with that record: the uses of large values, the
 * rows of its tags, and its streams. Every change of an open, failed or archived task passes
 * through here, so no other rule counts references.
 */
public final class Attachments {
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final BufferedRows rows;
  private final CompatKinds compat;

  private final Space space;
  private final LargeValues values;
  private final Streams streams;
  private final Overflow overflow;

  public Attachments(
      CurrentEntry entry,
      LedgerBounds bounds,
      BufferedRows rows,
      KindTable kinds,
      CompatKinds compat) {
    this.entry = entry;
    this.bounds = bounds;
    this.rows = rows;
    this.compat = compat;

    space = new Space(rows, (kind, bytes) -> kinds.add(kind, Counter.OPEN_BYTES, bytes));
    values = new LargeValues(rows, space, entry::steady);
    streams = new Streams(rows, space, bounds.streamBytes());
    overflow = new Overflow(entry, bounds, values);
  }

  public Space space() {
    return space;
  }

  public LargeValues values() {
    return values;
  }

  public Streams streams() {
    return streams;
  }

  public SignalIds signalIds() {
    return new SignalIds(streams);
  }

  public ReplyLog replies() {
    return new ReplyLog(streams);
  }

  public BacklogRows backlogs() {
    return new BacklogRows(entry, rows, space, values);
  }

  public Overflow overflow() {
    return overflow;
  }

  public static Account accountOf(TaskRow task) {
    return new Account(task.kind(), task.record().isOpen());
  }

  /** Returns whether a task has tags, large values or a stream. */
  public boolean hasAny(TaskRow task) {
    return !task.spec().tags().isEmpty() || takesSpace(task);
  }

  private boolean takesSpace(TaskRow task) {
    return task.record().largeBytes() > 0 || streams.bytesOf(task.id()) > 0;
  }

  /** Returns whether a history has room for the large value of one more entry. */
  public boolean fits(History history, HistoryEntry next) {
    return next.largeBytes() == 0
        || !entry.ledgerHas(Behaviour.LARGE_VALUES)
        || history.largeBytes() + SignalBacklog.of(history).largeBytes() + next.largeBytes()
            <= bounds.largeBytes();
  }

  // ---- following a task

  public void added(TaskRow task) {
    if (entry.ledgerHas(Behaviour.LARGE_VALUES)) {
      use(task, 1);
      addTagRows(task);
      shelve(task);
    }
  }

  /** Lets go of all but the streams, which may pass to the next record of the task. */
  public void removed(TaskRow task) {
    if (entry.ledgerHas(Behaviour.LARGE_VALUES)) {
      use(task, -1);
      tagKeys(task).forEach(rows::delete);
      unshelve(task);
    }
  }

  public void replaced(TaskRow before, TaskRow after) {
    if (!before.record().isOpen() || !after.record().isOpen()) {
      removed(before);
      added(after);
      moveStreams(after);
      return;
    }
    if (!before.spec().tags().equals(after.spec().tags())) {
      tagKeys(before).forEach(rows::delete);
      addTagRows(after);
    }
    if (entry.ledgerHas(Behaviour.LARGE_VALUES)
        && before.record().largeBytes() + after.record().largeBytes() > 0) {
      Map<LargeValue, Integer> more = new LinkedHashMap<>();
      TaskRecord was = before.record();
      TaskRecord is = after.record();
      int[] changed = is.history().changedSince(was.history());
      is.largeValuesBeside(was, changed).forEach(it -> more.merge(it, 1, Integer::sum));
      was.largeValuesBeside(is, changed).forEach(it -> more.merge(it, -1, Integer::sum));
      more.values().removeIf(it -> it == 0);
      more.forEach((value, count) -> values.use(value, accountOf(after), count));
    }
  }

  private void use(TaskRow task, int sign) {
    for (LargeValue value : task.record().largeValues()) {
      values.use(value, accountOf(task), sign);
    }
  }

  private void addTagRows(TaskRow task) {
    tagKeys(task, entry.ledgerHas(Behaviour.TAG_PAIRS)).forEach(it -> rows.add(it, Bytes.EMPTY));
  }

  /** Returns the rows that a task has in the {@link TagIndex}. An older task has no pairs. */
  public List<Key> tagKeys(TaskRow task) {
    boolean withPairs = entry.ledgerHas(Behaviour.TAG_PAIRS);
    List<Key> keys = tagKeys(task, withPairs);
    boolean isOlder = withPairs && !keys.isEmpty() && rows.get(keys.get(0)).isEmpty();
    return isOlder ? tagKeys(task, false) : keys;
  }

  private static List<Key> tagKeys(TaskRow task, boolean withPairs) {
    return TagIndex.keysOf(task.record(), task.spec(), task.kind(), withPairs);
  }

  /** A failed task gives its space back last, and never while it blocks a key or is stuck. */
  public boolean isShelved(TaskRow task) {
    return task.record().isFailedOrStuck() && !task.needsOperator() && takesSpace(task);
  }

  private void shelve(TaskRow task) {
    if (isShelved(task)) {
      space.put(task.kind(), Space.Shelf.FAILED, itemOf(task));
    }
  }

  private void unshelve(TaskRow task) {
    if (isShelved(task)) {
      space.remove(task.kind(), Space.Shelf.FAILED, task.id(), task.since());
    }
  }

  public Space.Item itemOf(TaskRow ended) {
    TaskRecord task = ended.record();
    return new Space.Item(
        task.id(),
        ended.since(),
        task.order(),
        ended.page(),
        task.bytes() + streams.bytesOf(task.id()),
        task.largeBytes());
  }

  /** Takes over what a task has in another ledger, before a restore adds the task here. */
  public void copy(TaskRecord task, Attachments source, Runnable afterEach) {
    streams.copy(task.id(), source.streams);
    for (LargeValue value : task.largeValues()) {
      values.copy(value, source.values);
      afterEach.run();
    }
  }

  // ---- streams

  public void moveStreams(TaskRow task) {
    streams.of(task.id()).forEach(it -> it.moveTo(accountOf(task)));
  }

  public Optional<Chunks> chunksOf(String id, String kind) {
    return streams.find(id, Channel.CHUNKS).map(it -> chunksIn(it, kind));
  }

  private Chunks openChunks(TaskRow task) {
    EventLog log = streams.open(task.id(), Channel.CHUNKS, task.kind());
    if (log.last() == 0) { // all chunks so far may be lost
      log.skipLostNumbers(task.record().submittedAt() * 1_000); // in microseconds
    }
    return chunksIn(log, task.kind());
  }

  private Chunks chunksIn(EventLog log, String kind) {
    return new Chunks(log, compat.has(kind, Behaviour.TEXT_THAT_COUNTS));
  }

  /** Adds the chunks and the new replies among the commands of a run to the task's streams. */
  public void follow(TaskRow task, long token, List<StepCommand> commands) {
    History history = task.record().history();
    boolean hasChunk = false;
    for (StepCommand command : commands) {
      hasChunk = hasChunk || EntryNames.isChunk(command.name());
      if (command instanceof StepCommand.Store it) {
        replies().follow(task, it);
      }
    }
    Optional<Chunks> chunks =
        hasChunk ? Optional.of(openChunks(task)) : chunksOf(task.id(), task.kind());
    chunks.ifPresent(it -> it.follow(token, history, commands));
  }
}
