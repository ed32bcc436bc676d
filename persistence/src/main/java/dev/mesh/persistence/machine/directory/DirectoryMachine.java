package dev.mesh.persistence.machine.directory;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.machine.StoredMachine;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.raft.NumberedCommands;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * The state machine of group 0. It holds the {@link Directory} of the mesh in memory and stores it
 * as one value. {@link DirectoryRules} says what each {@link DirectoryCommand} changes; a {@link
 * DirectoryQuery} reads the directory. A second value has the {@link NumberedCommands}.
 */
public final class DirectoryMachine extends StoredMachine {
  /** The format version of the stored value. */
  static final int FORMAT = 1;

  private static final byte[] DIRECTORY = {1};
  private static final byte[] NUMBERED = {2};

  private final GroupStore store;
  private final Consumer<Directory> onChange;
  private volatile Directory directory;
  private volatile NumberedCommands numbered;

  private DirectoryMachine(GroupStore store, Consumer<Directory> onChange) {
    super(store);
    this.store = store;
    this.onChange = onChange;
    load();
  }

  /**
   * Opens the directory. The directory is empty until the mesh is founded.
   *
   * @param onChange a callback that receives each new version of the directory and must not block.
   *     It runs on the machine's thread, or on the store's thread after a snapshot was installed
   */
  public static DirectoryMachine open(Store store, Consumer<Directory> onChange) {
    return new DirectoryMachine(GroupStore.open(store, GroupId.META, FORMAT), onChange);
  }

  /**
   * Returns the directory with the changes of all applied commands. The directory's version is 0
   * until the mesh is founded. Thread-safe.
   */
  public Directory directory() {
    return directory;
  }

  @Override
  protected List<Bytes> applyAndCommit(long index, List<Bytes> commands) {
    Batch batch = new Batch();
    List<Bytes> answers = new ArrayList<>(commands.size());
    for (Bytes command : commands) {
      answers.add(numbered.apply(command, batch::apply, answer -> true));
    }
    GroupChanges changes = store.changes();
    if (commands.stream().anyMatch(NumberedCommands::isNumbered)) {
      changes.put(NUMBERED, numbered.toBytes());
    }
    commit(index, batch.next, changes);
    return answers;
  }

  /** The directory while the commands of one log entry change it. */
  private final class Batch {
    private Directory next = directory;

    Bytes apply(Bytes command) {
      DirectoryRules.Outcome outcome = DirectoryRules.apply(DirectoryCommand.decode(command), next);
      next = outcome.directory();
      return outcome.answer().encode();
    }
  }

  private void commit(long index, Directory next, GroupChanges changes) {
    boolean changed = next.version() > directory.version();
    if (changed) {
      changes.put(DIRECTORY, next.toBytes());
    }
    store.commit(index, changes);
    if (changed) {
      directory = next;
      onChange.accept(next);
    }
  }

  @Override
  public CompletionStage<Bytes> query(Bytes query) {
    Directory now = directory;
    return store.barrier().thenApply(written -> DirectoryQuery.decode(query).answer(now));
  }

  @Override
  public SnapshotWriter beginInstall() {
    return store.beginInstall(switched ->
        switched.thenApply(index -> {
          load();
          onChange.accept(directory);
          return index;
        }));
  }

  private void load() {
    Bytes senders = store.get(NUMBERED);
    numbered = senders == null ? new NumberedCommands() : NumberedCommands.fromBytes(senders);
    Bytes stored = store.get(DIRECTORY);
    directory = stored == null ? Directory.EMPTY : Directory.fromBytes(stored);
  }
}
