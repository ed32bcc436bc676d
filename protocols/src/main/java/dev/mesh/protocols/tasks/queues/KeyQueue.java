package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Letter;
import java.util.Optional;

/**
 * The row of a key. Times are by the steady clock.
 *
 * @param head the id of the task that has the key; empty text while the key is idle
 * @param waiting the number of tasks behind the head
 * @param first no task in the queue has a lower number
 * @param next the number for the next task that joins
 * @param idleUntil when the state is removed; 0 if it is not
 * @param owed the answer for the caller of a stopped head, until nothing of that head works
 */
public record KeyQueue(
    Phase phase,
    String head,
    long waiting,
    long first,
    long next,
    Ttl ttl,
    long idleUntil,
    Optional<Letter.Returned> owed) {

  public static final KeyQueue IDLE = idle(new Ttl(0, ""), 0);

  /**
   * The time to live of a state.
   *
   * @param millis how long the state of the idle key is kept; 0 for ever
   * @param onlyKind the exact kind whose state this covers; empty text if it covers any state
   */
  public record Ttl(long millis, String onlyKind) {}

  /** The phases of a key. The order is part of the binary form. */
  public enum Phase {
    IDLE,
    /** The head is open. */
    BUSY,
    /** The head has failed. */
    BLOCKED,
    /** The head was stopped, and its run may still work. */
    STOPPING
  }

  public static KeyQueue idle(Ttl ttl, long until) {
    return new KeyQueue(Phase.IDLE, "", 0, 0, 0, ttl, until, Optional.empty());
  }

  public KeyQueue headedBy(String id) {
    return new KeyQueue(Phase.BUSY, id, waiting, first, next, ttl, 0, owed);
  }

  public KeyQueue with(Ttl other) {
    return new KeyQueue(phase, head, waiting, first, next, other, idleUntil, owed);
  }

  public KeyQueue in(Phase other) {
    return new KeyQueue(other, head, waiting, first, next, ttl, idleUntil, owed);
  }

  public KeyQueue owing(Optional<Letter.Returned> answer) {
    return new KeyQueue(phase, head, waiting, first, next, ttl, idleUntil, answer);
  }

  public KeyQueue joined() {
    return new KeyQueue(phase, head, waiting + 1, first, next + 1, ttl, idleUntil, owed);
  }

  /** Returns the row after a task has left, so that no task has a number below {@code lowest}. */
  public KeyQueue left(long lowest) {
    return new KeyQueue(phase, head, waiting - 1, lowest, next, ttl, idleUntil, owed);
  }

  /** Returns whether the key needs no row. */
  boolean isBlank() {
    return phase == Phase.IDLE && equals(IDLE);
  }

  public boolean isOver(long now) {
    return idleUntil != 0 && idleUntil <= now;
  }

  Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(64 + head.length()).constant(phase).text(head);
    out.i64(waiting).i64(first).i64(next).i64(ttl.millis()).i64(idleUntil);
    out.optional(owed, Letter::writeTo);
    return (ttl.onlyKind().isEmpty() ? out : out.text(ttl.onlyKind())).done();
  }

  static KeyQueue fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    KeyQueue row =
        new KeyQueue(
            in.constant(Phase.values()),
            in.text(),
            in.i64(),
            in.i64(),
            in.i64(),
            new Ttl(in.i64(), ""),
            in.i64(),
            in.optional(it -> (Letter.Returned) Letter.readFrom(it)));
    return in.hasMore() ? row.with(new Ttl(row.ttl().millis(), in.text())) : row;
  }
}
