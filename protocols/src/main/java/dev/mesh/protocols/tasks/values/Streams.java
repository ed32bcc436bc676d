package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The streams of a ledger's tasks. A task has one {@link EventLog} for its chunks, one for its
 * replies, and one that holds its {@link SignalIds}.
 */
public final class Streams {
  /** The logs of a task. */
  public enum Channel {
    CHUNKS,
    REPLIES,
    IDS
  }

  private static final Key FLOOR = Table.COUNTERS.key().plus("streams");

  final BufferedRows rows;
  final Space space;
  final int maxBytes;

  /** False if no task has a stream, which spares each task a read when it ends. */
  boolean mayHaveRows;

  /** The time of the latest loss of writes, in microseconds; 0 if there was none. */
  private long floor;

  /**
   * @param maxBytes how much a log keeps of its latest events, at least
   */
  public Streams(BufferedRows rows, Space space, int maxBytes) {
    this.rows = rows;
    this.space = space;
    this.maxBytes = maxBytes;
    this.floor = rows.get(FLOOR).map(it -> new BinaryReader(it).i64()).orElse(0L);
    this.mayHaveRows = !rows.first(Table.STREAMS.key(), 1).isEmpty();
  }

  long floor() {
    return floor;
  }

  /** Lets the streams of all present tasks go on above {@code next}, a time in microseconds. */
  public void raiseFloor(long next) {
    if (next > floor) {
      floor = next;
      rows.put(FLOOR, new BinaryWriter(Long.BYTES).i64(floor).done());
    }
  }

  static Key keyOf(Table table, String id, Channel channel) {
    return table.key().plus(id).plus(channel.name());
  }

  public Optional<EventLog> find(String id, Channel channel) {
    return mayHaveRows
        ? rows.get(keyOf(Table.STREAMS, id, channel))
            .map(it -> new EventLog(this, id, channel, new BinaryReader(it)))
        : Optional.empty();
  }

  /** Returns a log of an open task, which may be new. */
  public EventLog open(String id, Channel channel, String kind) {
    return find(id, channel)
        .orElseGet(() -> new EventLog(this, id, channel, new Account(kind, true)));
  }

  /** Returns the logs that a task has. */
  public List<EventLog> of(String id) {
    return mayHaveRows
        ? Stream.of(Channel.values()).flatMap(it -> find(id, it).stream()).toList()
        : List.of();
  }

  public long bytesOf(String id) {
    long sum = 0;
    for (EventLog log : of(id)) {
      sum += log.bytes();
    }
    return sum;
  }

  /** Takes the logs of a task over from another ledger, for a restore. */
  public void copy(String id, Streams source) {
    if (!source.of(id).isEmpty()) {
      source.rows.forEach(Table.STREAMS.key().plus(id), rows::put);
      source.rows.forEach(Table.STREAM_BLOCKS.key().plus(id), rows::put);
      mayHaveRows = true;
      of(id).forEach(it -> space.add(it.account(), it.bytes()));
    }
  }
}
