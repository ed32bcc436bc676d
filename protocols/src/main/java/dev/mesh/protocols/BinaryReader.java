package dev.mesh.protocols;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * Reads what {@link BinaryWriter} wrote. Byte sequences are slices of the source, not copies. Not
 * thread-safe.
 */
public final class BinaryReader {
  /** The bytes do not have the form that the reader expects. */
  public static final class MalformedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public MalformedException(String message) {
      super(message);
    }
  }

  private final Bytes source;
  private int position;

  public BinaryReader(Bytes source) {
    this.source = source;
  }

  /**
   * Reads a value that takes all of {@code source}.
   *
   * @throws MalformedException if bytes are missing or left over
   */
  public static <T> T readWhole(Bytes source, Function<BinaryReader, T> reader) {
    BinaryReader in = new BinaryReader(source);
    T value = reader.apply(in);
    in.end();
    return value;
  }

  public int u8() {
    need(Byte.BYTES);
    return source.at(position++) & 0xFF;
  }

  /**
   * Reads a constant by its position in the enum.
   *
   * @param values all constants of the enum
   */
  public <E extends Enum<E>> E constant(E[] values) {
    int position = u8();
    if (position >= values.length) {
      throw new MalformedException(
          "%s is not the position of a %s"
              .formatted(position, values.getClass().getComponentType().getSimpleName()));
    }
    return values[position];
  }

  public int i32() {
    return (int) number(Integer.BYTES);
  }

  public long i64() {
    return number(Long.BYTES);
  }

  private long number(int size) {
    need(size);
    long value = source.numberAt(position, size);
    position += size;
    return value;
  }

  public UUID uuid() {
    long high = i64();
    return new UUID(high, i64());
  }

  public String text() {
    return bytes().asUtf8();
  }

  public Bytes bytes() {
    int length = i32();
    need(length);
    Bytes value = source.slice(position, length);
    position += length;
    return value;
  }

  /**
   * Reads how many items follow. Each item takes at least one byte, so a count above the number of
   * remaining bytes is refused. This keeps a damaged count from causing a huge allocation.
   */
  public int count() {
    int count = i32();
    need(count);
    return count;
  }

  /** Reads 0 or 1. Any other value has a meaning that this build does not know. */
  public boolean flag() {
    int value = u8();
    if (value > 1) {
      throw new MalformedException("a flag has the unknown value " + value);
    }
    return value == 1;
  }

  public <T> List<T> list(Function<BinaryReader, T> reader) {
    int count = count();
    List<T> items = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      items.add(reader.apply(this));
    }
    return items;
  }

  public List<String> texts() {
    return list(BinaryReader::text);
  }

  public <T> Optional<T> optional(Function<BinaryReader, T> reader) {
    return flag() ? Optional.of(reader.apply(this)) : Optional.empty();
  }

  public Optional<String> optionalText() {
    return optional(BinaryReader::text);
  }

  public boolean hasMore() {
    return remaining() > 0;
  }

  /** Checks that nothing is left; call it after the last field. */
  public void end() {
    if (hasMore()) {
      throw new MalformedException("%s bytes are left after the last field".formatted(remaining()));
    }
  }

  private void need(int size) {
    if (size < 0 || remaining() < size) {
      throw new MalformedException(
          "%s bytes are expected at position %s of %s".formatted(size, position, source.length()));
    }
  }

  private int remaining() {
    return source.length() - position;
  }
}
