package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.spec.Queueing;
import java.util.List;

/**
 * How far a task has come in the queues of its {@link Queueing}. After its own waits, a task passes
 * the queue of its key, its lane, and the queues of its limits.
 *
 * @param number the task's number in the queue of its key
 * @param joinedAt when the task joined that queue, by the steady clock; 0 if its wait has no bound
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
    List<TaskRow.Permit> permits,
    Arrival arrival,
    LaneSeat lane) {

  /**
   * How long a waiting task keeps its first permits. This also ends a deadlock between two tasks.
   */
  static final long UNUSED_MILLIS = 30_000;

  /** The number of a clean-up that has got the key from its task. */
  private static final long INHERITED = -1;

  static final Seat NONE =
      new Seat(Stage.OUTSIDE, 0, 0, false, 0, List.of(), Arrival.NONE, LaneSeat.NONE);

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

  /**
   * What keeps the place of a task with a key, from level 3 on.
   *
   * @param number orders the tasks that wait for predecessors by their acceptance; otherwise 0
   * @param overtakenUpTo the tasks with lower numbers in the queue have overtaken the first task
   *     that this one replaces; 0 if none has
   * @param delayedUntil the time of the task's row among the delays of its key; 0 if it has none
   */
  public record Arrival(long number, long overtakenUpTo, long delayedUntil) {
    static final Arrival NONE = new Arrival(0, 0, 0);

    public Arrival overtakenUpTo(long next) {
      return new Arrival(number, next, delayedUntil);
    }

    public Arrival delayedUntil(long next) {
      return new Arrival(number, overtakenUpTo, next);
    }
  }

  Seat at(Stage next) {
    return new Seat(next, number, joinedAt, isUnwanted, round, permits, arrival, lane);
  }

  public Seat queued(long nextNumber, long now) {
    return new Seat(Stage.QUEUED, nextNumber, now, isUnwanted, round, permits, arrival, lane);
  }

  /** Returns the seat of a clean-up that gets the key from its task. */
  public Seat inherited() {
    return new Seat(Stage.HEAD, INHERITED, joinedAt, isUnwanted, round, permits, arrival, lane);
  }

  public boolean isInherited() {
    return number == INHERITED;
  }

  public Seat unwanted() {
    return new Seat(stage, number, joinedAt, true, round, permits, arrival, lane);
  }

  public Seat inRound(long next) {
    return new Seat(stage, number, joinedAt, isUnwanted, next, permits, arrival, lane);
  }

  public Seat with(List<TaskRow.Permit> next) {
    return new Seat(stage, number, joinedAt, isUnwanted, round, next, arrival, lane);
  }

  public Seat with(Arrival next) {
    return new Seat(stage, number, joinedAt, isUnwanted, round, permits, next, lane);
  }

  public Seat with(LaneSeat next) {
    return new Seat(stage, number, joinedAt, isUnwanted, round, permits, arrival, next);
  }

  /** Returns the seat in a restored ledger, whose clock is so far ahead. */
  public Seat restored(long offset) {
    long joined = joinedAt == 0 && stage == Stage.QUEUED ? 0 : joinedAt + offset;
    return new Seat(
        stage, number, joined, isUnwanted, 0, List.of(), arrival.delayedUntil(0), LaneSeat.NONE);
  }

  public int heldPermits() {
    return permits.size() - (permits.isEmpty() || permits.get(permits.size() - 1).isHeld() ? 0 : 1);
  }

  /** Returns when a waiting task gives its permits back. */
  public long yieldsAt() {
    return permits.get(0).at() + UNUSED_MILLIS;
  }

  /** Returns when a waiting task with permits may ask for its limits in another order. */
  public long reordersAt() {
    return permits.get(0).at() + lane.patienceMillis();
  }

  /** A seat is the end of its row, and has the fields of level 3 only if it needs them. */
  void writeTo(BinaryWriter out) {
    out.constant(stage).i64(number).i64(joinedAt).flag(isUnwanted).i64(round);
    out.list(permits, (it, to) -> to.i64(it.ticket()).flag(it.isHeld()).i64(it.at()));
    if (!arrival.equals(Arrival.NONE) || !lane.equals(LaneSeat.NONE)) {
      lane.writeTo(
          out.i64(arrival.number()).i64(arrival.overtakenUpTo()).i64(arrival.delayedUntil()));
    }
  }

  static Seat readFrom(BinaryReader in) {
    return new Seat(
        in.constant(Stage.values()),
        in.i64(),
        in.i64(),
        in.flag(),
        in.i64(),
        in.list(it -> new TaskRow.Permit(it.i64(), it.flag(), it.i64(), false)),
        in.hasMore() ? new Arrival(in.i64(), in.i64(), in.i64()) : Arrival.NONE,
        in.hasMore() ? LaneSeat.readFrom(in) : LaneSeat.NONE);
  }
}
