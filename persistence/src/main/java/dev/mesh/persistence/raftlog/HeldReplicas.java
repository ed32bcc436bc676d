package dev.mesh.persistence.raftlog;

import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.raft.log.Membership;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The groups that this peer holds a replica of. A replica is recorded before its log is opened. If
 * a crash interrupts an erasure, the next start completes it. An erased replica leaves a record, so
 * that a later replica of the same group is not mistaken for the erased replica. Methods block
 * until the change is on disk. Not thread-safe.
 */
public final class HeldReplicas {
  private static final int VERSION = 1;
  private static final int HELD = 1;
  private static final int ERASING = 2;
  private static final int ERASED = 3;
  private static final String PREFIX = "replica/";

  /** The first key after all keys with {@link #PREFIX}. */
  private static final String END = "replica0";

  /** Bounds of all keys in a keyspace. */
  private static final byte[] FIRST_KEY = {0};

  private static final byte[] LAST_KEY = {-1};

  private final Store store;
  private final RaftLogStore logs;
  private final SecureRandom random = new SecureRandom();
  private final SortedMap<GroupId, Held> held = new TreeMap<>();
  private final Set<GroupId> erased = new HashSet<>();

  /**
   * A replica on this peer.
   *
   * @param incarnation distinguishes this replica from this peer's earlier and later replicas of
   *     the group, see {@link Membership}
   * @param bootstrap the membership with which the replica's log began
   */
  public record Held(long incarnation, Membership bootstrap) {}

  /**
   * The replicas recorded in a store.
   *
   * @param halfErased groups whose erasure was interrupted and will be completed at the next start
   * @param erased groups whose replica was erased
   */
  record OnRecord(SortedMap<GroupId, Held> held, List<GroupId> halfErased, List<GroupId> erased) {}

  /** Reads which replicas {@code store} records, and completes interrupted erasures. */
  public HeldReplicas(Store store, RaftLogStore logs) {
    this.store = store;
    this.logs = logs;
    OnRecord found = read(store);
    held.putAll(found.held());
    erased.addAll(found.erased());
    found.halfErased().forEach(this::eraseMarked);
  }

  static OnRecord read(StoreReader store) {
    OnRecord found = new OnRecord(new TreeMap<>(), new ArrayList<>(), new ArrayList<>());
    store.scan(
        Keyspace.META,
        utf8(PREFIX),
        utf8(END),
        (key, record) -> {
          GroupId group = group(key);
          ByteBuffer payload = Records.open(record, VERSION, store, Keyspace.META, key);
          byte[] content = new byte[payload.remaining()];
          payload.get(content);
          BinaryReader in = new BinaryReader(Bytes.wrap(content));
          switch (in.u8()) {
            case ERASING -> found.halfErased().add(group);
            case ERASED -> found.erased().add(group);
            default -> found.held().put(group, new Held(in.i64(), Membership.readFrom(in)));
          }
          return true;
        });
    return found;
  }

  public SortedMap<GroupId, Held> all() {
    return new TreeMap<>(held);
  }

  /**
   * Records a new, empty replica.
   *
   * @param founders the group's first members, if this replica is one of them; otherwise {@link
   *     Membership#NONE}, and the replica learns the members from the log. Ignored if this peer has
   *     erased a replica of the group before: the new replica must not count as a founder
   */
  public void add(GroupId group, Membership founders) {
    boolean isFounder = !founders.equals(Membership.NONE) && !erased.contains(group);
    Held replica =
        isFounder
            ? new Held(Membership.FIRST_INCARNATION, founders)
            : new Held(random.nextLong() | 1, Membership.NONE);
    BinaryWriter out = new BinaryWriter(256).u8(HELD).i64(replica.incarnation());
    replica.bootstrap().writeTo(out);
    put(group, out.done());
    held.put(group, replica);
  }

  /** Deletes a replica's log and state. The replica's actor must have stopped. */
  public void erase(GroupId group) {
    // This marker is synced after the replica's last writes, so none of them survives the erasure.
    put(group, new BinaryWriter(1).u8(ERASING).done());
    held.remove(group);
    eraseMarked(group);
  }

  /** Adds the deletion of all replicas to {@code batch}. None of them may be running. */
  public static void eraseAll(Batch batch) {
    batch
        .deleteRange(Keyspace.META, utf8(PREFIX), utf8(END))
        .deleteRange(Keyspace.LOGS, FIRST_KEY, LAST_KEY)
        .deleteRange(Keyspace.MACHINE, FIRST_KEY, LAST_KEY);
  }

  /**
   * Forgets which replicas were erased, by adding deletions to {@code batch}. This peer can then be
   * a founder of those groups again. Use this only when permanently lost peers are removed from the
   * mesh. Groups that have lost all replicas are then founded again, and the votes and
   * acknowledgements of the old replicas no longer count.
   */
  public static void forgetErased(StoreReader store, Batch batch) {
    read(store).erased().forEach(group -> batch.delete(Keyspace.META, key(group)));
  }

  private void eraseMarked(GroupId group) {
    Batch batch = record(group, new BinaryWriter(1).u8(ERASED).done());
    logs.erase(group, batch);
    GroupStore.erase(group, batch);
    store.writeNow(batch);
    GroupStore.freeErased(store, group);
    erased.add(group);
  }

  private void put(GroupId group, Bytes content) {
    store.writeNow(record(group, content));
  }

  private static Batch record(GroupId group, Bytes content) {
    return new Batch().put(Keyspace.META, key(group), Records.seal(VERSION, content.toArray()));
  }

  private static byte[] key(GroupId group) {
    return utf8(PREFIX + group.value());
  }

  private static GroupId group(byte[] key) {
    String text = new String(key, StandardCharsets.UTF_8);
    return new GroupId(Integer.parseInt(text.substring(PREFIX.length())));
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
