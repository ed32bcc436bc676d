package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.spec.IdHash;
import dev.mesh.protocols.tasks.values.Streams.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The ids of a task's signals that its history no longer has. They are a hash table whose buckets
 * are the rows of a stream, so they are counted, restored, handed on and deleted with the task's
 * other streams. A look-up reads one bucket, and a full table takes under 2 MiB.
 */
public final class SignalIds {
  /** A task knows at least the ids of its latest so many signals. */
  public static final int KEPT = 100_000;

  /** A signal may stay in its history while all others of a full history overtake it. */
  private static final int WINDOW = KEPT + History.MAX / 2;

  private static final int BUCKETS = 1_024;

  /** Chance never fills a bucket to this size, which is nine times the mean. */
  private static final int MAX_IN_BUCKET = 1_024;

  /**
   * A remembered id.
   *
   * @param number counts the ids of the table, and may wrap around
   */
  private record Known(long hash, int checksum, int number) {
    static final int BYTES = 16;
  }

  private final Streams streams;

  SignalIds(Streams streams) {
    this.streams = streams;
  }

  /** Returns the checksum of the signal whose id was the entry {@code sent}. */
  public Optional<Integer> find(String task, String sent) {
    return streams
        .find(task, Channel.IDS)
        .flatMap(table -> {
          IdHash hash = IdHash.of(sent);
          return read(table, bucketOf(hash)).stream()
              .filter(it -> it.hash() == hash.low())
              .findFirst();
        })
        .map(Known::checksum);
  }

  /** Returns the hash by which a table knows an id. */
  public static long hashOf(String name) {
    return IdHash.of(name).low();
  }

  /** Returns the hashes of the latest ids of a task. */
  public List<Long> latest(String task, int count) {
    EventLog table = streams.find(task, Channel.IDS).orElse(null);
    return table == null
        ? List.of()
        : table.rows().stream()
            .flatMap(row -> read(row).stream())
            .filter(it -> (int) table.last() - it.number() < count)
            .map(Known::hash)
            .toList();
  }

  /** Remembers the ids that an open task loses with its next history. */
  public void keepLost(String task, String kind, History before, History after) {
    List<HistoryEntry> lost =
        before.entries().stream()
            .filter(it -> EntryKind.SENT.matches(it.name()) && !after.has(it.name()))
            .toList();
    if (lost.isEmpty()) {
      return;
    }
    EventLog table = streams.open(task, Channel.IDS, kind);
    Map<Long, List<Known>> buckets = new TreeMap<>();
    for (HistoryEntry sent : lost) {
      IdHash hash = IdHash.of(sent.name());
      buckets
          .computeIfAbsent(bucketOf(hash), it -> read(table, it))
          .add(new Known(hash.low(), Requests.checksumIn(sent), (int) table.nextNumber()));
    }
    buckets.forEach((bucket, ids) -> write(table, bucket, ids));
    table.store();
  }

  /** Remembers an id that no history has, for an open task. */
  public void add(String task, String kind, String name, int checksum) {
    EventLog table = streams.open(task, Channel.IDS, kind);
    IdHash hash = IdHash.of(name);
    List<Known> ids = read(table, bucketOf(hash));
    ids.add(new Known(hash.low(), checksum, (int) table.nextNumber()));
    write(table, bucketOf(hash), ids);
    table.store();
  }

  private static long bucketOf(IdHash hash) {
    return 1L + Math.floorMod(hash.high(), BUCKETS);
  }

  private static List<Known> read(EventLog table, long bucket) {
    return read(table.row(bucket));
  }

  private static List<Known> read(Bytes row) {
    List<Known> ids = new ArrayList<>();
    BinaryReader in = new BinaryReader(row);
    while (in.hasMore()) {
      ids.add(new Known(in.i64(), in.i32(), in.i32()));
    }
    return ids;
  }

  private static void write(EventLog table, long bucket, List<Known> ids) {
    BinaryWriter out = new BinaryWriter(Known.BYTES * ids.size());
    ids.stream()
        .skip(Math.max(0, ids.size() - MAX_IN_BUCKET))
        .filter(it -> (int) table.last() - it.number() < WINDOW)
        .forEach(it -> out.i64(it.hash()).i32(it.checksum()).i32(it.number()));
    table.putRow(bucket, out.done());
  }

  /** Adds up the buckets of a task, for the invariants. */
  public long countBytes(String task) {
    long sum = 0;
    for (Bytes row : streams.find(task, Channel.IDS).map(EventLog::rows).orElse(List.of())) {
      sum += row.length();
    }
    return sum;
  }
}
