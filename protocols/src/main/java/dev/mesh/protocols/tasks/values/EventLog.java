package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The latest events of one task, numbered from 1. Small events share a row, a block, so that a full
 * log has a bounded number of rows. An instance serves one read or one change, which ends with
 * {@link #store}.
 *
 * <p>The numbers may leap, see {@link #skipLostNumbers}. A block always begins at the number after
 * the last event of the block before, even if that number was skipped.
 */
public final class EventLog {
  /** A block takes further events up to this size, or up to a quarter of a smaller log. */
  private static final int BLOCK_BYTES = 4 * 1024;

  private final Streams all;
  private final Streams.Channel channel;
  private final Key headKey;
  private final Key blocks;
  private Account account;

  /** The numbers at which the oldest and the latest block begin. */
  private long first = 1;

  private long latestBlock = 1;
  private long last;
  private long bytes;
  private boolean skipsLostNumbers;
  private Bytes marks = Bytes.EMPTY;
  private final List<StreamEvent> added = new ArrayList<>();

  EventLog(Streams all, String id, Streams.Channel channel, Account account) {
    this.all = all;
    this.channel = channel;
    this.headKey = Streams.keyOf(Table.STREAMS, id, channel);
    this.blocks = Streams.keyOf(Table.STREAM_BLOCKS, id, channel);
    this.account = account;
  }

  EventLog(Streams all, String id, Streams.Channel channel, BinaryReader head) {
    this(all, id, channel, Account.readFrom(head));
    first = head.i64();
    latestBlock = head.i64();
    last = head.i64();
    bytes = head.i64();
    marks = head.bytes();
  }

  // ---- reading

  public Streams.Channel channel() {
    return channel;
  }

  public Account account() {
    return account;
  }

  public long bytes() {
    return bytes;
  }

  /** Returns the number of the oldest event that is kept. */
  public long first() {
    return first;
  }

  /** Returns the number of the latest event; 0 if there is none. */
  public long last() {
    return last;
  }

  /** Returns what the writer has stored with the log. */
  Bytes marks() {
    return marks;
  }

  private static List<StreamEvent> decode(Bytes block) {
    return new BinaryReader(block).list(StreamEvent::readFrom);
  }

  private List<StreamEvent> block(long start) {
    return all.rows.get(blocks.plus(start)).map(EventLog::decode).orElse(List.of());
  }

  private static long numberAfter(List<StreamEvent> block) {
    return block.get(block.size() - 1).number() + 1;
  }

  private static long bytesOf(List<StreamEvent> events) {
    return events.stream().mapToLong(StreamEvent::bytes).sum();
  }

  /** Returns the kept events after a number, in whole blocks up to about {@code maxBytes}. */
  public List<StreamEvent> after(long number, int maxBytes) {
    List<StreamEvent> events = new ArrayList<>();
    long size = 0;
    for (long start = blockWith(number + 1); number < last && start <= last && size < maxBytes; ) {
      List<StreamEvent> block = block(start);
      block.stream().filter(it -> it.number() > number).forEach(events::add);
      size += bytesOf(block);
      start = numberAfter(block);
    }
    return events;
  }

  /** Returns whether a leap in the kept part of the log has left this number out. */
  public boolean hasSkipped(long number) {
    return number >= first
        && number <= Math.min(last, all.floor())
        && block(blockWith(number)).stream().noneMatch(it -> it.number() == number);
  }

  private long blockWith(long number) {
    if (number >= latestBlock) {
      return latestBlock;
    }
    long[] start = {first};
    all.rows.scan(
        blocks.plus(first),
        blocks.plus(number + 1),
        true,
        (key, value) -> {
          start[0] = key.partsAfter(blocks).i64();
          return false;
        });
    return start[0];
  }

  /** Returns the latest event of any of these steps. */
  public Optional<StreamEvent> latestOf(Set<String> steps) {
    List<StreamEvent> found = new ArrayList<>();
    all.rows.scan(
        blocks.plus(first),
        blocks.plus(latestBlock + 1),
        true,
        (key, value) -> {
          decode(value).stream().filter(it -> steps.contains(it.step())).forEach(found::add);
          return found.isEmpty();
        });
    return found.stream().reduce((earlier, later) -> later);
  }

  // ---- changing

  /**
   * Lets further events skip the numbers that lost writes may have used, unless the log is newer
   * than the loss.
   *
   * @param age a fencing token or a time in microseconds; both pass {@link Streams#floor} at a loss
   */
  void skipLostNumbers(long age) {
    skipsLostNumbers = age <= all.floor();
  }

  public StreamEvent append(String step, long resetsFrom, Bytes data) {
    last = 1 + (skipsLostNumbers ? Math.max(last, all.floor()) : last);
    StreamEvent event = new StreamEvent(last, step, resetsFrom, data);
    added.add(event);
    return event;
  }

  void setMarks(Bytes other) {
    marks = other;
  }

  /** Writes the new events, and drops the oldest blocks that the log can spare. */
  public void store() {
    if (!added.isEmpty()) {
      long before = bytes;
      writeAdded();
      trim();
      all.space.add(account, bytes - before);
    }
    BinaryWriter head = account.writeTo(new BinaryWriter(64 + marks.length()));
    all.rows.put(
        headKey, head.i64(first).i64(latestBlock).i64(last).i64(bytes).bytes(marks).done());
    all.mayHaveRows = true;
  }

  private void writeAdded() {
    List<StreamEvent> block = new ArrayList<>(block(latestBlock));
    long size = bytesOf(block);
    for (StreamEvent event : added) {
      if (size >= Math.min(BLOCK_BYTES, all.maxBytes / 4)) {
        write(block);
        latestBlock = numberAfter(block);
        block.clear();
        size = 0;
      }
      block.add(event);
      size += event.bytes();
      bytes += event.bytes();
    }
    write(block);
    added.clear();
  }

  private void write(List<StreamEvent> block) {
    all.rows.put(
        blocks.plus(latestBlock),
        new BinaryWriter(8 + (int) bytesOf(block)).list(block, StreamEvent::writeTo).done());
  }

  private void trim() {
    while (bytes > all.maxBytes) {
      List<StreamEvent> oldest = block(first);
      if (bytes - bytesOf(oldest) < all.maxBytes) {
        return;
      }
      all.rows.delete(blocks.plus(first));
      bytes -= bytesOf(oldest);
      first = numberAfter(oldest);
    }
  }

  // ---- rows in the place of blocks, for a log without events

  /** Returns a row, whose numbers begin at 1; empty if there is none. */
  Bytes row(long number) {
    return all.rows.get(blocks.plus(number)).orElse(Bytes.EMPTY);
  }

  List<Bytes> rows() {
    return all.rows.first(blocks, Integer.MAX_VALUE).stream().map(Row::value).toList();
  }

  void putRow(long number, Bytes value) {
    int more = value.length() - row(number).length();
    all.rows.put(blocks.plus(number), value);
    all.space.add(account, more);
    bytes += more;
    latestBlock = Math.max(latestBlock, number);
  }

  long nextNumber() {
    return ++last;
  }

  // ---- the whole log

  /** Lets the log count for another account. */
  public void moveTo(Account other) {
    all.space.add(other, bytes);
    all.space.add(account, -bytes);
    account = other;
    store();
  }

  /** Gives the log to another task, which must have none of this channel. */
  public void giveTo(String id) {
    Key target = Streams.keyOf(Table.STREAM_BLOCKS, id, channel);
    for (Row block :
        all.rows.first(blocks.plus(first), blocks.plus(latestBlock + 1), Integer.MAX_VALUE)) {
      all.rows.put(target.plus(block.key().partsAfter(blocks).i64()), block.value());
      all.rows.delete(block.key());
    }
    all.rows.put(Streams.keyOf(Table.STREAMS, id, channel), all.rows.get(headKey).orElseThrow());
    all.rows.delete(headKey);
  }

  public void delete() {
    all.rows
        .first(blocks.plus(first), blocks.plus(latestBlock + 1), Integer.MAX_VALUE)
        .forEach(it -> all.rows.delete(it.key()));
    all.rows.delete(headKey);
    all.space.add(account, -bytes);
  }
}
