package dev.mesh.protocols.tasks.forms;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * The binary form of a sealed interface: the {@link Code} of a record, and then the form of that
 * record. Thread-safe.
 */
public final class Family<T> {
  private record Member<M>(int code, Class<M> type, Form<M> form) {
    void write(Object message, BinaryWriter out) {
      form.write(type.cast(message), out.u8(code));
    }
  }

  private final Class<T> family;
  private final IntFunction<RuntimeException> unknownCode;
  private final Map<Class<?>, Member<?>> byType = new LinkedHashMap<>();
  private final Member<?>[] byCode = new Member<?>[1 << Byte.SIZE];

  /**
   * Takes the records of an interface that have a code.
   *
   * @param unknownCode makes the error for a code that no record has
   */
  public Family(Class<T> family, Forms forms, IntFunction<RuntimeException> unknownCode) {
    this.family = family;
    this.unknownCode = unknownCode;
    for (Class<? extends T> type : recordsOf(family)) {
      if (type.isAnnotationPresent(Code.class)) {
        add(type, forms);
      }
    }
  }

  private <M> void add(Class<M> type, Forms forms) {
    int code = type.getAnnotation(Code.class).value();
    if (byCode[code] != null) {
      throw new IllegalArgumentException(
          byCode[code].type() + " and " + type + " both have the code " + code);
    }
    byCode[code] = new Member<>(code, type, forms.of(type));
    byType.put(type, byCode[code]);
  }

  /** Returns the records that implement a sealed interface, at any depth. */
  public static <T> List<Class<? extends T>> recordsOf(Class<T> family) {
    return leavesOf(family)
        .<Class<? extends T>>map(it -> it.asSubclass(family))
        .distinct()
        .toList();
  }

  private static Stream<Class<?>> leavesOf(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(Family::leavesOf)
        : Stream.of(type);
  }

  public void write(T message, BinaryWriter out) {
    Member<?> member = byType.get(message.getClass());
    if (member == null) {
      throw new IllegalArgumentException(message.getClass() + " has no code");
    }
    member.write(message, out);
  }

  public T read(BinaryReader in) {
    return read(in.u8(), in);
  }

  /** Reads the record that follows a code. */
  public T read(int code, BinaryReader in) {
    if (byCode[code] == null) {
      throw unknownCode.apply(code);
    }
    return family.cast(byCode[code].form().read(in));
  }
}
