package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ended.Archive;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.history.Previews;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.stores.EventLog;
import dev.mesh.protocols.tasks.stores.Retentions;
import dev.mesh.protocols.tasks.stores.Space;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Where a task is kept when it has ended without failing, and how it goes.
 *
 * <table>
 *   <caption>The places of an ended task</caption>
 *   <tr><th>the task</th><th>its page has</th><th>the archive has</th></tr>
 *   <tr><td>is of a kind with its own retention</td><td>the id</td><td>all, for that retention</td></tr>
 *   <tr><td>has {@link Belongings}, or more history than previews tell</td><td>previews</td><td>all, as long as the page</td></tr>
 *   <tr><td>is any other</td><td>previews</td><td>nothing</td></tr>
 * </table>
 */
public final class KeptTasks {
  private final LedgerState state;
  private final Belongings belongings;
  private final Archive archive;
  final Retentions retentions;

  KeptTasks(LedgerState state) {
    this.state = state;
    this.belongings = state.belongings;
    this.archive = state.ended.archive();
    this.retentions = new Retentions(state.rows);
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
  void add(TaskRow task, TaskRecord shown) {
    long now = state.entry.steady();
    boolean isOnPage = shown.hasFailed() || retentions.of(task.kind()).isEmpty();
    if (state.entry.worksInLots()
        && !shown.hasFailed()
        && (!isOnPage
            || shown.largeBytes() > 0
            || belongings.hasAny(task)
            || Previews.wouldLose(task.record(), state.bounds)
            || losesStepsToCleanup(shown))) {
      TaskRecord whole = shown.withData(task.record().content().payload(), historyOf(task, shown));
      add(new Archive.Entry(whole, now, state.ended.number(), isOnPage, whole.bytes()));
    }
    if (isOnPage) {
      state.ended.add(shown, task.kind(), now);
    } else {
      state.ended.addArchived(shown, now);
    }
  }

  /** The entry that names a clean-up takes its share of the previews, too. */
  private boolean losesStepsToCleanup(TaskRecord shown) {
    return state.entry.isAtLevel3()
        && shown.steps().has(StepNames.CLEANUP)
        && !Previews.areWhole(shown.steps(), state.bounds);
  }

  /**
   * Only a completed workflow gets its own copy of shared results: a cancel ends many tasks in one
   * entry.
   */
  private Steps historyOf(TaskRow task, TaskRecord shown) {
    boolean copies =
        shown.end().orElseThrow().status() == Status.COMPLETED && task.record().steps().hasBegun();
    Steps steps = (copies ? state.shared.withCopies(task) : task).record().steps();
    steps = steps.hasSignals() ? Signals.withUntaken(steps, state.entry.wall()) : steps;
    return shown.steps().find(StepNames.CLEANUP).map(steps::with).orElse(steps);
  }

  private void add(Archive.Entry entry) {
    TaskRow task = rowOf(entry);
    archive.add(entry);
    belongings.added(task);
    belongings.moveStreams(task);
    belongings.space.add(Belongings.accountOf(task), entry.bytes());
    belongings.space.put(task.kind(), shelfOf(entry), belongings.itemOf(task));
    if (!entry.isOnPage()) {
      ListIndex.keysOfArchived(task).forEach(it -> state.rows.add(it, Bytes.EMPTY));
    }
  }

  static TaskRow rowOf(Archive.Entry entry) {
    return TaskRow.of(entry.record(), entry.at()).moved(entry.record(), entry.at(), entry.page());
  }

  private static Space.Shelf shelfOf(Archive.Entry entry) {
    return entry.isOnPage() ? Space.Shelf.PAGE : Space.Shelf.KIND;
  }

  /**
   * Takes over the archived tasks of another ledger that belong here, for a restore. Their pages
   * are here already.
   */
  void copy(LedgerState source, Runnable afterEach) {
    long offset = source.stamp().offset();
    retentions.copy(source.kept.retentions);
    source.kept.archive.forEach(
        it -> {
          TaskRecord task = it.record().withWaitsMoved(offset);
          if (state.entry.ledger.keeps(task.id())) {
            belongings.copy(task, source.belongings, afterEach);
            int page = it.isOnPage() ? state.ended.pageOf(task.id()) : EndedTasks.UNKNOWN;
            add(new Archive.Entry(task, it.at() + offset, page, it.isOnPage(), task.bytes()));
            if (!it.isOnPage()) {
              state.kinds.add(task.content().readKind(), task);
            }
            afterEach.run();
          }
        });
  }

  // ---- reading

  /** Returns any task that is kept, with as much of its history as the ledger has. */
  public Optional<TaskRecord> findWhole(String id) {
    return state
        .find(id)
        .map(TaskRow::record)
        .or(() -> archive.find(id).map(Archive.Entry::record))
        .or(() -> state.ended.find(id));
  }

  /** Returns whether a task from {@link #findWhole} has all of its history. */
  public boolean isWhole(TaskRecord task) {
    return task.isOpen()
        || task.hasFailed()
        || archive.findBrief(task.id()).isPresent()
        || Previews.areWhole(task.steps(), state.bounds);
  }

  /** Returns the tasks whose ids the next task with this id would need again. */
  private static List<String> companionsOf(String id) {
    return List.of(Cleanups.idFor(id), id + ":" + Outcomes.NOTIFY_KIND);
  }

  /** Returns why the id of a task cannot be freed now. */
  Optional<String> obstacleToDelete(String id) {
    return Stream.of(List.of(id), companionsOf(id), state.holds.cleanupOf(id).stream().toList())
        .flatMap(List::stream)
        .flatMap(it -> ownObstacle(it).stream())
        .findFirst();
  }

  private Optional<String> ownObstacle(String id) {
    Optional<TaskRow> task = state.findBrief(id);
    if (task.filter(it -> it.record().isOpen()).isPresent()) {
      return Optional.of("task '" + id + "' is open; wait for its end, or cancel it");
    } else if (task.filter(TaskRow::isHead).isPresent()) {
      return Optional.of("task '" + id + "' blocks its key; retry or skip it first");
    } else if (state.watchers.isTelling(id)
        || state.children.hasEstate(id)
        || state.holds.isStopping(id)) {
      return Optional.of(
          "the end of task '"
              + id
              + "' has yet to reach its run, its children or its successors; try again in a moment");
    }
    return Optional.empty();
  }

  /** Returns why a signal can neither reach a task of this kind nor start one. */
  public Optional<String> obstacleToStart(String id, String kind) {
    Optional<TaskRecord> task = state.findRecord(id);
    Optional<String> failed =
        Stream.of(id, Cleanups.idFor(id))
            .filter(it -> state.findBrief(it).filter(row -> row.record().hasFailed()).isPresent())
            .findFirst();
    if (task.filter(it -> !it.content().readKind().equals(kind)).isPresent()) {
      return Optional.of(
          "task '"
              + id
              + "' is of the kind '"
              + task.get().content().readKind()
              + "', not '"
              + kind
              + "'; choose another id");
    } else if (task.filter(TaskRecord::isOpen).isPresent()) {
      return Optional.empty();
    }
    return failed
        .map(
            it ->
                "task '"
                    + it
                    + "' has failed, and a new start would lose its history; retry or delete it first")
        .or(() -> obstacleToDelete(id));
  }

  // ---- removing

  /**
   * Drops an archived task. Previews on a page stay, unless they would refer to something that goes
   * now.
   */
  boolean drop(String id, long order) {
    Optional<Archive.Entry> entry = archive.find(id).filter(it -> it.record().order() == order);
    if (entry.isPresent()) {
      if (entry.get().isOnPage() && belongings.hasAny(rowOf(entry.get()))) {
        removeFromPage(id);
      }
      remove(entry.get());
      belongings.streams.of(id).forEach(EventLog::delete);
    }
    return entry.isPresent();
  }

  /**
   * Deletes a task with its clean-up and its notification, and frees their ids. There must be no
   * {@link #obstacleToDelete}.
   *
   * @param keepsStreams whether the next task under this id takes the streams over
   */
  void delete(String id, boolean keepsStreams) {
    deleteOne(id, keepsStreams);
    companionsOf(id).forEach(it -> deleteOne(it, false));
  }

  private void deleteOne(String id, boolean keepsStreams) {
    state.find(id).ifPresent(state::removeFailed);
    archive.find(id).ifPresent(this::remove);
    removeFromPage(id);
    state.ended.freeId(id, state.entry.steady());
    if (!keepsStreams) {
      belongings.streams.of(id).forEach(EventLog::delete);
    }
  }

  private void removeFromPage(String id) {
    state.ended.removeRecord(id).ifPresent(it -> state.kinds.remove(it.content().readKind(), it));
  }

  private void remove(Archive.Entry entry) {
    TaskRow task = rowOf(entry);
    archive.remove(entry);
    belongings.removed(task);
    belongings.space.add(Belongings.accountOf(task), -entry.bytes());
    belongings.space.remove(task.kind(), shelfOf(entry), task.id(), entry.at());
    if (!entry.isOnPage()) {
      ListIndex.keysOfArchived(task).forEach(state.rows::delete);
      state.kinds.remove(task.kind(), entry.record());
    }
  }
}
