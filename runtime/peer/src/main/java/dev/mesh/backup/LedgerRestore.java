package dev.mesh.backup;

import dev.mesh.groups.calls.CommandBatch;
import dev.mesh.persistence.machine.tasks.TaskImport;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.persistence.raftlog.GroupCopy;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Shares out the tasks of a backup among new ledgers. Several ledgers are restored this way even if
 * their number stays: they were copied at different instants, so what they know about each other
 * has to be made again. All methods block.
 */
final class LedgerRestore {
  private static final Duration REPORT_PAUSE = Duration.ofSeconds(5);

  private final Store scratch;
  private final Consumer<String> progress;
  private final List<TaskMachine> sources = new ArrayList<>();
  private long reportedAtNanos;

  /**
   * @param scratch an empty store for copies of the old ledgers
   * @param progress gets a line for each old ledger, and every few seconds while tasks are copied
   */
  LedgerRestore(Store scratch, Consumer<String> progress) {
    this.scratch = scratch;
    this.progress = progress;
  }

  /** Reads an old ledger, up to its commit index. */
  void add(GroupId group, GroupCopy copy) {
    progress.accept("reading ledger %d of the backup".formatted(sources.size() + 1));
    List<Entry> unapplied = copy.copyStateTo(scratch);
    TaskMachine machine = TaskMachine.open(scratch, group, Runnable::run);
    for (Entry entry : unapplied) {
      machine.whenWritable().toCompletableFuture().join();
      if (entry.type() == EntryType.COMMANDS) {
        int level = CommandBatch.levelOf(entry.payload());
        machine.apply(entry.index(), level, CommandBatch.split(entry.payload()));
      } else {
        machine.advance(entry.index());
      }
    }
    sources.add(machine);
  }

  /**
   * Writes the new ledgers into the store of {@code founder}.
   *
   * @param tokenFloor all new fencing tokens are higher than this
   */
  void writeTo(Store target, PeerId founder, List<GroupId> ledgers, long tokenFloor) {
    reportedAtNanos = System.nanoTime() - REPORT_PAUSE.toNanos();
    TaskImport.redistribute(sources, target, ledgers, tokenFloor, this::report);
    ledgers.forEach(group -> GroupCopy.adopt(target, founder, group));
  }

  private void report(TaskImport.Progress now) {
    if (System.nanoTime() - reportedAtNanos >= REPORT_PAUSE.toNanos()) {
      reportedAtNanos = System.nanoTime();
      progress.accept(
          "writing ledger %d of %d; %d of %d tasks are copied"
              .formatted(
                  now.ledger().number() + 1, now.ledger().count(), now.copied(), now.total()));
    }
  }
}
