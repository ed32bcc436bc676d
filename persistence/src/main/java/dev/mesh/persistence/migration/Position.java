package dev.mesh.persistence.migration;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * A store's data format, and how far the step to that format has come. A step stores its format
 * before it changes the first row, so an older build refuses a half-migrated store.
 *
 * @param next empty when the step is complete
 */
record Position(int format, Optional<Row> next) {
  private static final int VERSION = 1;
  private static final byte[] FORMAT_KEY = "format".getBytes(StandardCharsets.UTF_8);
  private static final byte[] NEXT_KEY = "migration".getBytes(StandardCharsets.UTF_8);

  /**
   * The row at which a step continues.
   *
   * @param rewrite the index in {@link Step#rewrites}
   */
  record Row(int rewrite, Bytes key) {}

  /** Returns the position before one of a step's rewrites, or after the last of them. */
  static Position before(Step step, int rewrite) {
    return new Position(
        step.format(),
        rewrite < step.rewrites().size()
            ? Optional.of(new Row(rewrite, step.rewrites().get(rewrite).from()))
            : Optional.empty());
  }

  /** Returns the format of a store; empty if the store is new. Every format has this record. */
  static Optional<Integer> readFormat(StoreReader store) {
    return read(store, FORMAT_KEY).map(ByteBuffer::getInt);
  }

  /** Returns the position of a store whose format this build knows. */
  static Position read(StoreReader store, int format) {
    return new Position(format, read(store, NEXT_KEY).map(Position::decodeRow));
  }

  private static Row decodeRow(ByteBuffer payload) {
    int rewrite = payload.getInt();
    byte[] key = new byte[payload.remaining()];
    payload.get(key);
    return new Row(rewrite, Bytes.wrap(key));
  }

  private static Optional<ByteBuffer> read(StoreReader store, byte[] key) {
    return Optional.ofNullable(store.get(Keyspace.META, key))
        .map(record -> Records.open(record, VERSION, store, Keyspace.META, key));
  }

  /** Adds this position to a batch, and returns the batch. */
  Batch addTo(Batch batch) {
    batch.put(
        Keyspace.META,
        FORMAT_KEY,
        Records.seal(VERSION, Records.begin(Integer.BYTES).putInt(format)));
    if (next.isEmpty()) {
      return batch.delete(Keyspace.META, NEXT_KEY);
    }
    Bytes payload = new BinaryWriter(64).i32(next.get().rewrite()).append(next.get().key()).done();
    return batch.put(Keyspace.META, NEXT_KEY, Records.seal(VERSION, payload.toArray()));
  }
}
