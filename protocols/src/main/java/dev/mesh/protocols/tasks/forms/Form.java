package dev.mesh.protocols.tasks.forms;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The binary form of a type. */
public record Form<T>(BiConsumer<T, BinaryWriter> writer, Function<BinaryReader, T> reader) {
  public void write(T value, BinaryWriter out) {
    writer.accept(value, out);
  }

  public T read(BinaryReader in) {
    return reader.apply(in);
  }
}
