package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.Arrivals;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.SignalBacklog;
import dev.mesh.protocols.tasks.history.StartingSignals;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.RoundRobinJobs;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.Attachments;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Starts a task with signals, under an id that an ended task may have. The ended task moves to
 * another id. It hands its streams and the ids of its signals on, so that a repeated call has no
 * second effect, and a reader misses nothing.
 *
 * <p>A task that completes with {@link StartingSignals#left signals left} gets its next task in the
 * same change. If its end has yet to reach its successors or its children, that start is due until
 * then, and nothing else can take the id or drop the task.
 */
public final class NextTasks {
  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final Attachments attachments;
  private final RoundRobinJobs due;

  NextTasks(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      BufferedRows rows,
      TaskStore tasks,
      Attachments attachments) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.attachments = attachments;
    this.due = new RoundRobinJobs(rows, Table.DUE_STARTS);
  }

  /**
   * Starts a task. There must be no {@link KeptTasks#obstacleToDelete}.
   *
   * @param known the ended task with this id
   * @param pair the id of a signal, and that signal. Without these, the task continues no
   *     conversation, so its stream begins empty
   */
  void start(String id, Optional<TaskRecord> known, TaskContent content, List<HistoryEntry> pair) {
    Optional<TaskRecord> cleanup = known.flatMap(rules.signals::cleanupOf);
    History before = cleanup.or(() -> known).map(TaskRecord::history).orElse(History.NONE);
    if (cleanup.isPresent() && entry.has(Behaviour.MAILBOX)) {
      entry.charge(attachments.replies().takeOver(cleanup.get().id(), id, content.readKind()));
    }
    if (known.isPresent() && entry.has(Behaviour.EARLIER_TASKS)) {
      String earlier = rules.kept.moveAside(known.get());
      if (pair.isEmpty()) {
        rules.kept.moveChunks(id, earlier);
      }
    } else {
      if (entry.has(Behaviour.EARLIER_TASKS)) {
        rules.kept.keepCompanions(id);
      }
      rules.kept.delete(id, /* keepsStreams= */ true);
    }
    accept(
        id,
        known,
        content,
        before,
        entry.has(Behaviour.NEXT_TASKS) ? StartingSignals.asFirst(pair) : pair,
        Optional.empty());
  }

  /**
   * @param last the history with the ids of the earlier signals
   */
  private void accept(
      String id,
      Optional<TaskRecord> earlier,
      TaskContent content,
      History last,
      List<HistoryEntry> signals,
      Optional<Seed> seed) {
    String kind = earlier.map(TaskRecord::content).orElse(content).readKind();
    History before =
        rules.compat.has(kind, Behaviour.NEXT_TASKS)
            ? StartingSignals.withoutUnusedIds(last)
            : last;
    earlier
        .flatMap(TaskRecord::award)
        .ifPresent(
            run -> attachments.chunksOf(id, kind).ifPresent(it -> it.continued(run.token(), last)));
    List<HistoryEntry> entries =
        new ArrayList<>(QueuedSignals.latestIds(before, rules.signals.idsInHistory()));
    entries.addAll(signals);
    History ended = earlier.map(TaskRecord::history).orElse(History.NONE);
    SignalBacklog backlog = SignalBacklog.of(ended);
    History history =
        backlog.isEmpty() ? History.of(entries) : backlog.storeIn(History.of(entries));
    if (signals.size() > 2 || !backlog.isEmpty()) { // a single signal is never passed on
      history = StartingSignals.withNextTask(history, content, entry.wall());
    }
    TaskRow task = tasks.newTask(id, content).withSeed(seed);
    task = task.with(rules.windows.fitted(task, ended, history));
    tasks.accept(task);
    attachments.moveStreams(task);
    rules.signals.keepLostIds(task, before, history);
  }

  // ---- signals that a completed task has left

  /** Does what follows when a task has completed, and all others have been told. */
  public void completed(TaskRow task) {
    if (hasNext(task)) {
      if (rules.kept.hasUntoldEnd(task.id())
          && !SignalBacklog.of(task.record().history()).isEmpty()) {
        rules.kept.amend(task.id(), it -> rules.windows.withAll(task, it));
      }
      due.put(task.id(), Bytes.EMPTY);
      startIfFree(task.id());
    }
  }

  private boolean hasNext(TaskRow task) {
    return !StartingSignals.left(task.record().history()).isEmpty()
        && !rules.compat.contains(task.kind());
  }

  /** Returns whether a task that completes passes its whole backlog on, which can then stay. */
  public boolean takesBacklogOf(TaskRow task) {
    SignalBacklog backlog = SignalBacklog.of(task.record().history());
    return !backlog.isEmpty()
        && backlog.plain() == 0
        && hasNext(task)
        && !Arrivals.hasLaterSignal(task.record().history());
  }

  /** Returns whether a completed task still waits for its next one. */
  public boolean isDue(String id) {
    return due.get(id).isPresent();
  }

  private void startIfFree(String id) {
    if (rules.kept.hasUntoldEnd(id)) {
      return;
    }
    due.remove(id);
    TaskRecord ended = rules.kept.findWhole(id).orElseThrow();
    List<HistoryEntry> left = StartingSignals.left(ended.history());
    History rest =
        rules.signals.withUnread(
            ended.content().readKind(),
            Unread.removedFrom(StartingSignals.without(ended.history(), left)));
    rules.kept.moveAside(ended.withData(ended.content().payload(), rest));
    TaskContent content = inTime(StartingSignals.nextTask(ended.history()).orElseThrow());
    if (entry.has(Behaviour.MAILBOX)
        && rules.exactKinds.covers(content.readKind(), ended.history())) {
      content = content.with(content.readSpec().with(Requests.headersIn(left.get(0))));
    }
    Optional<Seed> seed =
        Optional.of(ended.seed().ofNextTask(left.get(0).name()))
            .filter(any -> entry.has(Behaviour.DERIVED_SEEDS));
    accept(id, Optional.of(ended), content, rest, StartingSignals.asFirst(left), seed);
    entry.charge(bounds.pageWeight());
  }

  /** The deadline of the latest call must not take the signals of all callers along. */
  private TaskContent inTime(TaskContent next) {
    TaskSpec spec = next.readSpec();
    return spec.deadline() > entry.wall() ? next : next.with(spec.withoutDeadline());
  }

  // ---- work for later entries

  public boolean hasWorkLeft() {
    return !due.isEmpty() && !rules.watchers.isStalled();
  }

  /** Starts due tasks until the lot is used up. */
  public void goOn() {
    for (int left = due.size(); left > 0 && !due.isEmpty() && entry.hasRoomInLot(); left--) {
      String id = due.takeTurn();
      entry.workOn(id);
      entry.charge(LedgerBounds.TOUCH_BYTES);
      startIfFree(id);
    }
  }

  /** Takes over the due starts of another ledger that belong here, for a restore. */
  public void copy(NextTasks source) {
    source.due.forEach((id, job) -> {
      if (entry.ledger().keeps(id)) {
        due.put(id, job);
      }
    });
  }

  public void store() {
    due.store();
  }
}
