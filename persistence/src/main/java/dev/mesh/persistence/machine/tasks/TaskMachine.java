package dev.mesh.persistence.machine.tasks;

import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.RuleFaultException;
import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.migration.LedgerMigration;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Lookup;
import dev.mesh.protocols.tasks.state.TaskLists;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The replicated state machine of a task ledger. The log makes its changes durable. When the log
 * has grown long, or the changes take much heap, a checkpoint writes them to the ledger's rows, and
 * the log can be truncated.
 *
 * <p>An entry with a {@link Discard} gets a checkpoint of its own, before the next entry is
 * applied. So a backup never has such an entry in its log, and a restored mesh needs no discards.
 */
public final class TaskMachine implements StateMachine {
  /** The rules that apply an entry to a ledger. Only tests have others than {@link #OWN}. */
  @FunctionalInterface
  public interface Rules {
    Rules OWN = LedgerState::apply;

    Bytes apply(LedgerState state, Bytes entry, int level, List<String> discarded);
  }

  /** The heap for the long histories of waiting tasks, in all ledgers of a peer together. */
  private static final long HISTORY_CACHE_BYTES = Runtime.getRuntime().maxMemory() / 8;

  private final Store peersStore;
  private final LedgerRows rows;
  private final GroupStore store;
  private final Executor reads;
  private final DiscardMarks discards;
  private final Rules rules;
  private LedgerState state;
  private long appliedIndex;
  private long storedIndex;

  /** Whether an entry was applied only in part. Such a state must never be stored. */
  private boolean broken;

  /** The number of the write with the latest checkpoint; empty once it is known to be readable. */
  private OptionalLong writing = OptionalLong.empty();

  /** Whether another thread is loading the snapshot of another replica. */
  private volatile boolean installing;

  private TaskMachine(
      Store peersStore, GroupId group, Executor reads, List<Discard> discards, Rules rules) {
    this.discards = new DiscardMarks(discards);
    this.rules = rules;
    this.peersStore = peersStore;
    this.rows = new LedgerRows(peersStore, group);
    this.store = rows.store;
    this.reads = reads;
    load();
    LedgerMigration.run(rows, state, obsolete -> rows.writeNow(state, appliedIndex, obsolete));
  }

  /**
   * Opens the ledger of a group, as of its last checkpoint. Blocks.
   *
   * @param reads the executor for later reads from disk
   */
  public static TaskMachine open(Store store, GroupId group, Executor reads) {
    return open(store, group, reads, List.of(), Rules.OWN);
  }

  /**
   * Opens a ledger from which operators have taken tasks out. After a further discard, the ledger
   * must be opened again.
   *
   * @throws dev.mesh.persistence.store.StoreException if the checkpoint has passed a discard's
   *     entry without it
   */
  public static TaskMachine open(
      Store store, GroupId group, Executor reads, List<Discard> discards, Rules rules) {
    return new TaskMachine(store, group, reads, discards, rules);
  }

  private void load() {
    discards.check(rows, store.appliedIndex());
    state = new LedgerState(rows, LedgerBounds.DEFAULT, HISTORY_CACHE_BYTES);
    appliedIndex = store.appliedIndex();
    storedIndex = appliedIndex;
    writing = OptionalLong.empty();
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
    return apply(index, 1, commands);
  }

  @Override
  public List<Bytes> apply(long index, int level, List<Bytes> commands) {
    checkFollows(index);
    if (state.checkpointUrgency() >= 1) {
      requestSnapshot(false);
    }
    broken = true;
    List<Bytes> verdicts = new ArrayList<>(commands.size());
    List<String> discarded = discards.tasksAt(index);
    commands.forEach(entry -> verdicts.add(rules.apply(state, entry, level, discarded)));
    broken = false;
    advance(index);
    return verdicts;
  }

  @Override
  public void advance(long index) {
    checkFollows(index);
    appliedIndex = index;
    freeWritten();
    if (hasDiscard(index)) {
      requestSnapshot(true);
    }
  }

  private boolean hasDiscard(long index) {
    return !discards.tasksAt(index).isEmpty();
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
    boolean mustWaitForDisk =
        writing.isPresent()
            && (state.checkpointUrgency() >= 2
                || hasDiscard(appliedIndex)
                || hasDiscard(appliedIndex + 1));
    return mustWaitForDisk && store.lastWritten() < writing.getAsLong()
        ? store.barrier()
        : store.whenWritable();
  }

  /** Writes a checkpoint, unless the state is broken or about to be replaced. */
  @Override
  public void requestSnapshot(boolean isUrgent) {
    if (installing || broken) {
      return;
    }
    freeWritten();
    if (appliedIndex > storedIndex && writing.isEmpty()) {
      List<Key> marks = discards.between(storedIndex, appliedIndex);
      try {
        writing = OptionalLong.of(rows.write(state, appliedIndex, List.of(), marks));
      } catch (RuntimeException e) {
        broken = true;
        throw RuleFaultException.of(appliedIndex, e);
      }
      storedIndex = appliedIndex;
    }
  }

  private void freeWritten() {
    if (writing.isPresent() && store.lastWritten() >= writing.getAsLong()) {
      state.checkpointWritten();
      writing = OptionalLong.empty();
    }
  }

  // ---- reading

  /** Makes an answer that needs the disk, on another thread. */
  public CompletionStage<Answer> read(Supplier<Answer> answer) {
    return CompletableFuture.supplyAsync(answer, reads);
  }

  /** Returns the free space on the disk of this replica. */
  public long freeDiskBytes() {
    return peersStore.folder().toFile().getUsableSpace();
  }

  /** Answers a read-only {@link Call}. The answer lacks the details that only the leader knows. */
  @Override
  public CompletionStage<Bytes> query(Bytes query) {
    if (installing) {
      return CompletableFuture.failedStage(
          new IllegalStateException("this replica is installing a snapshot; try again soon"));
    }
    return answer(TaskCodec.readCall(new BinaryReader(query)))
        .thenApply(answer -> {
          BinaryWriter out = new BinaryWriter(1024);
          TaskCodec.write(answer, Build.BASE_LEVEL, out); // a replica knows no reasons for waits
          return out.done();
        });
  }

  private CompletionStage<Answer> answer(Call call) {
    Function<TaskRow, TaskView> view = task -> TaskView.of(task.record());

    Lookup lookup =
        switch (call) {
          case ListCall.ListTasks list -> TaskLists.list(state, list, view);
          case ListCall.FindTasks find -> TaskLists.list(state, find, view);
          case ListCall.ListStuck stuck -> TaskLists.list(state, stuck);
          case Call.Get get -> Lookup.find(state, get, get.id(), view);
          default -> throw new IllegalArgumentException("not a read-only call: " + call);
        };
    return lookup.readsDisk()
        ? read(lookup.answer())
        : CompletableFuture.completedStage(lookup.answer().get());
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
    return store.beginInstall(switched -> {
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
