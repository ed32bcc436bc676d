package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.RetentionRisk;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.Failures;
import dev.mesh.protocols.tasks.values.BlockedHeads;
import dev.mesh.protocols.tasks.values.Space;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Decides how long ended tasks are kept. Failed tasks have a retention and a space of their own,
 * see {@link OverdueFailures}. The ids of other tasks stay known for twice their retention, up to
 * about {@link LedgerBounds#droppedIds} ids beyond the kept tasks, because each takes heap at every
 * replica.
 *
 * <p>Archived tasks, and the values and streams of failed ones, have the space that the open tasks
 * leave, and at least as much as the pages. Beyond it, {@link Shortage} says which kinds lose their
 * oldest tasks. Those that go before a named retention leave their ids, see {@link EarlyDeletions}.
 *
 * <p>With teams, each space takes its room from the largest team: see {@link TeamSpace} for failed
 * and archived tasks, and {@link TeamPages} for the pages.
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
  private final TeamFailures teamFailures;
  private final TeamPages teamPages;
  private final EarlyDeletions early;
  private final int ledgers;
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
    this.teamFailures = new TeamFailures(state);
    this.teamPages = new TeamPages(state, drafts);
    this.early = new EarlyDeletions(books);
    this.ledgers = books.ledger().count();
    this.maxBytes = settings.maxEndedBytes() / ledgers;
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
      draft.then(verdict -> {
        isClosing = false;
        forgetPages();
      });
    }
  }

  private void forgetPages() {
    EndedTasks ended = state.ended();
    long retention = settings.retentionMillis();
    EndedTasks.Bounds now = ended.bounds();
    int fitting = state.teams().isEmpty() ? ended.firstPageWithin(maxBytes) : now.firstKept();
    int wanted = Math.max(ended.firstPageAfter(clock.steady() - retention), fitting);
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
      draft.then(verdict -> {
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
    TeamSpace teams = new TeamSpace(state, ledgers);
    boolean hasDropped = dropFailed(teams);
    hasDropped |= dropArchived(teams);
    hasDropped |= early.forgetIds(Math.max(maxBytes, shares.forDeletedIds()));
    hasDropped |= teamPages.makeRoom(maxBytes);
    hasDropped |= references.dropUnused();
    if (hasDropped || state.needsSweep(clock.steady())) {
      isDropping = true;
      Draft draft = drafts.latest(state.bounds().lotBytes());
      draft.entry.add(new Change.Sweep());
      draft.then(verdict -> {
        isDropping = false;
        dropRows();
      });
    }
  }

  /**
   * Drops one lot of the tasks whose time is over or, if there are none, of those that must make
   * room.
   */
  private boolean dropArchived(TeamSpace teams) {
    Space space = state.attachments().space();
    long lot = state.bounds().backgroundBytes();
    workLeft = lot;
    for (String kind : space.kept().keySet()) {
      long overAt =
          clock.steady() - state.kept().retentions().millisOf(kind, settings.retentionMillis());
      drop(kind, Space.Shelf.PAGE, it -> !state.ended().isKept(it.page()));
      drop(kind, Space.Shelf.KIND, it -> it.at() <= overAt);
    }
    if (workLeft == lot) {
      teams
          .excessOfArchived(archiveBytes())
          .forEach((team, bytes) -> makeRoom(teams.shortageOfArchived(team, bytes)));
    }
    return workLeft < lot;
  }

  private long archiveBytes() {
    return Math.max(maxBytes, shares.leftByOpenTasks());
  }

  /** Drops the oldest archived tasks of the first kind that has some. */
  private void makeRoom(Shortage shortage) {
    List<String> kinds = new ArrayList<>(shortage.kinds());
    kinds.addAll(shortage.spared());
    excessBytes = shortage.bytes();
    long before = workLeft;
    for (int i = 0; i < kinds.size() && workLeft == before; i++) {
      for (Space.Shelf shelf : Space.Shelf.values()) {
        drop(kinds.get(i), shelf, any -> excessBytes > 0);
      }
    }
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

  /**
   * Drops the oldest failed tasks of the team with the largest excess or, without one, those that
   * are too old. Returns whether another lot may follow.
   */
  private boolean dropFailed(TeamSpace teams) {
    Map<String, Long> excess = teams.excessOfFailed(maxBytes);
    int limit = (int) Math.min(state.bounds().lot(), state.kinds().total(Counter.FAILED));
    if (excess.isEmpty()) {
      return dropLot(overdue.next(limit, clock.steady()));
    }
    String team = Collections.max(excess.entrySet(), Map.Entry.comparingByValue()).getKey();
    Shortage shortage = teams.shortageOfFailed(team, excess.get(team));
    return dropLot(teamFailures.next(team, shortage, limit))
        || teamFailures.isUnderWay(team, shortage);
  }

  private boolean dropLot(List<Failures.Failure> failures) {
    long work = state.bounds().lotBytes();
    for (int i = 0; i < failures.size() && work > 0; i++) {
      Failures.Failure it = failures.get(i);
      long own =
          LedgerBounds.TOUCH_BYTES + it.bytes() + state.attachments().streams().bytesOf(it.id());
      work -= own;
      Draft draft = drafts.latest(own);
      draft.entry.add(new Change.DropFailed(it.id(), it.order()));
      draft.then(verdict -> {});
    }
    return !failures.isEmpty();
  }

  /** Returns the kinds that lose tasks before their named retention, or soon will. */
  public List<RetentionRisk> risks() {
    return early.risks(maxBytes, archiveBytes());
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
