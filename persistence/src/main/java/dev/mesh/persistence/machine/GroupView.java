package dev.mesh.persistence.machine;

import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;

/**
 * A frozen view of a group's stored state. Not thread-safe. Reading touches the disk. An open view
 * keeps old data on disk, so close it soon.
 */
public final class GroupView implements AutoCloseable {
  private final Store store;
  private final StoreReader.View view;
  private final GroupId group;
  private final int format;
  private final int generation;

  GroupView(Store store, GroupId group, int format) {
    this.store = store;
    this.view = store.view();
    this.group = group;
    this.format = format;
    this.generation = GroupPointer.read(view, group).generation();
  }

  /** Receives the rows of a scan. */
  @FunctionalInterface
  public interface Visitor {
    /** Returns whether the scan should continue. */
    boolean visit(byte[] key, Bytes value);
  }

  /** Returns the value of a key, or null if there is none. */
  public Bytes get(byte[] key) {
    byte[] storeKey = GroupKeys.key(group, generation, key);
    byte[] record = view.get(Keyspace.MACHINE, storeKey);
    return record == null ? null : open(view, format, storeKey, record);
  }

  /** Passes the rows in {@code [from, to)} to the visitor, in order, until it returns false. */
  public void scan(byte[] from, byte[] to, Visitor visitor) {
    view.scan(
        Keyspace.MACHINE,
        GroupKeys.key(group, generation, from),
        GroupKeys.key(group, generation, to),
        (key, record) -> visitor.visit(GroupKeys.machineKey(key), open(view, format, key, record)));
  }

  /** Scans from one key to the end of the state. Passes on the records in their stored form. */
  void scanRecords(byte[] from, StoreReader.Visitor visitor) {
    view.scan(
        Keyspace.MACHINE,
        GroupKeys.key(group, generation, from),
        GroupKeys.start(group, generation + 1),
        (key, record) -> visitor.visit(GroupKeys.machineKey(key), record));
  }

  /** Estimates the share of the state that comes before a key, from 0 to 1. */
  double shareBefore(byte[] key) {
    byte[] start = GroupKeys.start(group, generation);
    long all = store.diskBytes(Keyspace.MACHINE, start, GroupKeys.start(group, generation + 1));
    long before = store.diskBytes(Keyspace.MACHINE, start, GroupKeys.key(group, generation, key));
    return Math.min(1, (double) before / Math.max(1, all));
  }

  long appliedIndex() {
    return appliedIndex(view, group, generation);
  }

  static long appliedIndex(StoreReader store, GroupId group, int generation) {
    byte[] key = GroupKeys.applied(group, generation);
    byte[] record = store.get(Keyspace.MACHINE, key);
    return record == null
        ? 0
        : Records.open(record, GroupPointer.FORMAT, store, Keyspace.MACHINE, key).getLong();
  }

  /** Checks a stored record and returns its value. */
  static Bytes open(StoreReader store, int format, byte[] key, byte[] record) {
    int length = Records.open(record, format, store, Keyspace.MACHINE, key).remaining();
    return Bytes.wrap(record, Records.HEADER, length);
  }

  @Override
  public void close() {
    view.close();
  }
}
