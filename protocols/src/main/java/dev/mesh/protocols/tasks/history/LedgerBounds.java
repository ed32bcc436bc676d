package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.tasks.data.LargeValue;

/**
 * The bounds of a ledger. They are constants of the protocol, so all replicas must have the same
 * ones: peers use {@link #DEFAULT}, and simulations set them low in order to meet them often.
 *
 * @param historyEntries the most entries of each author in a history
 * @param historyBytes the most bytes in the names and values of each author's entries
 * @param previews the most entries of a history that users see, at least 3
 * @param previewBytes the bytes that the values of these entries share
 * @param pageBytes the size of the part of a history that an award carries
 * @param entryBytes the size at which the leader begins the next log entry
 * @param lot the number of small tasks that one kind of work may touch in one entry, see {@link
 *     #TOUCH_BYTES}
 * @param copiedBytes the largest result of which each successor gets a copy of its own
 * @param shown the most tasks of a limit's queue that stand in the ledger's lines at once
 * @param lines the most lines of waiting tasks
 * @param pausedKinds the most kinds that are paused at once
 * @param pageWeight the weight at which a page of ended tasks is closed
 * @param droppedIds the most dropped tasks whose ids the ledger remembers
 * @param keyQueue the number of tasks behind the head of a key at which further ones are refused
 * @param largeBytes the most bytes in the large values of a history
 * @param streamBytes how much of its stream a task keeps, and how much of its replies
 */
public record LedgerBounds(
    int historyEntries,
    int historyBytes,
    int previews,
    int previewBytes,
    int pageBytes,
    int entryBytes,
    int lot,
    int copiedBytes,
    int shown,
    int lines,
    int pausedKinds,
    int pageWeight,
    int droppedIds,
    int keyQueue,
    int largeBytes,
    int streamBytes) {

  /** Touching a task counts as much work as reading and writing this many of its bytes. */
  public static final int TOUCH_BYTES = 4 * 1024;

  private static final int MAX_BACKGROUND_LOT = 250;

  public static final LedgerBounds DEFAULT =
      new LedgerBounds(
          History.MAX,
          History.MAX_BYTES,
          /* previews= */ 2_000,
          /* previewBytes= */ 16 * 1024,
          /* pageBytes= */ 128 * 1024,
          /* entryBytes= */ 256 * 1024,
          /* lot= */ 1_000,
          /* copiedBytes= */ 64,
          /* shown= */ 64,
          /* lines= */ 100_000,
          /* pausedKinds= */ 100,
          /* pageWeight= */ 64 * 1024,
          /* droppedIds= */ 500_000,
          /* keyQueue= */ 100_000,
          LargeValue.MAX_HISTORY_BYTES,
          /* streamBytes= */ 4 << 20);

  /** Returns the work of one lot, in bytes. */
  public long lotBytes() {
    return (long) lot * TOUCH_BYTES;
  }

  /**
   * Returns the work of a lot that nobody waits for. It is smaller, because every other task waits
   * for the entries that carry such lots.
   */
  public long backgroundBytes() {
    return (long) Math.min(lot, MAX_BACKGROUND_LOT) * TOUCH_BYTES;
  }
}
