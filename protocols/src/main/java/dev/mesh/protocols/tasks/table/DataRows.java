package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The payloads and the histories that are too large for the first row of their task. A short
 * history shares one row with the payload. A long one is in segments of {@value #SEGMENT} entries,
 * of which a checkpoint writes only those that have changed. The long histories that were used last
 * also stay in the heap, so that a turn of their tasks reads none of them.
 */
final class DataRows {
  private static final int SEGMENT = 16;

  /** The heap of an entry beyond {@link History#bytes}, with its place in the index. */
  private static final int HEAP_OVERHEAD = 150;

  record Data(Bytes payload, List<HistoryEntry> entries) {}

  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final long cacheBytes;

  /** Histories that are in segments, as the rows have them. The least recently used is first. */
  private final Map<String, History> cache = new LinkedHashMap<>();

  private long cachedBytes;

  /**
   * @param cacheBytes the heap for the histories of all ledgers together
   */
  DataRows(BufferedRows rows, CurrentEntry entry, long cacheBytes) {
    this.rows = rows;
    this.entry = entry;
    this.cacheBytes = cacheBytes;
  }

  /** Returns whether a checkpoint would write a history in segments. */
  boolean needsSegments(History history) {
    return history.entries().size() > SEGMENT && allowsSegments();
  }

  boolean allowsSegments() {
    return entry.ledgerHas(Behaviour.HISTORY_SEGMENTS);
  }

  /** Returns whether the rows have a long history in the form of a lower feature level. */
  boolean lacksSegments(TaskRecord stored) {
    return needsSegments(stored.history()) && !isInSegments(stored);
  }

  Data read(String id) {
    BinaryReader in = new BinaryReader(rows.get(dataKey(id)).orElseThrow());
    Bytes payload = in.bytes();
    History history = History.readFrom(in);
    if (in.hasMore()) {
      history = Optional.ofNullable(cache.get(id)).orElseGet(() -> readSegments(id));
      remember(id, history);
    }
    return new Data(payload, history.entries());
  }

  private History readSegments(String id) {
    List<HistoryEntry> entries = new ArrayList<>();
    rows.forEach(
        Table.SEGMENTS.key().plus(id),
        (key, value) -> entries.addAll(new BinaryReader(value).list(HistoryEntry::readFrom)));
    return History.of(entries);
  }

  /**
   * Writes the data of a task.
   *
   * @param stored the record whose data the rows have now, if they have any
   */
  void write(TaskRecord task, Optional<TaskRecord> stored, boolean mayHaveSegments) {
    Optional<TaskRecord> inSegments = stored.filter(this::isInSegments);
    History before = inSegments.map(TaskRecord::history).orElse(History.NONE);
    History history = History.of(task.history().entries());
    Bytes payload = task.content().payload();
    if (!mayHaveSegments || !needsSegments(history)) {
      deleteSegments(task.id(), 0, before);
      BinaryWriter out = new BinaryWriter(task.bytes()).bytes(payload);
      history.writeTo(out);
      rows.put(dataKey(task.id()), out.done());
      return;
    }
    if (inSegments.filter(it -> it.content().payload().equals(payload)).isEmpty()) {
      BinaryWriter out = new BinaryWriter(payload.length() + 32).bytes(payload);
      History.NONE.writeTo(out);
      rows.put(dataKey(task.id()), out.flag(true).done());
    }
    deleteSegments(task.id(), segmentsOf(history), before);
    IntStream.concat(
            IntStream.of(history.changedSince(before)),
            IntStream.range(before.entries().size(), history.entries().size()))
        .map(position -> position / SEGMENT)
        .distinct()
        .filter(number -> number < segmentsOf(history))
        .forEach(number -> writeSegment(task.id(), number, history.entries()));
    remember(task.id(), history);
  }

  private void writeSegment(String id, int number, List<HistoryEntry> all) {
    List<HistoryEntry> some =
        all.subList(number * SEGMENT, Math.min(all.size(), (number + 1) * SEGMENT));
    BinaryWriter out = new BinaryWriter(some.stream().mapToInt(History::bytesOf).sum());
    rows.put(segmentKey(id, number), out.list(some, HistoryEntry::writeTo).done());
  }

  /** Deletes the data that the rows have of this record. */
  void delete(TaskRecord stored) {
    rows.delete(dataKey(stored.id()));
    if (isInSegments(stored)) {
      deleteSegments(stored.id(), 0, stored.history());
    }
  }

  private void deleteSegments(String id, int from, History stored) {
    IntStream.range(from, segmentsOf(stored)).forEach(it -> rows.delete(segmentKey(id, it)));
    forget(id);
  }

  /** A long history from a lower feature level has no segments until its task changes. */
  private boolean isInSegments(TaskRecord stored) {
    return needsSegments(stored.history())
        && (cache.containsKey(stored.id()) || rows.get(segmentKey(stored.id(), 0)).isPresent());
  }

  private static int segmentsOf(History history) {
    return (history.entries().size() + SEGMENT - 1) / SEGMENT;
  }

  private static Key dataKey(String id) {
    return Table.DATA.key().endingIn(id);
  }

  private static Key segmentKey(String id, int number) {
    return Table.SEGMENTS.key().plus(id).plus(number);
  }

  // ---- the cache

  /** Returns the heap that this ledger's cache may take. */
  long maxCachedBytes() {
    return cacheBytes / entry.ledger().count();
  }

  boolean isCached(String id) {
    return cache.containsKey(id);
  }

  static long heapBytesOf(History history) {
    return history.bytes() + (long) HEAP_OVERHEAD * history.entries().size();
  }

  private void remember(String id, History history) {
    forget(id);
    cache.put(id, history);
    cachedBytes += heapBytesOf(history);
    for (Iterator<History> oldest = cache.values().iterator(); cachedBytes > maxCachedBytes(); ) {
      cachedBytes -= heapBytesOf(oldest.next());
      oldest.remove();
    }
  }

  private void forget(String id) {
    History cached = cache.remove(id);
    cachedBytes -= cached == null ? 0 : heapBytesOf(cached);
  }
}
