package dev.mesh.persistence.raftlog;

import dev.mesh.persistence.machine.StoredState;
import dev.mesh.persistence.store.PeerIdentity;
import dev.mesh.persistence.store.ReadOnlyStore;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.FoundingSet;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.Recovery;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;

/**
 * Inspects the replicas of a stopped peer and reports what is inconsistent. If no problem is
 * reported for a group, the peer can start its replica of that group. Changes nothing on disk. Not
 * thread-safe.
 *
 * <p>Holds one group's log in memory at a time, as a running peer does. Lists at most {@value
 * #MAX_PROBLEMS} problems for each group, and only counts the rest.
 */
public final class LogInspector implements AutoCloseable {
  static final int MAX_PROBLEMS = 20;

  private final ReadOnlyStore store;
  private final PayloadDecoder decoder;
  private final Optional<FoundingSet> founders;
  private final HeldReplicas.OnRecord onRecord;

  /**
   * Decodes the commands in a log entry. Only the runtime module knows their format. May throw any
   * exception if a payload is damaged.
   */
  public interface PayloadDecoder {
    /** Returns the commands in the payload of an entry. */
    List<Bytes> commands(Bytes payload);
  }

  private LogInspector(ReadOnlyStore store, PayloadDecoder decoder) {
    this.store = store;
    this.decoder = decoder;
    this.founders = PeerIdentity.founders(store);
    this.onRecord = HeldReplicas.read(store);
    if (founders.isEmpty() && !groups().isEmpty()) {
      throw new StoreException(
          "the store in %s is damaged: it has %s, but not the mesh that they belong to; move the folder away, and the peer joins again as a newcomer"
              .formatted(store.folder(), groups()));
    }
  }

  /**
   * Opens the folder of a stopped peer.
   *
   * @throws StoreException if the folder is not a peer's data folder, is in use, is damaged as a
   *     whole, or has another format
   */
  public static LogInspector open(Path folder, StoreSettings settings, PayloadDecoder decoder) {
    ReadOnlyStore store = ReadOnlyStore.open(folder, settings);
    try {
      return new LogInspector(store, decoder);
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  public Path folder() {
    return store.folder();
  }

  /** Returns the id of the peer that owns the folder; empty if no id was ever stored. */
  public Optional<PeerId> peer() {
    return PeerIdentity.peerId(store);
  }

  /** Returns the mesh that the peer belongs to; empty while it belongs to none. */
  public Optional<MeshId> mesh() {
    return founders.map(set -> MeshId.of(set.members()));
  }

  /**
   * Returns the groups in the store, in order. A group is included if it has a log, a machine
   * state, or a record in {@link HeldReplicas}. Leaves out groups that are half erased: the next
   * start completes the erasure.
   */
  public List<GroupId> groups() {
    TreeSet<GroupId> groups = new TreeSet<>(onRecord.held().keySet());
    groups.addAll(LogCheck.groups(store));
    groups.addAll(StoredState.groups(store));
    groups.removeAll(onRecord.halfErased());
    return List.copyOf(groups);
  }

  /**
   * Reads and checks one of {@link #groups}.
   *
   * @throws IllegalArgumentException if the store does not have the group
   */
  public GroupInspection inspect(GroupId group) {
    if (!groups().contains(group)) {
      throw new IllegalArgumentException(
          "%s is not in %s; choose one of %s".formatted(group, folder(), groups()));
    }
    return new Inspection(group).run();
  }

  /**
   * Checks the checksums of all rows, which the inspection of a group does not read.
   *
   * @throws StoreException if a row is damaged
   */
  public void checkRows() {
    store.verify();
  }

  @Override
  public void close() {
    store.close();
  }

  /** The inspection of one group. */
  private final class Inspection {
    private final GroupId group;
    private final Optional<Membership> bootstrap;
    private final Recovery recovery;
    private final List<String> problems = new ArrayList<>();
    private int notListed;

    Inspection(GroupId group) {
      this.group = group;
      this.bootstrap =
          Optional.ofNullable(onRecord.held().get(group)).map(HeldReplicas.Held::bootstrap);
      this.recovery = new Recovery(bootstrap.orElse(Membership.NONE));
    }

    GroupInspection run() {
      if (bootstrap.isEmpty()) {
        problem("the peer has no record of a replica of this group");
      }
      LogCheck log = new LogCheck(store, mesh().orElseThrow(), group, this::problem);
      boolean whole = log.run(recovery);
      recovery.entries().forEach(this::readPayload);
      OptionalLong applied = appliedIndex(whole);
      if (notListed > 0) {
        problems.add("and " + notListed + " more");
      }
      return new GroupInspection(
          group,
          recovery.hardState(),
          recovery.compacted(),
          recovery.entries(),
          log.batches(),
          log.bytes(),
          applied,
          problems);
    }

    private void readPayload(Entry entry) {
      try {
        if (entry.type() == EntryType.COMMANDS) {
          decoder.commands(entry.payload());
        } else if (entry.type() == EntryType.CONFIGURATION) {
          Membership.fromBytes(entry.payload());
        }
      } catch (RuntimeException e) {
        problem("entry %d cannot be read: %s".formatted(entry.index(), e));
      }
    }

    /**
     * Returns the machine's applied index. If the log is intact, checks the index against the log.
     */
    private OptionalLong appliedIndex(boolean logIsWhole) {
      try {
        StoredState machine = StoredState.read(store, group);
        if (logIsWhole) {
          compare(machine);
        }
        return OptionalLong.of(machine.appliedIndex());
      } catch (StoreException e) {
        problem(e.getMessage());
        return OptionalLong.empty();
      }
    }

    /**
     * Checks the machine's state against the log, as the runtime does when it starts the replica.
     */
    private void compare(StoredState machine) {
      try {
        recovery.recovered(
            Optional.of(machine.snapshotMetadata())
                .filter(label -> !label.isEmpty())
                .map(SnapshotMark::fromBytes)
                .filter(mark -> mark.index() == machine.appliedIndex())
                .orElseGet(() -> recovery.markAt(machine.appliedIndex())));
      } catch (RuntimeException e) {
        problem(e.getMessage());
      }
    }

    private void problem(String what) {
      if (problems.size() < MAX_PROBLEMS) {
        problems.add(what);
      } else {
        notListed++;
      }
    }
  }
}
