package dev.mesh.protocols;

import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Writes the binary forms of messages and records. Numbers are big-endian; texts and byte sequences
 * begin with their length (4 bytes). Not thread-safe.
 */
public final class BinaryWriter {
  private final boolean canGrow;
  private ByteBuffer out;

  /** Writes into a growing array whose initial size is {@code expectedBytes}. */
  public BinaryWriter(int expectedBytes) {
    out = ByteBuffer.allocate(Math.max(expectedBytes, Long.BYTES));
    canGrow = true;
  }

  /**
   * Writes into {@code target} from its position on, and moves the position. If the target is too
   * small, the write fails with {@link java.nio.BufferOverflowException}.
   */
  public BinaryWriter(ByteBuffer target) {
    out = target;
    canGrow = false;
  }

  public BinaryWriter u8(int value) {
    room(Byte.BYTES).put((byte) value);
    return this;
  }

  /** Writes the ordinal of a constant, so the order of the enum's constants must not change. */
  @SuppressWarnings("EnumOrdinal")
  public BinaryWriter constant(Enum<?> value) {
    return u8(value.ordinal());
  }

  public BinaryWriter i32(int value) {
    room(Integer.BYTES).putInt(value);
    return this;
  }

  public BinaryWriter i64(long value) {
    room(Long.BYTES).putLong(value);
    return this;
  }

  /**
   * Returns the position after the last byte. If the writer has its own array, this is the number
   * of bytes written.
   */
  public int length() {
    return out.position();
  }

  public BinaryWriter uuid(UUID value) {
    return i64(value.getMostSignificantBits()).i64(value.getLeastSignificantBits());
  }

  public BinaryWriter text(String value) {
    return bytes(Bytes.utf8(value));
  }

  public BinaryWriter bytes(Bytes value) {
    return i32(value.length()).append(value);
  }

  public BinaryWriter flag(boolean value) {
    return u8(value ? 1 : 0);
  }

  /** Writes the number of items, and then each item. */
  public <T> BinaryWriter list(Collection<T> items, BiConsumer<T, BinaryWriter> writer) {
    i32(items.size());
    for (T item : items) {
      writer.accept(item, this);
    }
    return this;
  }

  public BinaryWriter texts(Collection<String> texts) {
    return list(texts, (text, to) -> to.text(text));
  }

  /** Writes whether there is an item, and then the item. */
  public <T> BinaryWriter optional(Optional<T> item, BiConsumer<T, BinaryWriter> writer) {
    flag(item.isPresent());
    if (item.isPresent()) {
      writer.accept(item.get(), this);
    }
    return this;
  }

  public BinaryWriter optionalText(Optional<String> text) {
    return optional(text, (it, to) -> to.text(it));
  }

  /** Writes bytes without their length. */
  public BinaryWriter append(Bytes value) {
    value.copyTo(room(value.length()));
    return this;
  }

  /** Writes the output of {@code content}, preceded by its length, without a copy. */
  public BinaryWriter bytes(Consumer<BinaryWriter> content) {
    int start = i32(0).length();
    content.accept(this);
    out.putInt(start - Integer.BYTES, length() - start);
    return this;
  }

  /** Returns what was written, without a copy; only for a writer that has its own array. */
  @SuppressWarnings("ByteBufferBackingArray") // allocated here, so the array offset is 0
  public Bytes done() {
    if (!canGrow) {
      throw new IllegalStateException("the bytes are in the buffer that the writer was given");
    }
    return Bytes.wrap(out.array(), 0, out.position());
  }

  private ByteBuffer room(int size) {
    if (canGrow && out.remaining() < size) {
      int capacity = Math.max(out.capacity() * 2, out.position() + size);
      out = ByteBuffer.allocate(capacity).put(out.flip());
    }
    return out;
  }
}
