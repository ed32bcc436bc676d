package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Stamp;

/**
 * One entry of the ledger's log: a batch of {@link Change}s from the leader's scheduler ({@code
 * Desk}), in order. Not thread-safe.
 *
 * <p>Binary form: a head with the {@link Stamp} and the {@link LedgerId}, and then each change, see
 * {@link ChangeCodec}.
 */
public final class LedgerEntry {

  /** The first byte of a stamped entry. An unstamped one begins with its time, and so with 0. */
  private static final int STAMPED = 1;

  private static final int HEAD_BYTES = 3 + 2 * Long.BYTES;

  /** The outcome of a change. The order is part of the binary form. */
  public enum Verdict {
    DONE,
    /** The same task is open under this id, or the task has the same signal already. */
    EXISTS,
    /** Another task is open under this id, or the task has another signal of this name. */
    CONFLICT,
    /** A task with this id has ended and is kept. */
    ENDED,
    /** A task with this id has ended and is no longer kept. */
    FORGOTTEN,
    /** The change came too late: the task has a newer award, or has ended. */
    STALE,
    /** The task names a predecessor that the ledger does not know. */
    NO_PREDECESSOR,
    /** There is no room for one more paused kind or step, or the task's limit is reached. */
    TOO_MANY,
    /** An earlier call has made this {@link Change.Post} or {@link Change.StartAgain}. */
    REPEATED;

    /** Returns the verdict on a change that has had its effect, or else has come too late. */
    public static Verdict doneIf(boolean hasEffect) {
      return hasEffect ? DONE : STALE;
    }
  }

  /** Gets the parts of an entry, in their order. */
  public interface Applier {
    /** Begins an entry that a leader has stamped. */
    void begin(Stamp stamp, LedgerId ledger);

    /** Begins an entry that has only a wall time: one of release 0.2, or of a restore. */
    void beginUnstamped(long wallMillis);

    Verdict apply(Change change);
  }

  private final BinaryWriter out;
  private final ChangeCodec codec = new ChangeCodec();
  private int changes;

  /**
   * Creates an empty entry.
   *
   * @param expectedBytes the size to reserve; the entry grows beyond it if necessary
   */
  public LedgerEntry(int expectedBytes) {
    out = new BinaryWriter(expectedBytes);
  }

  public boolean isEmpty() {
    return changes == 0;
  }

  public int size() {
    return changes;
  }

  /** Returns the size of the binary form. */
  public int bytes() {
    return HEAD_BYTES + out.length();
  }

  /** Returns the entry as a leader proposes it. */
  public Bytes toBytes(Stamp stamp, LedgerId ledger) {
    BinaryWriter head = new BinaryWriter(HEAD_BYTES + out.length()).u8(STAMPED);
    head.i64(stamp.wall()).i64(stamp.steady()).u8(ledger.number()).u8(ledger.count());
    return head.append(out.done()).done();
  }

  /** Returns the entry without a leader's stamp, see {@link Applier#beginUnstamped}. */
  public Bytes toUnstampedBytes(long wallMillis) {
    return new BinaryWriter(HEAD_BYTES + out.length()).i64(wallMillis).append(out.done()).done();
  }

  public void add(Change change) {
    codec.write(change, out);
    changes++;
  }

  // ---- reading

  /**
   * Applies the changes of an entry. Returns one byte for each change: the ordinal of its {@link
   * Verdict}.
   *
   * @throws UnreadableCommandException if this build cannot read a change; earlier ones are applied
   */
  public static Bytes apply(Bytes entry, Applier to) {
    try {
      return applyChanges(entry, to);
    } catch (MalformedException | IllegalArgumentException e) {
      throw new UnreadableCommandException(
          "a change of the ledger is unknown: " + e.getMessage(), e);
    }
  }

  private static Bytes applyChanges(Bytes entry, Applier to) {
    BinaryReader in = new BinaryReader(entry);
    if (entry.isEmpty() || entry.at(0) == 0) {
      to.beginUnstamped(in.i64());
    } else if (in.u8() == STAMPED) {
      to.begin(new Stamp(in.i64(), in.i64()), new LedgerId(in.u8(), in.u8()));
    } else {
      throw new MalformedException("the entry has the unknown form " + entry.at(0));
    }
    BinaryWriter verdicts = new BinaryWriter(64);
    ChangeCodec codec = new ChangeCodec();
    while (in.hasMore()) {
      verdicts.constant(to.apply(codec.read(in)));
    }
    return verdicts.done();
  }

  /** Reads the verdict on one change from the result of {@link #apply}. */
  public static Verdict verdict(Bytes verdicts, int change) {
    return VERDICTS[verdicts.at(change)];
  }

  private static final Verdict[] VERDICTS = Verdict.values();
}
