package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.spec.Queueing;
import java.util.List;

/**
 * How far a task has come in the queues of its {@link Queueing}. A waiting task passes them in the
 * order of these components, after its own waits.
 *
 * @param number the task's number in the queue of its key
 * @param joinedAt when the task joined that queue, by the steady clock
 * @param isUnwanted whether the leader must cancel the task: it is superseded, or its caller stops
 *     it
 * @param round the task's place among the tenants, see {@link Rounds}; 0 if it has none
 * @param permits what the task has of its first limits; only the last may be a mere request
 */
public record Seat(
    Stage stage,
    long number,
    long joinedAt,
    boolean isUnwanted,
    long round,
    List<TaskRow.Permit> permits) {
  /**
   * How long a waiting task keeps its first permits. This also ends a deadlock between two tasks.
   */
  private static final long UNUSED_MILLIS = 30_000;

  static final Seat NONE = new Seat(Stage.OUTSIDE, 0, 0, false, 0, List.of());

  /** Where a task stands with a key. The order is part of the binary form. */
  public enum Stage {
    /** It has no key, or has not joined the queue yet. */
    OUTSIDE,
    QUEUED,
    /** It has the key. If it has failed, the key is blocked. */
    HEAD,
    /** It has left the queue, and must not run again. */
    PASSED,
    /** It is a proxy, and has asked for the cancel of its child. */
    STOPPING,
    /** It is a proxy, and knows the end of its child. */
    RETURNED
  }

  Seat at(Stage next) {
    return new Seat(next, number, joinedAt, isUnwanted, round, permits);
  }

  public Seat queued(long nextNumber, long now) {
    return new Seat(Stage.QUEUED, nextNumber, now, isUnwanted, round, permits);
  }

  public Seat unwanted() {
    return new Seat(stage, number, joinedAt, true, round, permits);
  }

  public Seat inRound(long next) {
    return new Seat(stage, number, joinedAt, isUnwanted, next, permits);
  }

  public Seat with(List<TaskRow.Permit> next) {
    return new Seat(stage, number, joinedAt, isUnwanted, round, next);
  }

  /** Returns the seat in a restored ledger, whose clock is so far ahead. */
  public Seat restored(long offset) {
    return new Seat(stage, number, joinedAt + offset, isUnwanted, 0, List.of());
  }

  public int heldPermits() {
    return permits.size() - (permits.isEmpty() || permits.get(permits.size() - 1).isHeld() ? 0 : 1);
  }

  void writeTo(BinaryWriter out) {
    out.constant(stage).i64(number).i64(joinedAt).flag(isUnwanted).i64(round);
    out.list(permits, (it, to) -> to.i64(it.ticket()).flag(it.isHeld()).i64(it.at()));
  }

  static Seat readFrom(BinaryReader in) {
    return new Seat(
        in.constant(Stage.values()),
        in.i64(),
        in.i64(),
        in.flag(),
        in.i64(),
        in.list(it -> new TaskRow.Permit(it.i64(), it.flag(), it.i64(), false)));
  }

  /** Returns when a waiting task gives its permits back. */
  public long yieldsAt() {
    return permits.get(0).at() + UNUSED_MILLIS;
  }
}
