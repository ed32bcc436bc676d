package dev.mesh.workflow;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.modules.ValueLog;
import dev.mesh.json.roundtrip.WrittenValue.Classes;
import dev.mesh.task.Task;
import java.util.Objects;

/** The name of a signal and the type of its values, for the sender and the handler. */
public final class Signal<T> {
  private final TypeReference<T> type;
  private final String name;

  private Signal(String name, TypeReference<T> type) {
    this.name = Task.checkStep(Objects.requireNonNull(name, "the signal's name is null"));
    this.type = Objects.requireNonNull(type);
  }

  /**
   * Returns a signal. With the type {@code Void}, it has no value.
   *
   * @param name 1 to 100 characters of {@code [A-Za-z0-9._-]}
   */
  public static <T> Signal<T> of(String name, Class<T> type) {
    return new Signal<>(name, Values.referenceTo(type));
  }

  /** Returns a signal with a generic type, such as a list of records. */
  public static <T> Signal<T> of(String name, TypeReference<T> type) {
    return new Signal<>(name, type);
  }

  byte[] write(T value, Kind<?, ?> receiver) {
    if (value == null && type.getType() != Void.class) {
      throw new IllegalArgumentException(
          "the value of signal '%s' is null; send a value, or give the signal the type Void"
              .formatted(name));
    }
    return receiver
        .accept(
            "the signal '%s'".formatted(name),
            Values.write(value, type.getType(), Classes.ofKind(receiver.isStrict())),
            ValueLog::log)
        .toArray();
  }

  public String name() {
    return name;
  }

  public TypeReference<T> type() {
    return type;
  }

  @Override
  public String toString() {
    return name;
  }
}
