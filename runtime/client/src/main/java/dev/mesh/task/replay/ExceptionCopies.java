package dev.mesh.task.replay;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.OutputStream;
import java.io.Serializable;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Copies an exception with its class, its causes and its fields, so that a later run takes the same
 * {@code catch} block and reads the same values there. Only Java's serialization can do that for
 * any exception. It is restricted here to exceptions and plain values; any other field is null in
 * the copy.
 */
final class ExceptionCopies {
  private static final int MAX_BYTES = 32 * 1024;
  private static final int MAX_DEPTH = 30;

  /** The beginnings of the names of the JDK's value classes and collections. */
  private static final List<String> VALUES =
      List.of(
          "java.lang.String",
          "java.lang.Boolean",
          "java.lang.Character",
          "java.lang.StackTraceElement",
          "java.time.",
          "java.net.URI",
          "java.util.UUID",
          "java.util.Currency",
          "java.util.ArrayList",
          "java.util.Arrays$ArrayList",
          "java.util.HashMap",
          "java.util.HashSet",
          "java.util.LinkedHashMap",
          "java.util.LinkedHashSet",
          "java.util.TreeMap",
          "java.util.TreeSet",
          "java.util.Map$Entry",
          "java.util.Collections$Empty",
          "java.util.Collections$Singleton",
          "java.util.Collections$Unmodifiable",
          "java.util.CollSer",
          "java.util.ImmutableCollections$");

  private ExceptionCopies() {}

  private static boolean isAllowed(Class<?> type) {
    if (type.isArray()) {
      return type.getComponentType() == Object.class || isAllowed(type.getComponentType());
    }
    boolean isJdkNumber = Number.class.isAssignableFrom(type) && type.getClassLoader() == null;
    return type.isPrimitive()
        || isJdkNumber
        || Throwable.class.isAssignableFrom(type)
        || Enum.class.isAssignableFrom(type)
        || type.isRecord()
        || type == Optional.class
        || VALUES.stream().anyMatch(type.getName()::startsWith);
  }

  /** Returns the binary form without stack traces; empty if there is none of a sensible size. */
  static Optional<byte[]> write(Throwable failure) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new Writer(bytes)) {
      out.writeObject(failure);
    } catch (IOException | RuntimeException e) {
      return Optional.empty();
    }
    return Optional.of(bytes.toByteArray()).filter(it -> it.length <= MAX_BYTES);
  }

  /** Reads the result of {@link #write} from base64; empty if a class is missing or has changed. */
  static Optional<Throwable> read(String base64, ClassLoader loader) {
    try (ObjectInputStream in =
        new Reader(new ByteArrayInputStream(Base64.getDecoder().decode(base64)), loader)) {
      return in.readObject() instanceof Throwable copy ? Optional.of(copy) : Optional.empty();
    } catch (IOException | ClassNotFoundException | RuntimeException e) {
      return Optional.empty();
    }
  }

  /** Creates an exception from its message alone; empty if its class has no such constructor. */
  static Optional<Throwable> create(String type, String message, ClassLoader loader) {
    try {
      Constructor<? extends Throwable> constructor =
          Class.forName(type, false, loader)
              .asSubclass(Throwable.class)
              .getDeclaredConstructor(String.class);
      constructor.trySetAccessible();
      return Optional.of(constructor.newInstance(message));
    } catch (ReflectiveOperationException | ClassCastException e) {
      return Optional.empty();
    }
  }

  /** Stands for an {@link Optional}, which is not serializable. */
  private record OptionalCopy(Object value) implements Serializable {}

  /** Stands for a record that is not serializable. */
  private record RecordCopy(String type, List<Object> components) implements Serializable {
    static Optional<RecordCopy> of(Record value) {
      List<Object> components = new ArrayList<>();
      try {
        for (RecordComponent it : value.getClass().getRecordComponents()) {
          Method accessor = it.getAccessor();
          accessor.trySetAccessible();
          components.add(accessor.invoke(value));
        }
      } catch (ReflectiveOperationException closedModule) {
        return Optional.empty();
      }
      return Optional.of(new RecordCopy(value.getClass().getName(), components));
    }

    Record create(ClassLoader loader) throws IOException {
      try {
        Class<? extends Record> kind = Class.forName(type, false, loader).asSubclass(Record.class);
        Constructor<? extends Record> canonical =
            kind.getDeclaredConstructor(
                Stream.of(kind.getRecordComponents())
                    .map(RecordComponent::getType)
                    .toArray(Class<?>[]::new));
        canonical.trySetAccessible();
        return canonical.newInstance(components.toArray());
      } catch (ReflectiveOperationException | ClassCastException e) {
        throw new IOException("cannot create a " + type, e);
      }
    }
  }

  private static final class Writer extends ObjectOutputStream {
    Writer(OutputStream out) throws IOException {
      super(out);
      enableReplaceObject(true);
    }

    @Override
    protected Object replaceObject(Object value) {
      if (value instanceof StackTraceElement[]) {
        return new StackTraceElement[0];
      }
      if (value instanceof Optional<?> it) {
        return new OptionalCopy(it.orElse(null));
      } else if (value instanceof Record it && !(value instanceof Serializable)) {
        return RecordCopy.of(it).orElse(null);
      }
      return isAllowed(value.getClass()) ? value : null;
    }
  }

  private static final class Reader extends ObjectInputStream {
    private final ClassLoader loader;

    Reader(InputStream in, ClassLoader loader) throws IOException {
      super(in);
      this.loader = loader;
      setObjectInputFilter(Reader::check);
      enableResolveObject(true);
    }

    @Override
    protected Object resolveObject(Object value) throws IOException {
      if (value instanceof OptionalCopy it) {
        return Optional.ofNullable(it.value());
      }
      return value instanceof RecordCopy it ? it.create(loader) : value;
    }

    private static ObjectInputFilter.Status check(ObjectInputFilter.FilterInfo next) {
      boolean isSmall = next.depth() <= MAX_DEPTH && next.arrayLength() <= MAX_BYTES;
      return isSmall && (next.serialClass() == null || isAllowed(next.serialClass()))
          ? ObjectInputFilter.Status.ALLOWED
          : ObjectInputFilter.Status.REJECTED;
    }

    @Override
    protected Class<?> resolveClass(ObjectStreamClass type) throws ClassNotFoundException {
      return Class.forName(type.getName(), false, loader);
    }
  }
}
