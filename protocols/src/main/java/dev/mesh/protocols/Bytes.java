package dev.mesh.protocols;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.apiguardian.api.API;

/**
 * An immutable sequence of bytes that can be sliced without copying. An array that was wrapped must
 * not be changed afterwards. Thread-safe under that condition.
 */
@API(status = API.Status.STABLE)
public final class Bytes {
  public static final Bytes EMPTY = new Bytes(new byte[0], 0, 0);

  private final byte[] array;
  private final int offset;
  private final int length;

  private Bytes(byte[] array, int offset, int length) {
    this.array = array;
    this.offset = offset;
    this.length = length;
  }

  /** Wraps {@code array} without copying it. */
  public static Bytes wrap(byte[] array) {
    return array.length == 0 ? EMPTY : new Bytes(array, 0, array.length);
  }

  /** Wraps a part of {@code array} without copying it. */
  public static Bytes wrap(byte[] array, int offset, int length) {
    return wrap(array).slice(offset, length);
  }

  public static Bytes utf8(String text) {
    return wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  public int length() {
    return length;
  }

  public boolean isEmpty() {
    return length == 0;
  }

  public byte at(int index) {
    return array[offset + Objects.checkIndex(index, length)];
  }

  /** Reads a big-endian number of {@code size} bytes, which the caller knows to be there. */
  long numberAt(int index, int size) {
    long value = 0;
    for (int i = offset + index, end = i + size; i < end; i++) {
      value = value << Byte.SIZE | (array[i] & 0xFF);
    }
    return value;
  }

  /** Returns {@code size} bytes from {@code from} on, without copying them. */
  public Bytes slice(int from, int size) {
    Objects.checkFromIndexSize(from, size, length);
    return size == 0 ? EMPTY : new Bytes(array, offset + from, size);
  }

  /** Returns a read-only view, positioned at the first byte. */
  public ByteBuffer buffer() {
    return ByteBuffer.wrap(array, offset, length).slice().asReadOnlyBuffer();
  }

  /** Returns a copy, which the caller may change. */
  public byte[] toArray() {
    return Arrays.copyOfRange(array, offset, offset + length);
  }

  /** Copies all bytes into {@code target} at its position, and moves the position. */
  public void copyTo(ByteBuffer target) {
    target.put(array, offset, length);
  }

  /** Returns the same bytes, which keep no larger array in the heap. */
  public Bytes compact() {
    return length == array.length ? this : wrap(toArray());
  }

  public String asUtf8() {
    return new String(array, offset, length, StandardCharsets.UTF_8);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes that
        && Arrays.equals(
            array, offset, offset + length, that.array, that.offset, that.offset + that.length);
  }

  @Override
  public int hashCode() {
    int hash = 1;
    for (int i = 0; i < length; i++) {
      hash = 31 * hash + array[offset + i];
    }
    return hash;
  }

  @Override
  public String toString() {
    return "Bytes[" + length + "]";
  }
}
