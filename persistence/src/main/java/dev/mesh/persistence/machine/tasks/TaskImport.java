package dev.mesh.persistence.machine.tasks;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.tasks.ledger.EndedTasks.Page;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.LedgerState.Checkpoint;
import dev.mesh.protocols.tasks.ledger.LedgerState.Counters;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Tries;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Fills an empty ledger with tasks that keep their times, attempts and fencing tokens, which no log
 * entry can do. The tasks must belong to no task group.
 */
public final class TaskImport {
  /** The log index of the imported state. */
  public static final long INDEX = 1;

  private TaskImport() {}

  /**
   * Stores the ledger's first checkpoint. Blocks.
   *
   * @param tasks open and ended tasks, whose orders are the numbers from 0 on
   * @param forgotten the ids of ended tasks that are no longer kept; they count as not completed
   * @param nowMillis the time at which the retention of the ended tasks begins
   */
  public static void write(
      Store store, GroupId group, List<TaskRecord> tasks, List<String> forgotten, long nowMillis) {
    LedgerState state = new LedgerState();
    forgotten.forEach(id -> addEnded(placeholder(id, nowMillis), state));
    state.endPage(state.ended().number());
    state.forget(state.ended().number(), state.ended().firstKnown());
    tasks.stream()
        .filter(task -> !task.isOpen())
        .sorted(Comparator.comparingLong(task -> task.end().orElseThrow().at()))
        .forEach(task -> addEnded(task, state));
    state.endPage(state.ended().number());
    tasks.stream().filter(TaskRecord::isOpen).forEach(state::restore);

    GroupStore rows = GroupStore.open(store, group, TaskStore.FORMAT);
    GroupChanges changes = rows.changes();
    TaskStore.write(complete(state.checkpoint(), tasks, nowMillis), changes);
    rows.commitUpTo(INDEX, changes);
    rows.barrier().toCompletableFuture().join();
  }

  private static void addEnded(TaskRecord task, LedgerState state) {
    state.restore(task);
    state.end(task.id(), 0, task.end().orElseThrow());
  }

  /** Returns a record of which only the id remains once its page is dropped. */
  private static TaskRecord placeholder(String id, long nowMillis) {
    TaskContent nothing = TaskContent.withUnknownPayload(Bytes.wrap(new byte[] {0}));
    End end = new End(Status.CANCELLED, Bytes.EMPTY, 0, nowMillis);
    return new TaskRecord(
        id, nothing, 0, nowMillis, Optional.empty(), Tries.NONE, Steps.NONE, Optional.of(end));
  }

  /** Sets the counters that only log entries advance, and the times at which pages are dropped. */
  private static Checkpoint complete(Checkpoint draft, List<TaskRecord> tasks, long nowMillis) {
    long token =
        tasks.stream().flatMap(it -> it.award().stream()).mapToLong(Award::token).max().orElse(0);
    Counters paging = draft.counters();
    Counters counters =
        new Counters(
            tasks.size(),
            token,
            nowMillis,
            paging.firstKept(),
            paging.firstKnown(),
            paging.currentPage(),
            List.of());
    List<Page> pages =
        draft.pages().stream()
            .map(page -> new Page(page.number(), nowMillis, page.records(), page.hashes()))
            .toList();
    return new Checkpoint(draft.open(), List.of(), pages, draft.groups(), counters);
  }
}
