package dev.mesh.persistence.machine;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.nio.ByteBuffer;
import java.util.function.LongFunction;

/**
 * The changes that one log entry makes to the state of a group. The state machine chooses the keys,
 * and {@link GroupKeys} adds a prefix to them. Values are stored with a format version and a
 * checksum. Used by the machine's thread only.
 */
public final class GroupChanges {
  private final Batch batch = new Batch();
  private final GroupId group;
  private final int generation;
  private final int format;

  GroupChanges(GroupId group, int generation, int format) {
    this.group = group;
    this.generation = generation;
    this.format = format;
  }

  /**
   * Stores a value.
   *
   * @param key must not be empty
   */
  public void put(byte[] key, Bytes value) {
    batch.put(Keyspace.MACHINE, storeKey(key), record(format, value));
  }

  public void delete(byte[] key) {
    batch.delete(Keyspace.MACHINE, storeKey(key));
  }

  /** Deletes every key in {@code [from, to)}. {@link Batch#deleteRange} says what that costs. */
  public void deleteRange(byte[] from, byte[] to) {
    batch.deleteRange(Keyspace.MACHINE, storeKey(from), storeKey(to));
  }

  /** Deletes the keys with the numbers in {@code [from, to)}, see {@link Batch#deleteNumbered}. */
  public void deleteNumbered(long from, long to, LongFunction<byte[]> key) {
    batch.deleteNumbered(Keyspace.MACHINE, from, to, number -> storeKey(key.apply(number)));
  }

  Batch batch() {
    return batch;
  }

  /** Returns a value as it is stored: with format version and checksum. */
  static byte[] record(int format, Bytes value) {
    ByteBuffer record = Records.begin(value.length());
    value.copyTo(record);
    return Records.seal(format, record);
  }

  private byte[] storeKey(byte[] machineKey) {
    return GroupKeys.key(group, generation, machineKey);
  }
}
