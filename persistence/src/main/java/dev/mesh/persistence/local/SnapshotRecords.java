package dev.mesh.persistence.local;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.Store.Durability;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Snapshots of persistent actors. Each snapshot has a head (metadata that the caller encodes) and a
 * body. The body is split into parts, so that no stored value is large. Head and body are written
 * in one batch, which is held in memory. Reads block. Thread-safe.
 */
final class SnapshotRecords {
  private static final byte HEAD = 'S';
  private static final byte PART = 'P';
  private static final int VERSION = 1;
  static final int PART_BYTES = 256 << 10;

  /** The metadata of a snapshot. */
  record Head(long number, ByteBuffer content) {}

  private final Store store;

  SnapshotRecords(Store store) {
    this.store = store;
  }

  /** Writes a snapshot, and replaces an earlier one with the same number. */
  CompletionStage<Void> save(String id, long number, ByteBuffer head, byte[] body) {
    Batch batch = new Batch();
    addDelete(batch, id, number);
    ByteBuffer record = Records.begin(Integer.BYTES + head.remaining());
    record.putInt(body.length).put(head);
    batch.put(Keyspace.SNAPSHOTS, ActorKeys.of(HEAD, id, number), Records.seal(VERSION, record));
    for (int part = 0; part * (long) PART_BYTES < body.length; part++) {
      int from = part * PART_BYTES;
      int size = Math.min(PART_BYTES, body.length - from);
      byte[] sealed = Records.seal(VERSION, Records.begin(size).put(body, from, size));
      batch.put(Keyspace.SNAPSHOTS, ActorKeys.of(PART, id, number, part), sealed);
    }
    return store.write(batch, Durability.SYNCED);
  }

  /**
   * Returns the heads of the snapshots with sequence numbers in {@code [from, to]}, oldest first.
   */
  List<Head> heads(StoreReader reader, String id, long from, long to) {
    List<Head> heads = new ArrayList<>();
    if (from <= to) {
      reader.scan(
          Keyspace.SNAPSHOTS,
          ActorKeys.of(HEAD, id, from),
          ActorKeys.of(HEAD, id, to + 1),
          (key, record) -> {
            ByteBuffer content = Records.open(record, VERSION, reader, Keyspace.SNAPSHOTS, key);
            content.getInt();
            return heads.add(new Head(ActorKeys.number(key), content.slice()));
          });
    }
    return heads;
  }

  /**
   * Returns the body of a snapshot. Pass the same {@code reader} that was used to read the
   * snapshot's head.
   */
  byte[] body(StoreReader reader, String id, long number) {
    byte[] headKey = ActorKeys.of(HEAD, id, number);
    byte[] head = reader.get(Keyspace.SNAPSHOTS, headKey);
    int length = Records.open(head, VERSION, reader, Keyspace.SNAPSHOTS, headKey).getInt();
    ByteBuffer body = ByteBuffer.allocate(length);
    for (int part = 0; body.hasRemaining(); part++) {
      byte[] key = ActorKeys.of(PART, id, number, part);
      byte[] record = reader.get(Keyspace.SNAPSHOTS, key);
      ByteBuffer content =
          Optional.ofNullable(record)
              .map(found -> Records.open(found, VERSION, reader, Keyspace.SNAPSHOTS, key))
              .filter(found -> found.hasRemaining() && found.remaining() <= body.remaining())
              .orElseThrow(() -> incomplete(reader, key));
      body.put(content);
    }
    return body.array();
  }

  private static StoreException incomplete(StoreReader reader, byte[] key) {
    return new StoreException(
        "the snapshot at %s is incomplete; if it keeps this peer from starting, move the folder away, and the peer joins again as a newcomer"
            .formatted(reader.describe(Keyspace.SNAPSHOTS, key)));
  }

  /** Deletes the snapshots in {@code [from, to]} that match {@code which}. */
  CompletionStage<Void> delete(String id, long from, long to, Predicate<Head> which) {
    Batch batch = new Batch();
    for (Head head : heads(store, id, from, to)) {
      if (which.test(head)) {
        addDelete(batch, id, head.number());
      }
    }
    return store.write(batch, Durability.SYNCED);
  }

  private void addDelete(Batch batch, String id, long number) {
    batch.delete(Keyspace.SNAPSHOTS, ActorKeys.of(HEAD, id, number));
    byte[] last =
        store.lastKey(
            Keyspace.SNAPSHOTS,
            ActorKeys.of(PART, id, number, 0),
            ActorKeys.of(PART, id, number + 1, 0));
    int parts = last == null ? 0 : ActorKeys.part(last) + 1;
    batch.deleteNumbered(
        Keyspace.SNAPSHOTS, 0, parts, part -> ActorKeys.of(PART, id, number, (int) part));
  }
}
