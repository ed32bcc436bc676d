package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.List;
import java.util.Optional;

/**
 * The key of a task. Tasks with the same key run one at a time, in order, and share a state. Their
 * ids begin with the key and {@link #MARK}, so one ledger has them all.
 *
 * @param ttlMillis how long the state outlives the key's last task; 0 leaves that as it is
 * @param waitMillis how long a child waits for the key while its ancestors hold keys, see {@link
 *     #hasOwnWait}
 * @param caller present if a handler has started the task
 */
public record Serial(
    String key, Mode mode, long ttlMillis, long waitMillis, Optional<Caller> caller) {

  /** Ends the key in an id. No id of release 0.3 has this character. */
  public static final char MARK = '~';

  public static final long DEFAULT_WAIT_MILLIS = 60_000;

  /** What a task does about one of the same key, kind and mode. The order is stored. */
  public enum Mode {
    /** Runs after that task. */
    QUEUE,
    /** Replaces that task, unless a worker has had it. */
    DEBOUNCE,
    /** Is dropped while that task is open, or blocks the key. */
    SINGLETON
  }

  /**
   * The proxy of a child in its parent's ledger.
   *
   * @param heldKeys the keys of the ancestors that may wait for the child
   * @param isExact whether the parent is exact; false below level 4
   * @param waitsForFix whether the child inherits that choice; false below level 5
   */
  public record Caller(
      String task,
      boolean isAttached,
      List<String> heldKeys,
      boolean isExact,
      boolean waitsForFix) {
    private static final int ATTACHED = 1;
    private static final int EXACT = 2;
    private static final int WAITS_FOR_FIX = 4;

    private void writeTo(BinaryWriter out) {
      out.text(task)
          .u8(
              (isAttached ? ATTACHED : 0)
                  | (isExact ? EXACT : 0)
                  | (waitsForFix ? WAITS_FOR_FIX : 0))
          .texts(heldKeys);
    }

    private static Caller readFrom(BinaryReader in) {
      String task = in.text();
      int flags = in.u8();
      return new Caller(
          task,
          (flags & ATTACHED) != 0,
          List.copyOf(in.texts()),
          (flags & EXACT) != 0,
          (flags & WAITS_FOR_FIX) != 0);
    }
  }

  public static Serial of(String key, Mode mode) {
    return new Serial(key, mode, 0, DEFAULT_WAIT_MILLIS, Optional.empty());
  }

  /** Returns the key with which an id begins. A child of a keyed task has that beginning, too. */
  public static Optional<String> keyOf(String id) {
    int mark = id.indexOf(MARK);
    return mark < 0 ? Optional.empty() : Optional.of(id.substring(0, mark));
  }

  /** Returns the name that the calls about a task share with those whose order they must keep. */
  public static String laneOf(String id) {
    return keyOf(id).map(key -> key + MARK).orElse(id);
  }

  public Serial calledBy(Caller other) {
    return new Serial(key, mode, ttlMillis, waitMillis, Optional.of(other));
  }

  /** Returns whether the task has named a bound for its wait. From level 3 on, only that counts. */
  public boolean hasOwnWait() {
    return waitMillis != DEFAULT_WAIT_MILLIS;
  }

  public boolean isAttached() {
    return caller.isPresent() && caller.get().isAttached();
  }

  public boolean hasExactCaller() {
    return caller.isPresent() && caller.get().isExact();
  }

  public List<String> heldKeys() {
    return caller.map(Caller::heldKeys).orElse(List.of());
  }

  void writeTo(BinaryWriter out) {
    out.text(key).constant(mode).i64(ttlMillis).i64(waitMillis);
    out.optional(caller, Caller::writeTo);
  }

  static Serial readFrom(BinaryReader in) {
    return new Serial(
        in.text(), in.constant(Mode.values()), in.i64(), in.i64(), in.optional(Caller::readFrom));
  }
}
