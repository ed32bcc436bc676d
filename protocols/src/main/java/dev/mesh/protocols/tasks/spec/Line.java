package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;

/**
 * A queue in a ledger. The same workers can run all tasks of a line, and the tasks become due in
 * the order of the line. So the leader only ever looks at the heads of the lines.
 *
 * @param requirement the binary form of a {@link Requirement}; empty for timers
 * @param shard the shard of tasks that are placed by hash; 0 for other tasks
 */
public record Line(Purpose purpose, Bytes requirement, int priority, int shard, Timing timing) {
  /** The priority of a ticket whose task no worker can run, see {@code Change.Shelve}. */
  public static final int SHELVED_PRIORITY = Byte.MIN_VALUE;

  public static final Line DEADLINES = new Line(Purpose.TIMER, Bytes.EMPTY, 0, 0, Timing.WALL);

  /** The tasks that must end because of another task, or give up a permit or a restriction. */
  public static final Line CHORES = new Line(Purpose.TIMER, Bytes.EMPTY, 0, 0, Timing.STEADY);

  /** The tasks that need {@code Change.Revisit} at a steady time. */
  public static final Line REVISITS = new Line(Purpose.TIMER, Bytes.EMPTY, 0, 1, Timing.STEADY);

  /** What the leader does with the head of a line. The order is part of the binary form. */
  public enum Purpose {
    /** Awards the task to a worker. */
    WORKER,
    /** Grants a permit to the task of another ledger. */
    TICKET,
    /** Nothing: the task is the first that needs a permit, and stands here to show its age. */
    LIMIT,
    /** Looks at the task. */
    TIMER
  }

  /** When the tasks of a line are due. The order is part of the binary form. */
  public enum Timing {
    /** Since their submission. */
    AT_ONCE,
    /** At a later time by the steady clock, see {@link Stamp}. */
    STEADY,
    /** At a later time by the wall clock. */
    WALL,
    /**
     * At once, in the order of their tenants' rounds. A position has its round in place of a time.
     */
    FAIR,
    /**
     * Since an event, in the order of their ranks. A position has its two times the other way
     * round. This timing and the next need level 3.
     */
    WOKEN,
    /** Like {@link #STEADY}, for tenants under a rate. A position has its round as its order. */
    FAIR_LATER
  }

  public Line with(Purpose other) {
    return new Line(other, requirement, priority, shard, timing);
  }

  public Line with(Timing other) {
    return new Line(purpose, requirement, priority, shard, other);
  }

  /** Returns one line for all lines whose tasks have the same workers and the same clock. */
  public Line market() {
    boolean isSteady = timing == Timing.AT_ONCE || timing == Timing.WOKEN;
    return new Line(purpose, requirement, 0, shard, isSteady ? Timing.STEADY : timing);
  }

  public boolean isFair() {
    return timing == Timing.FAIR;
  }

  /** Returns whether the tasks of this line have rounds, also if they wait for a rate. */
  public boolean hasRounds() {
    return isFair() || timing == Timing.FAIR_LATER;
  }

  /** Returns the one line for the tenants that have the same workers as this line. */
  public Line forTenants() {
    return new Line(purpose, requirement, 0, shard, Timing.FAIR);
  }

  public boolean isForRevisits() {
    return with(Timing.STEADY).equals(REVISITS);
  }

  /** Returns the present time by the clock of this line. */
  public long time(Stamp now) {
    return timing == Timing.WALL ? now.wall() : now.steady();
  }

  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(16 + requirement.length());
    return out.constant(purpose).bytes(requirement).u8(priority).i32(shard).constant(timing).done();
  }

  public static Line fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    Purpose purpose = in.constant(Purpose.values());
    return new Line(purpose, in.bytes(), (byte) in.u8(), in.i32(), in.constant(Timing.values()));
  }
}
