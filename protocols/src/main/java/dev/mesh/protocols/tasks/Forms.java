package dev.mesh.protocols.tasks;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;

/**
 * The binary forms of a family of numbered messages. A form is a code (1 byte), the number of the
 * call (8 bytes), and the message's own fields. Thread-safe once it is filled.
 */
final class Forms<T> {
  private final String family;
  private final ToLongFunction<T> number;
  private final Map<Class<?>, BiConsumer<T, BinaryWriter>> writers = new LinkedHashMap<>();
  private final Map<Integer, BiFunction<Long, BinaryReader, ? extends T>> readers =
      new LinkedHashMap<>();

  Forms(String family, ToLongFunction<T> number) {
    this.family = family;
    this.number = number;
  }

  <M extends T> void add(
      int code,
      Class<M> type,
      BiConsumer<M, BinaryWriter> writer,
      BiFunction<Long, BinaryReader, M> reader) {
    if (readers.put(code, reader) != null) {
      throw new IllegalArgumentException("two forms have the code " + code);
    }
    writers.put(
        type, (it, out) -> writer.accept(type.cast(it), out.u8(code).i64(number.applyAsLong(it))));
  }

  void write(T message, BinaryWriter out) {
    BiConsumer<T, BinaryWriter> writer = writers.get(message.getClass());
    if (writer == null) {
      throw new IllegalArgumentException("no form for " + message.getClass());
    }
    writer.accept(message, out);
  }

  T read(BinaryReader in) {
    int code = in.u8();
    BiFunction<Long, BinaryReader, ? extends T> reader = readers.get(code);
    if (reader == null) {
      throw new IllegalStateException(
          "a task message has the unknown %s %s; update this peer".formatted(family, code));
    }
    return reader.apply(in.i64(), in);
  }
}
