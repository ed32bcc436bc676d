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
import java.util.ArrayList;
import java.util.List;

/**
 * Shares out the tasks of a backup among new ledgers. Several ledgers are restored this way even if
 * their number stays: they were copied at different instants, so what they know about each other
 * has to be made again. All methods block.
 */
final class LedgerRestore {
  private final Store scratch;
  private final List<TaskMachine> sources = new ArrayList<>();

  /**
   * @param scratch an empty store for copies of the old ledgers
   */
  LedgerRestore(Store scratch) {
    this.scratch = scratch;
  }

  /** Reads an old ledger, up to its commit index. */
  void add(GroupId group, GroupCopy copy) {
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
    TaskImport.redistribute(sources, target, ledgers, tokenFloor);
    ledgers.forEach(group -> GroupCopy.adopt(target, founder, group));
  }
}
