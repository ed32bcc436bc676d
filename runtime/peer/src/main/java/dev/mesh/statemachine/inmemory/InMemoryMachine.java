package dev.mesh.statemachine.inmemory;

import dev.mesh.persistence.Errors;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.statemachine.ReplicatedMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Keeps a group's state in memory, in an application's {@link ReplicatedMachine}. Applying a
 * command writes nothing to disk. Instead, the whole state is stored when the log has become long.
 * After a restart, the machine loads the stored state and replays the later entries. A replica that
 * must catch up also gets the stored state and the later entries. So the log is never compacted
 * beyond the stored state.
 */
public final class InMemoryMachine implements StateMachine {
  /** The state is stored in parts of this size. */
  private static final int PART_BYTES = 256 * 1024;

  private static final CompletionStage<Void> READY = CompletableFuture.completedStage(null);

  private final ReplicatedMachine machine;
  private final GroupStore store;
  private final StateSaver saver;
  private final Executor loader;
  private final int partBytes;
  private long appliedIndex;

  /** Whether an entry was applied only in part, because the application threw an exception. */
  private boolean broken;

  /** The bytes of commands that were applied since the state was last written. */
  private long appliedBytes;

  /** The size of the state when it was last written. */
  private long stateBytes;

  /** Whether another thread is replacing the machine's state. */
  private volatile boolean installing;

  private InMemoryMachine(
      ReplicatedMachine machine, GroupStore store, Executor loader, int partBytes) {
    this.machine = machine;
    this.store = store;
    this.saver = new StateSaver(store);
    this.loader = loader;
    this.partBytes = partBytes;
  }

  /**
   * Opens the group and loads the stored state into {@code machine}, which must be new. Reads the
   * disk.
   *
   * @param loader the executor on which a snapshot from another replica is loaded
   * @throws UncheckedIOException if the machine cannot read the stored state
   */
  public static InMemoryMachine open(
      Store store, GroupId group, ReplicatedMachine machine, Executor loader) {
    return open(store, group, machine, loader, PART_BYTES);
  }

  static InMemoryMachine open(
      Store store, GroupId group, ReplicatedMachine machine, Executor loader, int partBytes) {
    GroupStore opened = GroupStore.open(store, group, StatePart.FORMAT);
    InMemoryMachine hosted = new InMemoryMachine(machine, opened, loader, partBytes);
    Errors.run(hosted::load);
    return hosted;
  }

  @Override
  public long appliedIndex() {
    return appliedIndex;
  }

  @Override
  public long storedIndex() {
    return saver.storedIndex();
  }

  @Override
  public Bytes snapshotMetadata() {
    return store.snapshotMetadata();
  }

  @Override
  public List<Bytes> apply(long index, List<Bytes> commands) {
    checkFollows(index);
    broken = true; // until the whole entry is applied: half an entry must never be stored
    List<Bytes> answers = new ArrayList<>(commands.size());
    for (Bytes command : commands) {
      answers.add(applyOne(command));
      appliedBytes += command.length();
    }
    broken = false;
    appliedIndex = index;
    return answers;
  }

  /** An exception is the only way for an application to say that it does not know a command. */
  private Bytes applyOne(Bytes command) {
    try {
      return Errors.contain(() -> machine.apply(command));
    } catch (MalformedException e) {
      throw e;
    } catch (RuntimeException e) {
      boolean isOurs = machine instanceof NumberedMachine;
      throw isOurs ? e : new UnreadableCommandException("the machine has thrown " + e, e);
    }
  }

  @Override
  public void advance(long index) {
    checkFollows(index);
    appliedIndex = index;
  }

  private void checkFollows(long index) {
    if (broken) {
      throw new IllegalStateException(
          "the machine has failed at an earlier entry; restart this peer to recover");
    }
    if (index != appliedIndex + 1) {
      throw new IllegalStateException(
          "entry %s does not follow entry %s".formatted(index, appliedIndex));
    }
  }

  @Override
  public CompletionStage<Void> whenWritable() {
    return READY;
  }

  /** Returns the answer in the form of {@link MachineAnswer}. */
  @Override
  public CompletionStage<Bytes> query(Bytes query) {
    if (installing) {
      return CompletableFuture.failedStage(
          new IllegalStateException("this replica is loading the state of another one; try again"));
    }
    return CompletableFuture.completedStage(MachineAnswer.of(machine, query));
  }

  /**
   * Writes the state into memory, on the caller's thread, and then stores it in the background.
   * Does so only if the commands applied since the last snapshot add up to at least that snapshot's
   * size, so that a large state is not written again and again. This check is skipped if {@code
   * isUrgent} is true.
   */
  @Override
  public void requestSnapshot(boolean isUrgent) {
    boolean isWorthIt = !broken && (isUrgent || appliedBytes >= stateBytes);
    if (!isWorthIt || appliedIndex == saver.storedIndex() || !saver.canSave(appliedIndex)) {
      return;
    }
    PartsOutput out = new PartsOutput(partBytes);
    Errors.run(() -> write(out));
    stateBytes = out.parts().stream().mapToLong(Bytes::length).sum();
    appliedBytes = 0;
    saver.save(appliedIndex, out.parts());
  }

  private void write(PartsOutput out) {
    try (out) {
      machine.writeSnapshot(out);
    } catch (IOException e) {
      throw new UncheckedIOException("the machine cannot write its state: " + e.getMessage(), e);
    }
  }

  @Override
  public SnapshotReader openSnapshot() {
    return saver.openSnapshot();
  }

  @Override
  public SnapshotWriter beginInstall() {
    return saver.beginInstall(switched -> {
      installing = true;
      return switched
          .whenComplete((index, refusal) -> installing = refusal == null)
          .thenApplyAsync(
              index -> {
                load();
                saver.onInstalled(index);
                installing = false;
                return index;
              },
              loader);
    });
  }

  private void load() {
    long index = store.appliedIndex();
    if (index > 0) {
      try (PartsInput in = new PartsInput(store.view())) {
        machine.readSnapshot(in);
      } catch (IOException e) {
        throw new UncheckedIOException(
            "the machine cannot read its state of entry %s: %s; run the version of the application that wrote it"
                .formatted(index, e.getMessage()),
            e);
      }
    }
    appliedIndex = index;
  }
}
