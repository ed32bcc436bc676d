package dev.mesh.persistence.machine;

import dev.mesh.protocols.Bytes;

/**
 * One part of a {@link CompositeMachine}, such as the journal or the shared memory. Like a {@link
 * StateMachine} it is deterministic. All methods except {@link #answer} are called by the machine's
 * thread.
 *
 * <p>Each part has a fixed number from 0 to 15. All its commands, queries and keys have this number
 * in the high four bits of their first byte. Several parts can therefore share a log and a store.
 * The meaning of the low four bits is up to the part.
 */
public interface MachinePart {
  /** The largest number that a part may have. */
  int MAX_NUMBER = 15;

  /** Returns the part's number, from 0 to {@value #MAX_NUMBER}. */
  int number();

  /**
   * Applies one command and returns its answer. The part adds its changes to {@code changes} either
   * now or later in {@link #flush}.
   *
   * @param changes the changes of the whole entry, including those of its earlier commands
   * @throws IllegalStateException if this build cannot read the command; see {@link StateMachine}
   */
  Bytes apply(Bytes command, GroupChanges changes);

  /** Adds the remaining changes. Called once for each entry, after its last command. */
  void flush(GroupChanges changes);

  /**
   * Called when the changes of an entry are queued.
   *
   * @param writeNumber the number of the write; its changes are readable once {@link
   *     GroupStore#lastWritten} reaches this number
   */
  void onCommitted(long writeNumber);

  /**
   * Answers a query from the stored state, which contains everything that was applied before the
   * query. Thread-safe. May touch the disk.
   */
  Bytes answer(Bytes query);

  /** Drops everything cached in memory. Called when a snapshot has replaced the stored state. */
  void reset();
}
