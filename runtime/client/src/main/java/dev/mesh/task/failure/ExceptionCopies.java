package dev.mesh.task.failure;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.io.Serializable;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads the failures that 0.3 has stored with Java's serialization, restricted to exceptions and
 * plain values. A class may have changed since, if it still has all stored fields.
 *
 * <p>The stored copies name the nested classes of this one, so it must keep its name.
 */
final class ExceptionCopies {
  static final int MAX_BYTES = 32 * 1024;
  private static final int MAX_DEPTH = 30;
  private static final int MAX_CAUSES = 20;
  static final String OLD_NAME = "dev.mesh.task.replay.ExceptionCopies";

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

  static boolean isAllowed(Class<?> type) {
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

  /**
   * Reads a copy from base64. Returns empty for a copy that 0.3 could not read either: it is too
   * deep, names a class that is not allowed, or has null for a value in a place that takes none.
   *
   * @throws UnreadableFailure if a class is missing, cannot hold what is stored, or is rejected by
   *     the {@link JvmFilter}
   */
  static Optional<Throwable> read(String base64, ClassFinder classes) {
    try {
      return read(Base64.getDecoder().decode(base64), classes);
    } catch (UnreadableFailure e) {
      throw e;
    } catch (IOException | ClassNotFoundException | RuntimeException | LinkageError e) {
      throw new UnreadableFailure("its copy does not fit its classes: " + e, e);
    }
  }

  private static Optional<Throwable> read(byte[] copy, ClassFinder classes)
      throws IOException, ClassNotFoundException {
    Reader in = new Reader(copy, classes);
    try (in) {
      return Optional.of((Throwable) in.readObject());
    } catch (IOException | RuntimeException e) {
      if (e.getCause() instanceof UnreadableFailure ofFilter) {
        throw ofFilter;
      } else if (in.hasAdaptedCopy) {
        return read(copy, classes); // once for each changed class
      } else if (in.hasRejected || (!in.hasNewField && isFromNull(e))) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private static boolean isFromNull(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .anyMatch(NullPointerException.class::isInstance);
  }

  /** Creates an exception from its message alone; empty if its class has no such constructor. */
  static Optional<Throwable> create(Class<?> type, String message) {
    try {
      Constructor<? extends Throwable> constructor =
          type.asSubclass(Throwable.class).getDeclaredConstructor(String.class);
      constructor.trySetAccessible();
      return Optional.of(constructor.newInstance(message));
    } catch (ReflectiveOperationException | ClassCastException e) {
      return Optional.empty();
    }
  }

  /** Stands for an {@link Optional}, which is not serializable. */
  record OptionalCopy(Object value) implements Serializable {}

  /** Stands for a record that is not serializable. Its components have no names. */
  record RecordCopy(String type, List<Object> components) implements Serializable {
    Object create(Class<?> kind) throws IOException {
      List<Class<?>> types =
          Stream.of(kind.getRecordComponents()).<Class<?>>map(RecordComponent::getType).toList();
      int[] places = places(types, 1);
      if (!Arrays.equals(places, places(types, -1))) {
        throw new UnreadableFailure(
            "%s has a new component, and the stored ones fit in several places".formatted(type));
      }
      Object[] parts = types.stream().map(Leaves::unset).toArray();
      for (int i = 0; i < places.length; i++) {
        parts[places[i]] = components.get(i);
      }
      try {
        return ValueReader.newRecord(kind, parts);
      } catch (ReflectiveOperationException e) {
        throw new IOException("cannot create a " + type, e);
      }
    }

    /** Gives each stored component the next place that fits, from the left (1) or the right. */
    private int[] places(List<Class<?>> types, int step) {
      int[] places = new int[components.size()];
      int i = step > 0 ? 0 : places.length - 1;
      for (int n = 0; n < types.size() && i >= 0 && i < places.length; n++) {
        int place = step > 0 ? n : types.size() - 1 - n;
        Class<?> slot = types.get(place);
        Object value = components.get(i);
        if (value == null ? !slot.isPrimitive() : Leaves.boxed(slot).isInstance(value)) {
          places[i] = place;
          i += step;
        }
      }
      if (i >= 0 && i < places.length) {
        throw new UnreadableFailure("%s cannot hold its stored components".formatted(type));
      }
      return places;
    }
  }

  private static final class Reader extends ObjectInputStream {
    private final byte[] copy;
    private final ClassFinder classes;
    private final JvmFilter jvmFilter;
    private boolean hasAdaptedCopy;
    private boolean hasRejected;
    private boolean hasNewField;

    Reader(byte[] copy, ClassFinder classes) throws IOException {
      super(new ByteArrayInputStream(copy));
      this.copy = copy;
      this.classes = classes;
      this.jvmFilter = JvmFilter.of(this);
      setObjectInputFilter(this::check);
      enableResolveObject(true);
    }

    @Override
    protected Object resolveObject(Object value) throws IOException {
      if (value instanceof OptionalCopy it) {
        return Optional.ofNullable(it.value());
      } else if (value instanceof RecordCopy it) {
        Class<?> kind = classes.find(it.type()).asSubclass(Record.class);
        jvmFilter.checkClass(kind);
        hasNewField |= kind.getRecordComponents().length > it.components().size();
        return it.create(kind);
      }
      return value;
    }

    private ObjectInputFilter.Status check(ObjectInputFilter.FilterInfo next) {
      boolean isSmall = next.depth() <= MAX_DEPTH && next.arrayLength() <= MAX_BYTES;
      hasRejected |= !isSmall || (next.serialClass() != null && !isAllowed(next.serialClass()));
      if (!hasRejected) {
        jvmFilter.check(next);
      }
      return hasRejected ? ObjectInputFilter.Status.REJECTED : ObjectInputFilter.Status.ALLOWED;
    }

    @Override
    protected Class<?> resolveClass(ObjectStreamClass stored) throws IOException {
      if (stored.getName().startsWith(OLD_NAME)) {
        return stored.getName().endsWith("$RecordCopy") ? RecordCopy.class : OptionalCopy.class;
      }
      Class<?> type = classes.find(stored.getName());
      if (!ExceptionFields.isOfJdk(type)
          && (Throwable.class.isAssignableFrom(type) || type.isRecord())) {
        compare(stored, ObjectStreamClass.lookupAny(type));
      }
      return type;
    }

    private void compare(ObjectStreamClass stored, ObjectStreamClass local) throws IOException {
      for (ObjectStreamField it : stored.getFields()) {
        if (local.getField(it.getName()) == null && !it.getName().startsWith("this$")) {
          throw UnreadableFailure.missingField(stored.getName(), it.getName());
        }
      }
      hasNewField |= local.getFields().length > stored.getFields().length;
      if (stored.getSerialVersionUID() != local.getSerialVersionUID()) {
        adopt(stored, local.getSerialVersionUID());
      }
    }

    /** Writes a class's present version into the copy: any new method changes that number. */
    private void adopt(ObjectStreamClass stored, long version) throws IOException {
      byte[] name = stored.getName().getBytes(StandardCharsets.UTF_8);
      byte[] old =
          ByteBuffer.allocate(name.length + Long.BYTES)
              .put(name)
              .putLong(stored.getSerialVersionUID())
              .array();
      for (int i = 0; i + old.length <= copy.length; i++) {
        if (Arrays.equals(copy, i, i + old.length, old, 0, old.length)) {
          ByteBuffer.wrap(copy).putLong(i + name.length, version);
          hasAdaptedCopy = true;
        }
      }
      throw new IOException("%s has changed".formatted(stored.getName()));
    }
  }
}
