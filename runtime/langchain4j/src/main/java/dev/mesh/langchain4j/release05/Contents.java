package dev.mesh.langchain4j.release05;

import java.io.ByteArrayOutputStream;
import java.io.CharArrayWriter;
import java.io.StringWriter;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.Buffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.w3c.dom.Node;

/** Reads what an object holds. The JDK hides its fields, so its classes are read by their API. */
final class Contents {
  /** The JDK's mutable classes whose text shows their state. */
  private static final List<Class<?>> WITH_TEXT =
      List.of(
          CharSequence.class,
          Number.class,
          AtomicBoolean.class,
          AtomicIntegerArray.class,
          AtomicLongArray.class,
          BitSet.class,
          Buffer.class,
          ByteArrayOutputStream.class,
          CharArrayWriter.class,
          StringJoiner.class,
          StringWriter.class);

  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          try {
            return lineOf(type)
                .takeWhile(it -> !isOfJdk(it))
                .flatMap(it -> Stream.of(it.getDeclaredFields()))
                .filter(it -> !Modifier.isTransient(it.getModifiers()))
                .toList();
          } catch (LinkageError ofOptionalLibrary) {
            return List.of();
          }
        }
      };

  private Contents() {}

  private static Stream<Class<?>> lineOf(Class<?> type) {
    return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass);
  }

  @SuppressWarnings("ReferenceEquality") // a loader is known by its identity
  static boolean isOfJdk(Class<?> type) {
    ClassLoader loader = type.getClassLoader();
    return type.isArray() || loader == null || loader == ClassLoader.getPlatformClassLoader();
  }

  static boolean overrides(Class<?> type, String name, Class<?>... parameters) {
    try {
      return type.getMethod(name, parameters).getDeclaringClass() != Object.class;
    } catch (NoSuchMethodException | LinkageError e) {
      return false;
    }
  }

  /** Returns whether a value is a text, a number or the like, and cannot change. */
  static boolean isPlain(Object value) {
    return value instanceof String
        || value instanceof Boolean
        || value instanceof Character
        || value instanceof Enum
        || value instanceof UUID
        || (value instanceof Number && value instanceof Comparable && isOfJdk(value.getClass()));
  }

  /** Returns whether an object is a date, a path or the like, whose text shows its value. */
  static boolean isValueOfJdk(Object value) {
    return isOfJdk(value.getClass())
        && !(value instanceof Collection || value instanceof Map || isContainer(value))
        && overrides(value.getClass(), "equals", Object.class)
        && overrides(value.getClass(), "toString");
  }

  /** Returns false for the collections of other libraries, which may load their elements. */
  static boolean isContainer(Object value) {
    Class<?> base = lineOf(value.getClass()).filter(Contents::isOfJdk).findFirst().orElseThrow();
    return base.isArray()
        || (!Modifier.isAbstract(base.getModifiers())
            && Stream.of(
                    Collection.class,
                    Map.class,
                    Map.Entry.class,
                    Optional.class,
                    AtomicReference.class,
                    CompletableFuture.class,
                    Node.class)
                .anyMatch(it -> it.isAssignableFrom(base)));
  }

  /** Returns the elements of a {@linkplain #isContainer container}, with nulls. */
  static Stream<?> elementsOf(Object value) {
    return switch (value) {
      case Node node -> {
        int count = node.hasAttributes() ? node.getAttributes().getLength() : 0;
        yield Stream.concat(
            Stream.of(node.getNodeValue(), node.getFirstChild(), node.getNextSibling()),
            IntStream.range(0, count).mapToObj(it -> node.getAttributes().item(it)));
      }
      case Collection<?> collection -> collection.stream();
      case Map<?, ?> map -> map.entrySet().stream().flatMap(Contents::elementsOf);
      case Map.Entry<?, ?> entry -> Stream.of(entry.getKey(), entry.getValue());
      case Optional<?> optional -> optional.stream();
      case AtomicReference<?> reference -> Stream.ofNullable(reference.get());
      case CompletableFuture<?> future -> {
        boolean isFailed = future.isCompletedExceptionally();
        yield Stream.of(future.isDone(), isFailed ? null : future.getNow(null));
      }
      case byte[] bytes -> Stream.of(Arrays.hashCode(bytes));
      default -> IntStream.range(0, Array.getLength(value)).mapToObj(it -> Array.get(value, it));
    };
  }

  /** Hashes the state of an object of the JDK that is no container; 0 if that state is hidden. */
  static int stateOf(Object value) {
    if (value instanceof Date || value instanceof Calendar) {
      return value.hashCode();
    }
    return isOfJdk(value.getClass()) && WITH_TEXT.stream().anyMatch(it -> it.isInstance(value))
        ? value.toString().hashCode()
        : 0;
  }

  /** Returns the fields that are neither static, transient nor null. */
  static Map<String, Object> fieldsOf(Object value) {
    Map<String, Object> values = new LinkedHashMap<>();
    for (Field field : FIELDS.get(value.getClass())) {
      if (!Modifier.isStatic(field.getModifiers())) {
        read(field, value).ifPresent(it -> values.putIfAbsent(field.getName(), it));
      }
    }
    return values;
  }

  /** Returns the static {@code ThreadLocal}s of a class and of its outermost class. */
  static Map<String, ThreadLocal<?>> variablesOf(Class<?> type) {
    Map<String, ThreadLocal<?>> variables = new TreeMap<>();
    Stream.of(type, type.getNestHost())
        .flatMap(it -> FIELDS.get(it).stream())
        .filter(it -> Modifier.isStatic(it.getModifiers()))
        .filter(it -> ThreadLocal.class.isAssignableFrom(it.getType()))
        .forEach(field ->
            read(field, null)
                .ifPresent(it ->
                    variables.put(
                        field.getDeclaringClass().getSimpleName() + "." + field.getName(),
                        (ThreadLocal<?>) it)));
    return variables;
  }

  /** Reads a field, unless its module forbids that. */
  static Optional<Object> read(Field field, Object object) {
    try {
      return field.trySetAccessible() ? Optional.ofNullable(field.get(object)) : Optional.empty();
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
