package dev.mesh.persistence.machine.tasks;

import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.spec.IdHash;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.state.LedgerImport;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Redistribution;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/** Fills empty ledgers with tasks from elsewhere. All methods block. */
public final class TaskImport {
  /** The log index of the imported state. */
  public static final long INDEX = 1;

  /**
   * How far {@link #redistribute} has come.
   *
   * @param ledger the new ledger that is being filled
   * @param copied the tasks in all new ledgers so far
   * @param total the tasks in all old ledgers
   */
  public record Progress(LedgerId ledger, long copied, long total) {}

  private TaskImport() {}

  /**
   * Stores the tasks of data format 2, which belong to no task group.
   *
   * @param tasks open and ended tasks, whose orders are the numbers from 0 on
   * @param forgotten the ids of ended tasks that are no longer kept; they count as not completed
   * @param nowMillis the time at which the retention of the ended tasks begins
   */
  public static void write(
      Store store, GroupId group, List<TaskRecord> tasks, List<String> forgotten, long nowMillis) {
    LedgerRows rows = new LedgerRows(store, group);
    LedgerState state = new LedgerState(rows);
    LedgerImport ledger = new LedgerImport(state, () -> rows.writeNow(state, INDEX, List.of()));
    long token =
        tasks.stream().flatMap(it -> it.award().stream()).mapToLong(Award::token).max().orElse(0);
    ledger.begin(tasks.size(), token, nowMillis, List.of());
    EndedTasks ended = state.ended();
    for (String id : forgotten) {
      ended.addId(IdHash.of(id), false, nowMillis);
      ended.endPageIfFull();
    }
    ended.endPage(ended.number());
    ended.forget(ended.number(), ended.bounds().firstKnown());
    Comparator<TaskRecord> byEnd =
        Comparator.comparingLong(task -> task.end().map(End::at).orElse(Long.MAX_VALUE));
    for (TaskRecord task : tasks.stream().sorted(byEnd).toList()) {
      if (task.isOpen()) {
        ledger.addOpen(task);
      } else {
        ledger.addEnded(task, nowMillis);
        ended.endPageIfFull();
      }
      ledger.storeIfDue();
    }
    ended.endPage(ended.number());
    ledger.store();
  }

  /**
   * Shares out the tasks of some ledgers among others, see {@link Redistribution}.
   *
   * @param groups the groups of the new ledgers, in the order of their numbers
   * @param tokenFloor all new fencing tokens are higher than this, and than all old ones
   * @param progress is called after each write to the store
   */
  public static void redistribute(
      List<TaskMachine> sources,
      Store store,
      List<GroupId> groups,
      long tokenFloor,
      Consumer<Progress> progress) {
    List<LedgerState> old = sources.stream().map(TaskMachine::state).toList();
    long total = old.stream().mapToLong(it -> it.kinds().allTasks()).sum();
    long copied = 0;
    for (int number = 0; number < groups.size(); number++) {
      LedgerRows rows = new LedgerRows(store, groups.get(number));
      LedgerState state = new LedgerState(rows);
      LedgerId ledger = new LedgerId(number, groups.size());
      long before = copied;
      Runnable checkpoint =
          () -> {
            rows.writeNow(state, INDEX, List.of());
            progress.accept(new Progress(ledger, before + state.kinds().allTasks(), total));
          };
      new Redistribution(old, state, ledger, checkpoint).run(tokenFloor);
      copied += state.kinds().allTasks();
    }
  }
}
