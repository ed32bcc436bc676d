package dev.mesh.persistence.machine.tasks;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.TaskView;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.TaskCodec;
import dev.mesh.protocols.tasks.ledger.EndedTasks;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The replicated state machine of a task ledger. The state is in memory, and the log makes it
 * durable. When the log has grown long, a checkpoint stores all changes since the previous
 * checkpoint, so that the log can be truncated. A task that is submitted and ends between two
 * checkpoints is therefore never stored in a separate row.
 */
public final class TaskMachine implements StateMachine {
  private final GroupStore store;
  private final Executor reads;
  private LedgerState state;
  private long appliedIndex;
  private long storedIndex;

  /** Whether an entry was applied only in part. Such a state must never be stored. */
  private boolean broken;

  /**
   * The latest checkpoint's pages of ended tasks, kept here while they cannot be read from disk
   * yet. The pages become readable with the write numbered {@link #readableAfter}.
   */
  private List<EndedTasks.Page> unreadable = List.of();

  private long readableAfter;

  /** Whether another thread is loading the snapshot of another replica. */
  private volatile boolean installing;

  private TaskMachine(GroupStore store, Executor reads) {
    this.store = store;
    this.reads = reads;
    load();
  }

  /**
   * Opens the ledger of a group, and reads its last checkpoint from disk.
   *
   * @param reads the executor for later reads from disk
   */
  public static TaskMachine open(Store store, GroupId group, Executor reads) {
    return new TaskMachine(GroupStore.open(store, group, TaskStore.FORMAT), reads);
  }

  private void load() {
    state = TaskStore.read(store);
    appliedIndex = store.appliedIndex();
    storedIndex = appliedIndex;
    unreadable = List.of();
  }

  /** Returns the live state. Use it only on the machine's thread, and do not change it. */
  public LedgerState state() {
    return state;
  }

  // ---- the log

  @Override
  public long appliedIndex() {
    return appliedIndex;
  }

  @Override
  public long storedIndex() {
    return storedIndex;
  }

  @Override
  public List<Bytes> apply(long index, List<Bytes> commands) {
    checkFollows(index);
    broken = true;
    List<Bytes> verdicts = new ArrayList<>(commands.size());
    commands.forEach(entry -> verdicts.add(state.apply(entry)));
    broken = false;
    advance(index);
    return verdicts;
  }

  @Override
  public void advance(long index) {
    checkFollows(index);
    appliedIndex = index;
    freePages();
  }

  private void checkFollows(long index) {
    if (broken) {
      throw new IllegalStateException(
          "entry " + index + " cannot be applied because an earlier entry failed");
    }
    if (index != appliedIndex + 1) {
      throw new IllegalStateException("entry " + index + " does not follow entry " + appliedIndex);
    }
  }

  @Override
  public CompletionStage<Void> whenWritable() {
    return store.whenWritable();
  }

  /** Writes a checkpoint, unless the state is broken or about to be replaced. */
  @Override
  public void requestSnapshot(boolean isUrgent) {
    if (installing || broken) {
      return;
    }
    freePages();
    if (appliedIndex > storedIndex && unreadable.isEmpty()) {
      LedgerState.Checkpoint checkpoint = state.checkpoint();
      GroupChanges changes = store.changes();
      TaskStore.write(checkpoint, changes);
      readableAfter = store.commitUpTo(appliedIndex, changes);
      unreadable = checkpoint.pages();
      storedIndex = appliedIndex;
    }
  }

  private void freePages() {
    if (!unreadable.isEmpty() && store.lastWritten() >= readableAfter) {
      state.ended().stored(unreadable);
      unreadable = List.of();
    }
  }

  // ---- reading

  /** Returns a reader of the ended tasks. Call this on the machine's thread. */
  public EndedReader ended() {
    return new EndedReader(state.ended(), store, reads);
  }

  /** Answers a read-only {@link Call}. The answer lacks the details that only the leader knows. */
  @Override
  public CompletionStage<Bytes> query(Bytes query) {
    if (installing) {
      return CompletableFuture.failedStage(
          new IllegalStateException("this replica is installing a snapshot; try again soon"));
    }
    return answer(TaskCodec.readCall(new BinaryReader(query)))
        .thenApply(
            answer -> {
              BinaryWriter out = new BinaryWriter(1024);
              TaskCodec.write(answer, out);
              return out.done();
            });
  }

  private CompletionStage<Answer> answer(Call call) {
    if (call instanceof Call.ListTasks list) {
      List<TaskView> open =
          state.openTasks().stream()
              .map(TaskView::of)
              .filter(list.filter()::accepts)
              .sorted(Comparator.comparing(view -> view.record().id()))
              .limit(list.filter().limit())
              .toList();
      return ended().complete(list, open);
    } else if (call instanceof Call.Get get) {
      Optional<TaskRecord> open = state.openTask(get.id());
      return open.isPresent()
          ? CompletableFuture.completedStage(
              new Answer.Found(get.number(), TaskView.of(open.get()), true))
          : ended().find(get, get.id(), state.ended().pageOf(get.id()));
    }
    throw new IllegalArgumentException("not a read-only call: " + call);
  }

  // ---- snapshots

  @Override
  public Bytes snapshotMetadata() {
    return store.snapshotMetadata();
  }

  /** Opens the latest checkpoint. */
  @Override
  public SnapshotReader openSnapshot() {
    return store.openSnapshot();
  }

  @Override
  public SnapshotWriter beginInstall() {
    return store.beginInstall(
        switched -> {
          installing = true;
          return switched
              .thenApplyAsync(
                  index -> {
                    load();
                    return index;
                  },
                  reads)
              .whenComplete((index, failure) -> installing = false);
        });
  }
}
