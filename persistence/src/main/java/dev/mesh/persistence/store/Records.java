package dev.mesh.persistence.store;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The layout of every record on disk: one byte of format version, four bytes of CRC-32C over
 * version and payload, then the payload. Stateless.
 */
public final class Records {
  /** Bytes before the payload. */
  public static final int HEADER = 5;

  private Records() {}

  /**
   * Returns an array-backed buffer for a record with {@code payloadSize} bytes of payload. The
   * buffer is positioned at the start of the payload.
   */
  public static ByteBuffer begin(int payloadSize) {
    return ByteBuffer.allocate(HEADER + payloadSize).position(HEADER);
  }

  /**
   * Completes a record from {@link #begin} whose payload has been written in full.
   *
   * @param version the payload's format, 1 to 255
   */
  @SuppressWarnings("ByteBufferBackingArray") // begin() allocated the array, so it starts at 0
  public static byte[] seal(int version, ByteBuffer record) {
    if (record.hasRemaining()) {
      throw new IllegalStateException(record.remaining() + " bytes of the record are not written");
    }
    record.put(0, (byte) version);
    record.putInt(1, checksum(record.array()));
    return record.array();
  }

  /** Returns a record with a copy of {@code payload}. */
  public static byte[] seal(int version, byte[] payload) {
    return seal(version, begin(payload.length).put(payload));
  }

  /** Returns the format version of a record that {@link #open} has accepted. */
  public static int version(byte[] record) {
    return record[0] & 0xFF;
  }

  /**
   * Checks a record and returns its payload, without a copy.
   *
   * @param newest the newest format version that the caller reads
   * @throws StoreException if the record is damaged or has a newer format; the message names folder
   *     and key
   */
  public static ByteBuffer open(
      byte[] record, int newest, StoreReader from, Keyspace keyspace, byte[] key) {
    if (record.length < HEADER || ByteBuffer.wrap(record).getInt(1) != checksum(record)) {
      throw new StoreException(
          "the record at %s is damaged; if it keeps this peer from starting, move the folder away, and the peer joins again as a newcomer"
              .formatted(from.describe(keyspace, key)));
    }
    if (version(record) > newest) {
      throw new StoreException(
          "the record at %s has format version %s, and this program reads up to %s; run the newer version"
              .formatted(from.describe(keyspace, key), version(record), newest));
    }
    return ByteBuffer.wrap(record, HEADER, record.length - HEADER).slice();
  }

  private static int checksum(byte[] record) {
    CRC32C crc = new CRC32C();
    crc.update(record[0]);
    crc.update(record, HEADER, record.length - HEADER);
    return (int) crc.getValue();
  }
}
