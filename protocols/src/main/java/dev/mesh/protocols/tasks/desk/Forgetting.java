package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.LedgerBounds;
import dev.mesh.protocols.tasks.state.Failures;
import dev.mesh.protocols.tasks.state.KindTable;
import dev.mesh.protocols.tasks.state.LedgerState;

/**
 * Decides how long ended tasks are kept. Failed tasks have a retention and a space of their own.
 * The ids of other tasks stay known for twice their retention, up to about {@link
 * LedgerBounds#droppedIds} ids beyond the kept tasks, because each takes heap at every replica.
 */
final class Forgetting {
  /**
   * The tasks of one retention period are spread over at least this many pages. A page is dropped
   * as a whole, so a task may be kept up to 10% longer than the retention period.
   */
  private static final int PAGES_PER_RETENTION = 10;

  private final Desk desk;
  private final LedgerState state;
  private final DeskSettings settings;
  private final long maxBytes;
  private boolean isDropping;

  /**
   * @param ledgers the number of ledgers, which share the space
   */
  Forgetting(Desk desk, LedgerState state, DeskSettings settings, int ledgers) {
    this.desk = desk;
    this.state = state;
    this.settings = settings;
    this.maxBytes = settings.maxEndedBytes() / ledgers;
  }

  void run() {
    forgetPages();
    dropRows();
  }

  private void forgetPages() {
    EndedTasks ended = state.ended();
    long retention = settings.retentionMillis();
    if (ended.currentBeganBefore(desk.now() - retention / PAGES_PER_RETENTION)) {
      Draft draft = desk.draft();
      draft.entry.endPage(ended.number());
      draft.then(verdict -> {});
    }
    int wanted =
        Math.max(ended.firstPageAfter(desk.now() - retention), ended.firstPageWithin(maxBytes));
    EndedTasks.Bounds now = ended.bounds();
    int lot = state.bounds().lot();
    int kept = Math.min(wanted, now.firstKept() + lot);
    int recent = Math.min(kept, ended.firstPageAfter(desk.now() - 2 * retention));
    int known =
        Math.min(
            Math.max(recent, ended.pageBefore(kept, state.bounds().droppedIds())),
            now.firstKnown() + lot);
    if (kept > now.firstKept() || known > now.firstKnown()) {
      int pages = Math.max(kept - now.firstKept(), known - now.firstKnown());
      Draft draft = desk.drafts().latest((long) pages * LedgerBounds.TOUCH_BYTES);
      draft.entry.forget(kept, known);
      draft.then(
          verdict -> {
            if (pages == lot) {
              forgetPages();
            }
          });
    }
  }

  /** Drops old failed tasks, groups and limits, one lot after the other. */
  private void dropRows() {
    if (!isDropping && (dropFailed() || state.needsSweep(desk.now()))) {
      isDropping = true;
      Draft draft = desk.drafts().latest(state.bounds().lotBytes());
      draft.entry.sweep();
      draft.then(
          verdict -> {
            isDropping = false;
            dropRows();
          });
    }
  }

  /** Drops the oldest failed tasks if they are too old or take too much space. */
  private boolean dropFailed() {
    KindTable all = state.kinds();
    long excess = all.total(Counter.FAILED_BYTES) - maxBytes;
    boolean hasDropped = false;
    long work = state.bounds().lotBytes();
    for (Failures.Failure it :
        state.failures().oldest((int) Math.min(state.bounds().lot(), all.total(Counter.FAILED)))) {
      if (work > 0 && (excess > 0 || it.at() <= desk.now() - settings.failedRetentionMillis())) {
        work -= LedgerBounds.TOUCH_BYTES + it.bytes();
        excess -= it.bytes();
        hasDropped = true;
        Draft draft = desk.drafts().latest(LedgerBounds.TOUCH_BYTES + it.bytes());
        draft.entry.dropFailed(it.id(), it.order());
        draft.then(verdict -> {});
      }
    }
    return hasDropped;
  }

  /** Returns how long things are really kept: back to the latest one that was dropped. */
  Answer.Retention retention() {
    EndedTasks.Bounds pages = state.ended().bounds();
    return new Answer.Retention(
        since(pages.droppedUpTo(), settings.retentionMillis()),
        since(state.failures().droppedUpTo(), settings.failedRetentionMillis()),
        since(pages.forgottenUpTo(), 2 * settings.retentionMillis()));
  }

  private long since(long droppedUpTo, long setting) {
    return droppedUpTo == 0 ? setting : Math.min(setting, desk.now() - droppedUpTo);
  }
}
