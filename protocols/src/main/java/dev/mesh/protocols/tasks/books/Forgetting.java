package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.Failures;
import dev.mesh.protocols.tasks.table.KindTable;
import dev.mesh.protocols.tasks.values.BlockedHeads;
import dev.mesh.protocols.tasks.values.Space;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * Decides how long ended tasks are kept. Failed tasks have a retention and a space of their own,
 * see {@link OverdueFailures}. The ids of other tasks stay known for twice their retention, up to
 * about {@link LedgerBounds#droppedIds} ids beyond the kept tasks, because each takes heap at every
 * replica.
 *
 * <p>Archived tasks, and the values and streams of failed ones, have the space that the open tasks
 * leave, and at least as much as the pages. Beyond it, the kind that takes most loses its oldest
 * tasks.
 *
 * <p>{@link BlockedHeads} cannot be dropped, so they count against neither space.
 */
public final class Forgetting {
  /**
   * The tasks of one retention period are spread over at least this many pages. A page is dropped
   * as a whole, so a task may be kept up to 10% longer than the retention period.
   */
  private static final int PAGES_PER_RETENTION = 10;

  private final LedgerClock clock;
  private final Drafts drafts;
  private final ValueReferences references;
  private final LedgerState state;
  private final DeskSettings settings;
  private final long maxBytes;
  private final DiskShares shares;
  private final OverdueFailures overdue;
  private boolean isClosing;
  private boolean isForgetting;
  private boolean isDropping;

  /**
   * The work that is left of the present lot of archived tasks, and the space that it must still
   * free.
   */
  private long workLeft;

  private long excessBytes;

  public Forgetting(Books books) {
    this.shares = books.shares();
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.references = books.references();
    this.state = books.state();
    this.settings = books.settings();
    this.overdue = new OverdueFailures(state, settings.failedRetentionMillis());
    this.maxBytes = settings.maxEndedBytes() / books.ledger().count();
  }

  public void run() {
    closeOldPage();
    if (!isClosing) {
      forgetPages();
    }
    dropRows();
  }

  private void closeOldPage() {
    EndedTasks ended = state.ended();
    long retention = settings.retentionMillis();
    if (!isClosing && ended.currentBeganBefore(clock.steady() - retention / PAGES_PER_RETENTION)) {
      Draft draft = drafts.latest();
      draft.entry.add(new Change.EndPage(ended.number()));
      isClosing = true;
      draft.then(
          verdict -> {
            isClosing = false;
            forgetPages();
          });
    }
  }

  private void forgetPages() {
    EndedTasks ended = state.ended();
    long retention = settings.retentionMillis();
    int wanted =
        Math.max(ended.firstPageAfter(clock.steady() - retention), ended.firstPageWithin(maxBytes));
    EndedTasks.Bounds now = ended.bounds();
    int lot = state.bounds().lot();
    // An end that is not committed yet may still land on the current page.
    int kept = Math.min(Math.min(wanted, ended.number()), now.firstKept() + lot);
    int recent = Math.min(kept, ended.firstPageAfter(clock.steady() - 2 * retention));
    int known =
        Math.min(
            Math.max(recent, ended.pageBefore(kept, state.bounds().droppedIds())),
            now.firstKnown() + lot);
    if (!isForgetting && (kept > now.firstKept() || known > now.firstKnown())) {
      int pages = Math.max(kept - now.firstKept(), known - now.firstKnown());
      Draft draft = drafts.latest((long) pages * LedgerBounds.TOUCH_BYTES);
      draft.entry.add(new Change.Forget(kept, known));
      isForgetting = true;
      draft.then(
          verdict -> {
            isForgetting = false;
            if (pages == lot) {
              forgetPages();
            }
            dropRows();
          });
    }
  }

  /**
   * Drops old failed and archived tasks, unused values, groups and limits, one lot after the other.
   */
  private void dropRows() {
    if (isDropping) {
      return;
    }
    boolean hasDropped = dropFailed();
    hasDropped |= dropArchived();
    hasDropped |= references.dropUnused();
    if (hasDropped || state.needsSweep(clock.steady())) {
      isDropping = true;
      Draft draft = drafts.latest(state.bounds().lotBytes());
      draft.entry.add(new Change.Sweep());
      draft.then(
          verdict -> {
            isDropping = false;
            dropRows();
          });
    }
  }

  /**
   * Drops one lot of the tasks whose time is over or, if there are none, of those that must make
   * room.
   */
  private boolean dropArchived() {
    Space space = state.attachments().space();
    long lot = state.bounds().backgroundBytes();
    workLeft = lot;
    for (String kind : space.kept().keySet()) {
      long overAt =
          clock.steady() - state.kept().retentions().millisOf(kind, settings.retentionMillis());
      drop(kind, Space.Shelf.PAGE, it -> !state.ended().isKept(it.page()));
      drop(kind, Space.Shelf.KIND, it -> it.at() <= overAt);
    }
    BlockedHeads blocked = state.blockedHeads();
    excessBytes =
        excessOf(
            space.allKept() - blocked.total().attachments(),
            Math.max(maxBytes, shares.leftByOpenTasks()));
    if (excessBytes > 0) {
      List<String> kinds = new ArrayList<>(space.kept().keySet());
      kinds.sort(
          Comparator.comparingLong(it -> blocked.of(it).attachments() - space.kept().get(it)));
      for (int i = 0; i < kinds.size() && workLeft == lot; i++) {
        for (Space.Shelf shelf : Space.Shelf.values()) {
          drop(kinds.get(i), shelf, any -> excessBytes > 0);
        }
      }
    }
    return workLeft < lot;
  }

  /** No task makes room while the space of the blocked heads is still being counted. */
  private long excessOf(long usedBytes, long spaceBytes) {
    return state.blockedHeads().backfill().isUnderWay() ? 0 : usedBytes - spaceBytes;
  }

  private void drop(String kind, Space.Shelf shelf, Predicate<Space.Item> mustGo) {
    state
        .attachments()
        .space()
        .visit(
            kind,
            shelf,
            it -> {
              if (workLeft <= 0 || !mustGo.test(it)) {
                return false;
              }
              boolean rewritesPage = shelf == Space.Shelf.PAGE && state.ended().isKept(it.page());
              long work =
                  LedgerBounds.TOUCH_BYTES
                      + it.bytes()
                      + (rewritesPage ? state.bounds().pageWeight() : 0);
              workLeft -= work;
              excessBytes -= it.bytes() + it.largeBytes();
              Draft draft = drafts.latest(work);
              if (shelf == Space.Shelf.FAILED) {
                draft.entry.add(new Change.DropFailed(it.id(), it.order()));
              } else {
                draft.entry.add(new Change.DropArchived(it.id(), it.order()));
              }
              draft.then(verdict -> {});
              return true;
            });
  }

  /** Drops the oldest failed tasks if they are too old or take too much space. */
  private boolean dropFailed() {
    KindTable all = state.kinds();
    long excess =
        excessOf(
            all.total(Counter.FAILED_BYTES) - state.blockedHeads().total().records(), maxBytes);
    boolean hasDropped = false;
    long work = state.bounds().lotBytes();
    int limit = (int) Math.min(state.bounds().lot(), all.total(Counter.FAILED));
    boolean needsRoom = excess > 0;
    for (Failures.Failure it :
        needsRoom ? state.failures().oldest(limit) : overdue.next(limit, clock.steady())) {
      if (work > 0 && (excess > 0 || !needsRoom)) {
        long own =
            LedgerBounds.TOUCH_BYTES + it.bytes() + state.attachments().streams().bytesOf(it.id());
        work -= own;
        excess -= it.bytes();
        hasDropped = true;
        Draft draft = drafts.latest(own);
        draft.entry.add(new Change.DropFailed(it.id(), it.order()));
        draft.then(verdict -> {});
      }
    }
    return hasDropped;
  }

  /** Returns how long things are really kept: back to the latest one that was dropped. */
  public Answer.Retention retention() {
    EndedTasks.Bounds pages = state.ended().bounds();
    return new Answer.Retention(
        since(pages.droppedUpTo(), settings.retentionMillis()),
        since(state.failures().droppedUpTo(), settings.failedRetentionMillis()),
        since(pages.forgottenUpTo(), 2 * settings.retentionMillis()));
  }

  private long since(long droppedUpTo, long setting) {
    return droppedUpTo == 0 ? setting : Math.min(setting, clock.steady() - droppedUpTo);
  }
}
