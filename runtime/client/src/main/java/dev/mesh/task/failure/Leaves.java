package dev.mesh.task.failure;

import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.chrono.ChronoLocalDate;
import java.time.chrono.Chronology;
import java.util.Base64;
import java.util.Comparator;
import java.util.Currency;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The JDK's values that are stored as one text. The texts are exact, whatever modules and formats
 * the application's mapper has. Stored entries depend on the names and the texts.
 */
@SuppressWarnings("JdkObsolete") // a field may hold a StringBuffer
final class Leaves {
  /** A type of values, with the conversions to its text and back. */
  record Leaf(
      String name, Class<?> type, Function<Object, String> print, Function<String, ?> parse) {}

  private static final List<Leaf> ALL =
      List.of(
          leaf(String.class, it -> it),
          leaf(Integer.class, Integer::valueOf),
          leaf(Long.class, Long::valueOf),
          leaf(Boolean.class, Boolean::valueOf),
          leaf(Double.class, Double::valueOf),
          leaf(Float.class, Float::valueOf),
          leaf(Short.class, Short::valueOf),
          leaf(Byte.class, Byte::valueOf),
          leaf(Character.class, it -> it.charAt(0)),
          leaf(BigDecimal.class, BigDecimal::new),
          leaf(BigInteger.class, BigInteger::new),
          leaf(byte[].class, Base64.getEncoder()::encodeToString, Base64.getDecoder()::decode),
          leaf(char[].class, String::new, String::toCharArray),
          numbers(boolean.class),
          numbers(short.class),
          numbers(int.class),
          numbers(long.class),
          numbers(float.class),
          numbers(double.class),
          leaf(Instant.class, Instant::parse),
          leaf(Duration.class, Duration::parse),
          leaf(Period.class, Period::parse),
          leaf(LocalDate.class, LocalDate::parse),
          leaf(LocalTime.class, LocalTime::parse),
          leaf(LocalDateTime.class, LocalDateTime::parse),
          leaf(OffsetTime.class, OffsetTime::parse),
          leaf(OffsetDateTime.class, OffsetDateTime::parse),
          leaf(ZonedDateTime.class, ZonedDateTime::parse),
          leaf(ZoneId.class, ZoneId::of),
          leaf(MonthDay.class, MonthDay::parse),
          leaf(Year.class, it -> Year.of(Integer.parseInt(it))),
          leaf(YearMonth.class, it -> "" + it.atDay(1), it -> YearMonth.from(LocalDate.parse(it))),
          leaf(Chronology.class, Chronology::getId, Chronology::of),
          leaf(
              ChronoLocalDate.class, it -> it.toEpochDay() + " " + it.getChronology(), Leaves::day),
          leaf(Date.class, it -> "" + it.toInstant(), it -> Date.from(Instant.parse(it))),
          leaf(UUID.class, UUID::fromString),
          leaf(URI.class, URI::create),
          leaf(Currency.class, Currency::getInstance),
          leaf(Locale.class, Locale::toLanguageTag, Locale::forLanguageTag),
          leaf(StringBuilder.class, StringBuilder::new),
          leaf(StringBuffer.class, StringBuffer::new),
          leaf(AtomicBoolean.class, it -> new AtomicBoolean(Boolean.parseBoolean(it))),
          leaf(AtomicInteger.class, it -> new AtomicInteger(Integer.parseInt(it))),
          leaf(AtomicLong.class, it -> new AtomicLong(Long.parseLong(it))),
          leaf(LongAdder.class, Leaves::longAdder),
          leaf(DoubleAdder.class, Leaves::doubleAdder),
          leaf(
              OptionalInt.class,
              it -> it.isEmpty() ? "" : "" + it.getAsInt(),
              it -> it.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(it))),
          leaf(
              OptionalLong.class,
              it -> it.isEmpty() ? "" : "" + it.getAsLong(),
              it -> it.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(it))),
          leaf(
              OptionalDouble.class,
              it -> it.isEmpty() ? "" : "" + it.getAsDouble(),
              it -> it.isEmpty() ? OptionalDouble.empty() : OptionalDouble.of(Double.valueOf(it))),
          leaf(StackTraceElement.class, Leaves::frameText, Leaves::frame),
          constant("caseInsensitiveOrder", String.CASE_INSENSITIVE_ORDER),
          constant("reverseOrder", Comparator.<String>reverseOrder()));

  private Leaves() {}

  /** Returns the leaf for a value. An application's subclass, as of {@code Date}, has none. */
  static Optional<Leaf> of(Object value) {
    return value.getClass().getClassLoader() != null
        ? Optional.empty()
        : ALL.stream().filter(it -> it.type().isInstance(value)).findFirst();
  }

  static Leaf named(String name) {
    return ALL.stream()
        .filter(it -> it.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new UnreadableFailure("this release stores no " + name));
  }

  /** Returns the value of a field that nothing has set. */
  static Object unset(Class<?> type) {
    return Array.get(Array.newInstance(type, 1), 0);
  }

  static Class<?> boxed(Class<?> type) {
    return MethodType.methodType(type).wrap().returnType();
  }

  private static <T> Leaf leaf(Class<T> type, Function<String, T> parse) {
    return leaf(type, Object::toString, parse);
  }

  private static <T> Leaf leaf(
      Class<T> type, Function<T, String> print, Function<String, T> parse) {
    return new Leaf(type.getSimpleName(), type, it -> print.apply(type.cast(it)), parse);
  }

  private static Leaf constant(String name, Object value) {
    return new Leaf(name, value.getClass(), any -> "", any -> value);
  }

  private static Leaf numbers(Class<?> element) {
    return new Leaf(
        element + "[]",
        element.arrayType(),
        array ->
            IntStream.range(0, Array.getLength(array))
                .mapToObj(i -> Array.get(array, i).toString())
                .collect(Collectors.joining(" ")),
        text -> {
          Leaf number = named(boxed(element).getSimpleName());
          String[] parts = text.isEmpty() ? new String[0] : text.split(" ", -1);
          Object array = Array.newInstance(element, parts.length);
          for (int i = 0; i < parts.length; i++) {
            Array.set(array, i, number.parse().apply(parts[i]));
          }
          return array;
        });
  }

  private static ChronoLocalDate day(String text) {
    String[] parts = text.split(" ", 2);
    return Chronology.of(parts[1]).dateEpochDay(Long.parseLong(parts[0]));
  }

  private static LongAdder longAdder(String text) {
    LongAdder sum = new LongAdder();
    sum.add(Long.parseLong(text));
    return sum;
  }

  private static DoubleAdder doubleAdder(String text) {
    DoubleAdder sum = new DoubleAdder();
    sum.add(Double.parseDouble(text));
    return sum;
  }

  private static String frameText(StackTraceElement it) {
    return Stream.of(
            it.getClassLoaderName(),
            it.getModuleName(),
            it.getModuleVersion(),
            it.getClassName(),
            it.getMethodName(),
            it.getFileName(),
            "" + it.getLineNumber())
        .map(part -> part == null ? "" : part)
        .collect(Collectors.joining("\n"));
  }

  private static StackTraceElement frame(String text) {
    String[] p =
        Stream.of(text.split("\n", -1)).map(it -> it.isEmpty() ? null : it).toArray(String[]::new);
    return new StackTraceElement(p[0], p[1], p[2], p[3], p[4], p[5], Integer.parseInt(p[6]));
  }
}
