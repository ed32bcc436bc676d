package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ended.Archive;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.ledger.Previews;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.KindTable;
import dev.mesh.protocols.tasks.table.ListIndex;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.Attachments;
import dev.mesh.protocols.tasks.values.EventLog;
import dev.mesh.protocols.tasks.values.Retentions;
import dev.mesh.protocols.tasks.values.SharedResults;
import dev.mesh.protocols.tasks.values.Space;
import dev.mesh.protocols.tasks.values.Streams;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Where a task is kept when it has ended without failing, and how it goes.
 *
 * <table>
 *   <caption>The places of an ended task</caption>
 *   <tr><th>the task</th><th>its page has</th><th>the archive has</th></tr>
 *   <tr><td>is of a kind with its own retention</td><td>the id</td><td>all, for that retention</td></tr>
 *   <tr><td>has {@link Attachments}, or more history than previews tell</td><td>previews</td><td>all, as long as the page</td></tr>
 *   <tr><td>has given its id to a later one</td><td>nothing</td><td>all that was kept, see {@link #keepEarlier}</td></tr>
 *   <tr><td>has lost its page to a larger team</td><td>the id</td><td>all that was kept, see {@link #moveToArchive}</td></tr>
 *   <tr><td>is any other</td><td>previews</td><td>nothing</td></tr>
 * </table>
 */
public final class KeptTasks {
  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final BufferedRows rows;
  private final TaskStore tasks;
  private final EndedTasks endedTasks;
  private final KindTable kinds;
  private final Attachments attachments;
  private final SharedResults shared;
  private final Archive archive;
  private final Retentions retentions;

  KeptTasks(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      BufferedRows rows,
      TaskStore tasks,
      EndedTasks endedTasks,
      KindTable kinds,
      Attachments attachments,
      SharedResults shared) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.rows = rows;
    this.tasks = tasks;
    this.endedTasks = endedTasks;
    this.kinds = kinds;
    this.attachments = attachments;
    this.shared = shared;
    this.archive = endedTasks.archive();
    this.retentions = new Retentions(rows);
  }

  public Retentions retentions() {
    return retentions;
  }

  // ---- adding

  /**
   * Keeps a task that ends now.
   *
   * @param task the task before its end
   * @param shown its record for a page
   */
  public void add(TaskRow task, TaskRecord shown) {
    long now = entry.steady();
    boolean isOnPage = shown.isFailedOrStuck() || retentions.of(task.kind()).isEmpty();
    if (entry.has(Behaviour.ARCHIVE)
        && !shown.isFailedOrStuck()
        && (!isOnPage
            || shown.largeBytes() > 0
            || attachments.hasAny(task)
            || Previews.wouldLose(task.record(), bounds)
            || losesStepsToCleanup(shown))) {
      TaskRecord whole = shown.withData(task.record().content().payload(), historyOf(task, shown));
      add(new Archive.Entry(whole, now, endedTasks.number(), isOnPage, whole.bytes()));
    }
    if (isOnPage) {
      endedTasks.add(shown, task.kind(), now);
    } else {
      endedTasks.addArchived(shown, now);
    }
  }

  /** The entry that names a clean-up takes its share of the previews, too. */
  private boolean losesStepsToCleanup(TaskRecord shown) {
    return entry.has(Behaviour.ARCHIVE_OF_CANCELLED)
        && shown.history().has(EntryKind.CLEANUP)
        && !Previews.areWhole(shown.history(), bounds);
  }

  /**
   * Only a completed workflow gets its own copy of shared results: a cancel ends many tasks in one
   * archived.
   */
  private History historyOf(TaskRow task, TaskRecord shown) {
    boolean copies =
        shown.end().orElseThrow().status() == Status.COMPLETED
            && task.record().history().hasBegun();
    History history = (copies ? shared.withCopies(task) : task).record().history();
    history = history.hasSignals() ? rules.signals.withUnread(task.kind(), history) : history;
    return shown.history().find(EntryKind.CLEANUP).map(history::with).orElse(history);
  }

  private void add(Archive.Entry archived) {
    TaskRow task = rowOf(archived);
    archive.add(archived);
    attachments.added(task);
    attachments.moveStreams(task);
    attachments.space().add(Attachments.accountOf(task), archived.bytes());
    attachments.space().put(task.kind(), shelfOf(archived), attachments.itemOf(task));
    if (!archived.isOnPage()) {
      ListIndex.keysOfArchived(task).forEach(it -> rows.add(it, Bytes.EMPTY));
    }
  }

  /**
   * Keeps a copy of a task as an ended task in no group, for what is left of its retention. An open
   * or failed task is kept as a cancelled one, from now on. Its clean-up and its notification get
   * copies too, if they have ended. The originals stay as they are, and keep their streams.
   *
   * <p>Call this before the task changes, and only with {@link Behaviour#EARLIER_TASKS}.
   *
   * @param task a record from {@link #findWhole}
   * @return the id of the copy, see {@link EarlierTasks#idFor}
   */
  public String keepEarlier(TaskRecord task) {
    return keepUnderFreeId(EarlierTasks.withoutGroup(task));
  }

  /**
   * Works like {@link #keepEarlier} for an ended task, and frees its id. The task stays in its
   * group, and its streams stay under the id. A notification that is still under way stays, too.
   *
   * @return the new id of the task
   */
  String moveAside(TaskRecord task) {
    List<String> companions =
        companionsOf(task.id()).stream().filter(it -> ownObstacle(it).isEmpty()).toList();
    // A group has counted the failure, and must not list a cancelled task for it.
    String earlier = task.isFailedOrStuck() ? keepEarlier(task) : keepUnderFreeId(task);
    deleteOne(task.id(), /* keepsStreams= */ true);
    companions.forEach(it -> deleteOne(it, false));
    return earlier;
  }

  /** Lets the chunks under an id follow the task that was moved aside. */
  void moveChunks(String id, String earlier) {
    Optional<EventLog> chunks = attachments.streams().find(id, Streams.Channel.CHUNKS);
    if (chunks.isPresent()) {
      Archive.Entry kept = archive.find(earlier).orElseThrow();
      entry.charge(chunks.get().bytes());
      chunks.get().giveTo(earlier);
      TaskRow task = rowOf(kept);
      attachments.space().remove(task.kind(), shelfOf(kept), earlier, kept.at());
      attachments.space().put(task.kind(), shelfOf(kept), attachments.itemOf(task));
    }
  }

  /** Keeps the ended clean-up and notification of a forgotten task under other ids. */
  void keepCompanions(String id) {
    for (String companion : List.of(Cleanups.idFor(id), notificationOf(id))) {
      findEnded(companion)
          .ifPresent(it -> keepAs(it, tasks.freeId(EarlierTasks.idFor(companion, it.order()))));
    }
  }

  private String keepUnderFreeId(TaskRecord task) {
    String id = tasks.freeId(EarlierTasks.idFor(task.id(), task.order()));
    Optional<String> cleanup =
        findEnded(Cleanups.idFor(task.id()))
            .map(it -> EarlierTasks.pointingTo(it, EntryKind.CANCEL, id))
            .map(it -> keepAs(it, tasks.freeId(Cleanups.idFor(id))));
    findEnded(notificationOf(task.id()))
        .ifPresent(it -> keepAs(it, tasks.freeId(notificationOf(id))));
    return keepAs(
        cleanup.map(it -> EarlierTasks.pointingTo(task, EntryKind.CLEANUP, it)).orElse(task), id);
  }

  private Optional<TaskRecord> findEnded(String id) {
    return findWhole(id).filter(any -> ownObstacle(id).isEmpty());
  }

  private String keepAs(TaskRecord task, String id) {
    TaskRecord own = task.isOpen() ? shared.withCopies(TaskRow.of(task, 0)).record() : task;
    TaskRecord kept = EarlierTasks.renamed(own, id, entry.wall());
    long endedAt =
        archive
            .findBrief(task.id())
            .map(Archive.Entry::at)
            .or(() -> endedTasks.lastEndBeside(task.id()))
            .filter(any -> !task.isOpen() && !task.isFailedOrStuck())
            .orElse(entry.steady());
    add(new Archive.Entry(kept, endedAt, EndedTasks.UNKNOWN, false, kept.bytes()));
    kinds.add(kept.content().readKind(), kept);
    entry.charge(kept.bytes());
    return id;
  }

  /**
   * Keeps some kinds of a page's tasks for the rest of their retention. Drop that page next. A task
   * that has already lost a part of its history goes with the page, because the archive is whole.
   *
   * @return the kind of each task that goes with the page
   */
  public List<String> moveToArchive(int page, Predicate<String> isSpared) {
    List<String> lost = new ArrayList<>();
    for (TaskRecord shown : endedTasks.page(page).tasks()) {
      String id = shown.id();
      String kind = shown.content().readKind();
      if (isSpared.test(kind) && endedTasks.pageOf(id) == page && isWhole(shown)) {
        long at = endedTasks.lastEndBeside(id).orElseThrow();
        archive
            .findBrief(id)
            .ifPresentOrElse(
                this::leavePage,
                () -> add(new Archive.Entry(shown, at, page, false, shown.bytes())));
        kinds.add(kind, shown);
        entry.charge(shown.bytes());
      } else {
        lost.add(kind);
      }
    }
    return lost;
  }

  /** Neither reads nor writes a large record, because a page may have hundreds of those. */
  private void leavePage(Archive.Entry brief) {
    TaskRow task = rowOf(brief);
    archive.leavePage(brief);
    attachments.space().moveToKind(task.kind(), task.id(), brief.at());
    ListIndex.keysOfArchived(task).forEach(it -> rows.add(it, Bytes.EMPTY));
  }

  /** Changes the marks in the history of an archived task. Does nothing for any other task. */
  public void amend(String id, UnaryOperator<History> change) {
    Archive.Entry old = archive.find(id).orElse(null);
    if (old == null) {
      return;
    }
    entry.charge(2L * old.bytes());
    TaskRecord task = old.record();
    TaskRecord next = task.withData(task.content().payload(), change.apply(task.history()));
    if (next.bytes() != task.bytes()
        || !Unread.shownIn(next.history()).equals(Unread.shownIn(task.history()))) {
      remove(old);
      add(new Archive.Entry(next, old.at(), old.page(), old.isOnPage(), next.bytes()));
      if (!old.isOnPage()) {
        kinds.add(next.content().readKind(), next);
      }
    }
  }

  public static TaskRow rowOf(Archive.Entry archived) {
    return TaskRow.of(archived.record(), archived.at())
        .moved(archived.record(), archived.at(), archived.page());
  }

  private static Space.Shelf shelfOf(Archive.Entry archived) {
    return archived.isOnPage() ? Space.Shelf.PAGE : Space.Shelf.KIND;
  }

  /**
   * Takes over the archived tasks of another ledger that belong here, for a restore. Their pages
   * are here already.
   */
  public void copy(KeptTasks source, long offset, Runnable afterEach) {
    retentions.copy(source.retentions);
    source.archive.forEach(
        entry.ledger()::keeps,
        it -> {
          TaskRecord task = it.record().withWaitsMoved(offset);
          attachments.copy(task, source.attachments, afterEach);
          int page = it.isOnPage() ? endedTasks.pageOf(task.id()) : EndedTasks.UNKNOWN;
          add(new Archive.Entry(task, it.at() + offset, page, it.isOnPage(), task.bytes()));
          if (!it.isOnPage()) {
            kinds.add(task.content().readKind(), task);
          }
          afterEach.run();
        });
  }

  // ---- reading

  /** Returns any task that is kept, with as much of its history as the ledger has. */
  public Optional<TaskRecord> findWhole(String id) {
    return tasks
        .find(id)
        .map(TaskRow::record)
        .or(() -> archive.find(id).map(Archive.Entry::record))
        .or(() -> endedTasks.find(id));
  }

  /**
   * Returns an ended task that a later one has replaced, as it was under its own id. After a rerun
   * of the open task, this is the discarded run.
   */
  public Optional<TaskRecord> findReplaced(String id, long order) {
    return archive
        .find(EarlierTasks.idFor(id, order))
        .map(Archive.Entry::record)
        .flatMap(it -> EarlierTasks.asItWas(it, id, bounds));
  }

  /** Returns whether a task from {@link #findWhole} has all of its history. */
  public boolean isWhole(TaskRecord task) {
    return task.isOpen()
        || task.isFailedOrStuck()
        || archive.findBrief(task.id()).isPresent()
        || Previews.areWhole(task.history(), bounds);
  }

  /** Returns the tasks whose ids the next task with this id would need again. */
  private static List<String> companionsOf(String id) {
    return List.of(Cleanups.idFor(id), notificationOf(id));
  }

  private static String notificationOf(String id) {
    return id + ":" + Outcomes.NOTIFY_KIND;
  }

  /** Returns why the id of a task cannot be freed now. */
  public Optional<String> obstacleToDelete(String id) {
    return Stream.of(List.of(id), companionsOf(id), rules.holds.cleanupOf(id).stream().toList())
        .flatMap(List::stream)
        .flatMap(it -> ownObstacle(it).stream())
        .findFirst();
  }

  private Optional<String> ownObstacle(String id) {
    Optional<TaskRow> task = tasks.findBrief(id);
    if (task.filter(it -> it.record().isOpen()).isPresent()) {
      return Optional.of("task '" + id + "' is open; wait for its end, or cancel it");
    } else if (task.filter(it -> it.record().isStuck()).isPresent()) {
      return Optional.of("task '" + id + "' is stuck; retry or terminate it first");
    } else if (task.filter(TaskRow::isHead).isPresent()) {
      return Optional.of("task '" + id + "' blocks its key; retry or skip it first");
    } else if (hasUntoldEnd(id) || rules.nextTasks.isDue(id)) {
      return Optional.of(
          "the end of task '"
              + id
              + "' has yet to reach its run, its children or its successors; try again in a moment");
    }
    return Optional.empty();
  }

  /** Returns whether the end of a task has yet to reach its run, children or successors. */
  boolean hasUntoldEnd(String id) {
    return rules.watchers.isTelling(id)
        || rules.children.hasEstate(id)
        || rules.holds.isStopping(id);
  }

  /** Returns why a signal can neither reach a task of this kind nor start one. */
  public Optional<String> obstacleToStart(String id, String kind) {
    Optional<TaskRecord> task = tasks.findRecord(id);
    Optional<String> otherKind = task.flatMap(it -> otherKind(it, kind));
    if (otherKind.isPresent()) {
      return otherKind;
    } else if (task.filter(TaskRecord::isOpen).isPresent()) {
      return task.filter(TaskRecord::isStopping)
          .map(it ->
              "task '%s' is stopping, and would leave the signal unread; send it again when the task has ended"
                  .formatted(id));
    }
    return failureOf(id).or(() -> failureOf(Cleanups.idFor(id))).or(() -> obstacleToDelete(id));
  }

  static Optional<String> otherKind(TaskRecord task, String wanted) {
    return Optional.of(task.content().readKind())
        .filter(it -> !it.equals(wanted))
        .map(it ->
            "task '%s' is of the kind '%s', not '%s'; choose another id"
                .formatted(task.id(), it, wanted));
  }

  Optional<String> failureOf(String id) {
    return tasks
        .findBrief(id)
        .filter(it -> it.record().isFailedOrStuck())
        .map(any ->
            "task '%s' has failed, and a new start would lose its history; retry or delete it first"
                .formatted(id));
  }

  // ---- removing

  /**
   * Drops an archived task. Previews on a page stay, unless they would refer to something that goes
   * now.
   *
   * @return the task, if it was dropped
   */
  public Optional<Archive.Entry> drop(String id, long order) {
    Optional<Archive.Entry> archived =
        archive.find(id).filter(it -> it.record().order() == order && !rules.nextTasks.isDue(id));
    if (archived.isPresent()) {
      if (archived.get().isOnPage() && attachments.hasAny(rowOf(archived.get()))) {
        removeFromPage(id);
      }
      remove(archived.get());
      attachments.streams().of(id).forEach(EventLog::delete);
    }
    return archived;
  }

  /**
   * Deletes a task with its clean-up and its notification, and frees their ids. There must be no
   * {@link #obstacleToDelete}.
   *
   * @param keepsStreams whether the next task under this id takes the streams over
   */
  public void delete(String id, boolean keepsStreams) {
    deleteOne(id, keepsStreams);
    companionsOf(id).forEach(it -> deleteOne(it, false));
  }

  private void deleteOne(String id, boolean keepsStreams) {
    tasks.find(id).ifPresent(it -> tasks.removeFailed(it, keepsStreams));
    archive.find(id).ifPresent(this::remove);
    removeFromPage(id);
    endedTasks.freeId(id, entry.steady());
    if (!keepsStreams) {
      attachments.streams().of(id).forEach(EventLog::delete);
    }
  }

  private void removeFromPage(String id) {
    endedTasks.removeRecord(id).ifPresent(it -> kinds.remove(it.content().readKind(), it));
  }

  private void remove(Archive.Entry archived) {
    TaskRow task = rowOf(archived);
    archive.remove(archived);
    attachments.removed(task);
    attachments.space().add(Attachments.accountOf(task), -archived.bytes());
    attachments.space().remove(task.kind(), shelfOf(archived), task.id(), archived.at());
    if (!archived.isOnPage()) {
      ListIndex.keysOfArchived(task).forEach(rows::delete);
      kinds.remove(task.kind(), archived.record());
    }
  }
}
