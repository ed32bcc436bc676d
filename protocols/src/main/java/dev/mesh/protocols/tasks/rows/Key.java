package dev.mesh.protocols.tasks.rows;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The key of a row: a {@link Table} and further parts. Keys are compared as unsigned bytes, so rows
 * with the same first parts are neighbours, in the order of their next part. Immutable.
 */
@SuppressWarnings("ByteBufferBackingArray") // grownBy allocates each buffer, so its offset is 0
public final class Key implements Comparable<Key> {
  private final byte[] bytes;

  private Key(byte[] bytes) {
    this.bytes = bytes;
  }

  /** Wraps an array, which must not be changed afterwards. */
  public static Key wrap(byte[] bytes) {
    return new Key(bytes);
  }

  /** Appends a number that is not negative. {@link BinaryReader#i64} reads it. */
  public Key plus(long number) {
    return new Key(grownBy(Long.BYTES).putLong(number).array());
  }

  public Key plus(Table table) {
    return new Key(grownBy(1).put(table.key().bytes).array());
  }

  /** Appends a name with its length. {@link BinaryReader#text} reads it. */
  public Key plus(String name) {
    return plus(Bytes.utf8(name));
  }

  /** Appends bytes with their length. {@link BinaryReader#bytes} reads them. */
  public Key plus(Bytes part) {
    ByteBuffer grown = grownBy(Integer.BYTES + part.length()).putInt(part.length());
    part.copyTo(grown);
    return new Key(grown.array());
  }

  /** Appends the last part without its length, so that the keys are in alphabetical order. */
  public Key endingIn(String id) {
    byte[] text = id.getBytes(StandardCharsets.UTF_8);
    return new Key(grownBy(text.length).put(text).array());
  }

  private ByteBuffer grownBy(int more) {
    return ByteBuffer.allocate(bytes.length + more).put(bytes);
  }

  /** Returns the least key that is greater than this one. */
  public Key next() {
    return new Key(Arrays.copyOf(bytes, bytes.length + 1));
  }

  /** Returns the least key that is greater than all keys that begin with this one. */
  public Key end() {
    int length = bytes.length;
    while (bytes[length - 1] == -1) {
      length--;
    }
    byte[] end = Arrays.copyOf(bytes, length);
    end[length - 1]++;
    return new Key(end);
  }

  /** Reads the parts that follow {@code prefix}. */
  public BinaryReader partsAfter(Key prefix) {
    return new BinaryReader(tail(prefix.bytes.length));
  }

  /** Reads the part of {@link #endingIn}, which follows {@code prefix} and so many numbers. */
  public String endingAfter(Key prefix, int numbers) {
    return tail(prefix.bytes.length + numbers * Long.BYTES).asUtf8();
  }

  private Bytes tail(int offset) {
    return Bytes.wrap(bytes, offset, bytes.length - offset);
  }

  /** Returns the bytes, which the caller must not change. */
  public byte[] array() {
    return bytes;
  }

  @Override
  public int compareTo(Key other) {
    return Arrays.compareUnsigned(bytes, other.bytes);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Key that && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  @Override
  public String toString() {
    return HexFormat.of().formatHex(bytes);
  }
}
