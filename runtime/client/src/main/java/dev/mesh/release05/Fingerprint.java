package dev.mesh.release05;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.YearMonth;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * A hash of the arguments of a call, which is the same in every process.
 *
 * <p>The arguments of a step are the values that its lambda has captured. Only immutable ones
 * count, because a replay skips the steps that have changed the others. Readings of a clock do not
 * count, because they differ in each run.
 */
final class Fingerprint {
  /** The fingerprint of a call without arguments. */
  static final String NONE = "";

  private static final int MAX_FIELDS = 200;
  private static final int MAX_CHARS = 1_000;

  private static final Set<Class<?>> SIMPLE =
      Set.of(
          String.class,
          Boolean.class,
          Character.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          Float.class,
          Double.class,
          BigInteger.class,
          BigDecimal.class,
          UUID.class,
          URI.class,
          LocalDate.class,
          YearMonth.class);

  /**
   * The fields of a record, and the captures of a lambda or an anonymous class. Of another class,
   * the key counts, and the final fields if the class defines its equality.
   */
  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          try {
            return readable(fieldsOf(type));
          } catch (LinkageError ofOptionalLibrary) {
            return List.of();
          }
        }
      };

  /** The fields of a class that are its key as an entity. */
  private static final ClassValue<List<Field>> KEYS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          return hasCaptures(type)
              ? List.of()
              : FIELDS.get(type).stream().filter(EntityKeys::isKey).toList();
        }
      };

  private final CRC32 high = new CRC32();
  private final CRC32C low = new CRC32C();
  private int fields;
  private boolean hasValue;

  private Fingerprint() {}

  /** Returns the fingerprint of the work of a step. */
  static String ofCaptures(Object work) {
    Fingerprint print = new Fingerprint();
    print.addValue(work);
    return print.text();
  }

  /** Returns the fingerprint of a child. */
  static String ofTask(String kindAndKey, byte[] payload) {
    Fingerprint print = new Fingerprint();
    print.addText(kindAndKey);
    print.addBytes(payload);
    return print.text();
  }

  private void addValue(Object value) {
    if (value instanceof Enum<?> constant) {
      addText(constant.name());
    } else if (value != null && isSimple(value)) {
      addText(value.toString());
    } else if (value instanceof Map.Entry<?, ?> entry && ++fields <= MAX_FIELDS) {
      addValue(entry.getKey());
    } else if (value != null) {
      EntityKeys.ofProxy(value).ifPresentOrElse(this::addKey, () -> addFields(value));
    }
  }

  private void addFields(Object value) {
    for (Field field : FIELDS.get(value.getClass())) {
      if (++fields <= MAX_FIELDS) {
        if (KEYS.get(value.getClass()).contains(field)) {
          addKey(read(field, value));
        } else {
          addValue(read(field, value));
          addIndexed(field, value);
        }
      }
    }
  }

  /** Adds the key of an entity. A composite key never changes, although its fields could. */
  private void addKey(Object key) {
    if (key == null || !EntityKeys.isComposite(key.getClass())) {
      addValue(key);
      return;
    }
    for (Field field : readable(Stream.of(key.getClass().getDeclaredFields()))) {
      if (!Modifier.isTransient(field.getModifiers()) && ++fields <= MAX_FIELDS) {
        addValue(read(field, key));
      }
    }
  }

  /** Adds the elements that a lambda can pick from a captured list by a captured index. */
  private void addIndexed(Field index, Object lambda) {
    if (index.getType() != int.class || !lambda.getClass().isSynthetic()) {
      return;
    }
    int place = (Integer) read(index, lambda);
    for (Field field : FIELDS.get(lambda.getClass())) {
      if (read(field, lambda) instanceof List<?> list && list instanceof RandomAccess) {
        addValue(elementOf(list, place));
      }
    }
  }

  /** Returns null if the list has no such element. Another thread may change the list. */
  private static Object elementOf(List<?> list, int index) {
    try {
      return index >= 0 && index < list.size() ? list.get(index) : null;
    } catch (IndexOutOfBoundsException shrunk) {
      return null;
    }
  }

  private static boolean isSimple(Object value) {
    return SIMPLE.contains(value.getClass()) || value instanceof Path;
  }

  private static List<Field> readable(Stream<Field> fields) {
    return fields
        .filter(it -> !Modifier.isStatic(it.getModifiers()) && it.trySetAccessible())
        .sorted(Comparator.comparing(Field::getName))
        .toList();
  }

  private static boolean hasCaptures(Class<?> type) {
    return type.isRecord() || type.isSynthetic() || type.isAnonymousClass();
  }

  private static Stream<Field> fieldsOf(Class<?> type) {
    if (hasCaptures(type)) {
      return Stream.of(type.getDeclaredFields()).filter(it -> Modifier.isFinal(it.getModifiers()));
    }
    return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
        .flatMap(it -> Stream.of(it.getDeclaredFields()))
        .filter(it ->
            EntityKeys.isKey(it)
                || (Modifier.isFinal(it.getModifiers()) && hasEquals(it.getDeclaringClass())));
  }

  private static boolean hasEquals(Class<?> type) {
    return Stream.of(type.getDeclaredMethods()).anyMatch(it -> it.getName().equals("equals"));
  }

  private static Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new LinkageError("the field %s was made accessible".formatted(field), e);
    }
  }

  private void addText(String text) {
    String start = text.substring(0, Math.min(text.length(), MAX_CHARS));
    addBytes(start.getBytes(StandardCharsets.UTF_8));
    addBytes(ByteBuffer.allocate(Integer.BYTES).putInt(text.hashCode()).array());
  }

  private void addBytes(byte[] bytes) {
    hasValue = true;
    high.update(bytes);
    low.update(bytes);
  }

  private String text() {
    return hasValue
        ? HexFormat.of().toHexDigits((high.getValue() << 16) ^ low.getValue(), 12)
        : NONE;
  }
}
