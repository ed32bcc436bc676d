package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Stamp;

/** The head of the entry that is being applied, or else of the latest entry, and its work. */
public final class CurrentEntry {
  private Stamp stamp = Stamp.ZERO;
  private LedgerId ledger = LedgerId.ONLY;
  private boolean isStamped;
  private int level = Build.BASE_LEVEL;
  private String task = "";

  /** The work that is left of the present lot. No replica's heap has an influence on it. */
  private long lotBytes;

  /** Begins an entry that a leader has stamped. */
  public void begin(Stamp next, LedgerId id) {
    restore(new Stamp(next.wall(), Math.max(next.steady(), steady())), id);
    isStamped = true;
  }

  /** Begins an entry of release 0.2 or of a restore, which has only a wall time. */
  public void beginUnstamped(long wallMillis) {
    stamp = stamp.advancedTo(wallMillis);
    isStamped = false;
  }

  /** Takes over the head of a stored entry. */
  public void restore(Stamp stored, LedgerId id) {
    stamp = stored;
    ledger = id;
  }

  public Stamp stamp() {
    return stamp;
  }

  public long steady() {
    return stamp.steady();
  }

  public long wall() {
    return stamp.wall();
  }

  public LedgerId ledger() {
    return ledger;
  }

  // ---- levels

  public boolean isStamped() {
    return isStamped;
  }

  /** Returns the highest feature level of any entry so far. */
  public int level() {
    return level;
  }

  /** Returns whether the level has risen. It never falls. */
  public boolean raiseLevel(int next) {
    boolean rises = next > level;
    level = Math.max(level, next);
    return rises;
  }

  /** Returns whether this entry has a behaviour. An entry without a stamp has none. */
  public boolean has(Behaviour behaviour) {
    return isStamped && ledgerHas(behaviour);
  }

  /** Returns whether the ledger has reached a behaviour. This also holds between entries. */
  public boolean ledgerHas(Behaviour behaviour) {
    return behaviour.isAt(level);
  }

  // ---- work

  /** Names the task that a rule works on, for the report of a fault; empty text for none. */
  public void workOn(String id) {
    task = id;
  }

  public String task() {
    return task;
  }

  public void beginLot(long bytes) {
    lotBytes = bytes;
  }

  public boolean hasRoomInLot() {
    return lotBytes > 0;
  }

  public void charge(long bytes) {
    lotBytes -= bytes;
  }
}
