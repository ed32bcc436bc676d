package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.tasks.spec.IdHash;
import java.util.Arrays;

/**
 * An index from the id of an ended task to its page in {@link EndedTasks}. It is a hash table with
 * open addressing, and stores a 128-bit hash in place of the id: about 40 bytes for each task. Not
 * thread-safe.
 */
final class EndedIndex {
  /** The page of an id that is not in the index. */
  static final int UNKNOWN = 0;

  /** Marks the slot of a removed id. A search must go on past it. */
  private static final int REMOVED = Integer.MAX_VALUE;

  private static final int MIN_SLOTS = 1024;

  private long[] high = new long[MIN_SLOTS];
  private long[] low = new long[MIN_SLOTS];

  /**
   * The page number in each slot: {@link #UNKNOWN} for a free slot, and negated for a task that did
   * not complete.
   */
  private int[] pages = new int[MIN_SLOTS];

  private int used;

  /** Returns the page of a task, or {@link #UNKNOWN}. */
  int get(IdHash id) {
    int page = pages[slot(id.high(), id.low())];
    return page == REMOVED ? UNKNOWN : Math.abs(page);
  }

  /** Returns the slot of an id, or a free slot. The next change may move the id. */
  int slotOf(IdHash id) {
    return slot(id.high(), id.low());
  }

  void remove(IdHash id) {
    if (get(id) != UNKNOWN) {
      insert(id.high(), id.low(), REMOVED);
    }
  }

  /** Returns whether a task is in the index and did not complete. */
  boolean endedWithoutCompleting(IdHash id) {
    return pages[slot(id.high(), id.low())] < 0;
  }

  /**
   * Records the page of a task, in place of an earlier page.
   *
   * @param completed whether the task has completed successfully
   * @param firstKnown the first page whose ids must stay in the index; entries of earlier pages may
   *     be dropped
   */
  void put(IdHash id, int page, boolean completed, int firstKnown) {
    if (used >= pages.length / 3 * 2) {
      rebuild(firstKnown);
    }
    insert(id.high(), id.low(), completed ? page : -page);
  }

  private void insert(long h, long l, int page) {
    int slot = slot(h, l);
    if (pages[slot] == UNKNOWN) {
      high[slot] = h;
      low[slot] = l;
      used++;
    }
    pages[slot] = page;
  }

  /** Returns the slot that holds the hash, or the free slot where the hash belongs. */
  private int slot(long h, long l) {
    int mask = pages.length - 1;
    int slot = (int) (h ^ (h >>> 29)) & mask;
    while (pages[slot] != UNKNOWN && (high[slot] != h || low[slot] != l)) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  /** Drops the entries of old pages, and sizes the table for twice the entries that remain. */
  private void rebuild(int firstKnown) {
    long[] oldHigh = high;
    long[] oldLow = low;
    int[] oldPages = pages;
    int left = (int) Arrays.stream(oldPages).filter(page -> Math.abs(page) >= firstKnown).count();
    int slots = Math.max(MIN_SLOTS, Integer.highestOneBit(Math.max(1, left)) * 4);
    high = new long[slots];
    low = new long[slots];
    pages = new int[slots];
    used = 0;
    for (int i = 0; i < oldPages.length; i++) {
      if (Math.abs(oldPages[i]) >= firstKnown && oldPages[i] != REMOVED) {
        insert(oldHigh[i], oldLow[i], oldPages[i]);
      }
    }
  }
}
