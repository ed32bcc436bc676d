package dev.mesh.task.failure;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.NoSuchFileException;
import java.sql.BatchUpdateException;
import java.sql.ClientInfoStatus;
import java.sql.SQLClientInfoException;
import java.sql.SQLException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.chrono.ThaiBuddhistDate;
import java.time.format.DateTimeParseException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.IllegalFormatConversionException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.MissingResourceException;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Draws exceptions with causes, cycles and fields of every kind that an entry can carry. */
@SuppressWarnings({"serial", "JavaUtilDate"})
final class RandomFailures {
  record Part(String name, long cents, Object more) {}

  /** Has no usable constructor, and a message that is not the raw one. */
  static class Declined extends RuntimeException {
    private final int status;
    Object details;

    Declined(int status, String message, Object details) {
      super(message);
      this.status = status;
      this.details = details;
    }

    @Override
    public String getMessage() {
      return status + ": " + super.getMessage();
    }
  }

  /** Hides a field of its superclass, and one of {@code Throwable}. */
  @SuppressWarnings("HidingField")
  static final class Hiding extends Declined {
    final Object details;
    final String cause = "own";

    Hiding(Object upper, Object lower) {
      super(1, null, upper);
      details = lower;
    }
  }

  static final class VendorFailure extends SQLException {
    final Object server;

    VendorFailure(String reason, String state, int code, Object server) {
      super(reason, state, code);
      this.server = server;
    }
  }

  private final Random random;
  private final List<Throwable> drawn = new ArrayList<>();

  RandomFailures(long seed) {
    random = new Random(seed);
  }

  Throwable failure(int depth) {
    Throwable failure = bare(depth);
    drawn.add(failure);
    if (depth > 0 && failure instanceof Declined it && random.nextBoolean()) {
      it.initCause(random.nextInt(4) == 0 ? other(it) : failure(depth - 1));
      it.details = random.nextInt(4) == 0 ? List.of(it, drawn.get(0)) : it.details;
    } else if (depth > 0 && failure instanceof SQLException it) {
      it.setNextException(new SQLException(text(), text(), random.nextInt()));
    }
    for (int i = random.nextInt(5) - 2; depth > 0 && i > 0; i--) {
      failure.addSuppressed(random.nextInt(4) == 0 ? other(failure) : failure(depth - 1));
    }
    return failure;
  }

  @SuppressWarnings("ReferenceEquality") // an exception may override equals
  private Throwable other(Throwable failure) {
    return drawn.get(0) == failure ? new IOException() : drawn.get(0);
  }

  private Throwable bare(int depth) {
    return switch (random.nextInt(18)) {
      case 0 -> new IllegalStateException(random.nextBoolean() ? null : text());
      case 1 -> new SQLException(text(), text(), random.nextInt());
      case 2 -> new VendorFailure(text(), text(), random.nextInt(), value(depth));
      case 3 -> new BatchUpdateException(text(), text(), 3, random.ints(3).toArray());
      case 4 -> new SQLClientInfoException(Map.of(text(), ClientInfoStatus.REASON_UNKNOWN));
      case 5 -> new NoSuchFileException(text(), text(), text());
      case 6 -> new URISyntaxException(text(), text(), random.nextInt(9));
      case 7 -> new DateTimeParseException(text(), text(), random.nextInt());
      case 8 -> new UncheckedIOException(text(), new InterruptedIOException(text()));
      case 9 -> new InvocationTargetException(bare(0), text());
      case 10 -> new MissingResourceException(text(), text(), text());
      case 11 -> new PatternSyntaxException(text(), text(), -1);
      case 12 -> new IllegalFormatConversionException('d', String.class);
      case 13 -> new Hiding(value(depth), value(depth));
      default -> new Declined(random.nextInt(), text(), value(depth));
    };
  }

  private String text() {
    return many(() -> pick("a", "\"", "\\", "\n", "ü", "😀", "\ud800", "\0", " ")).stream()
        .collect(Collectors.joining());
  }

  private Object value(int depth) {
    if (depth == 0 || random.nextInt(3) == 0) {
      return leaf();
    }
    List<Object> items = many(() -> value(depth - 1));
    Map<String, Object> map = new LinkedHashMap<>();
    items.forEach(it -> map.put(text(), it));
    return switch (random.nextInt(15)) {
      case 0 -> items;
      case 1 -> List.copyOf(items);
      case 2 -> new ArrayDeque<>(items);
      case 3 -> new CopyOnWriteArrayList<>(items);
      case 4 -> items.toArray();
      case 5 -> Arrays.asList(null, items, items);
      case 6 -> map;
      case 7 -> Map.copyOf(map);
      case 8 -> pick(new HashMap<>(map), new TreeMap<>(map), new ConcurrentHashMap<>(map));
      case 9 -> pick(Set.copyOf(map.keySet()), new LinkedHashSet<>(map.keySet()), map.keySet());
      case 10 -> Optional.of(items);
      case 11 -> new Part(text(), random.nextLong(), items);
      case 12 -> failure(depth - 1);
      case 13 -> Collections.singletonMap(leaf(), items);
      default -> {
        TreeSet<String> sorted =
            new TreeSet<>(pick(String.CASE_INSENSITIVE_ORDER, Collections.<String>reverseOrder()));
        sorted.addAll(map.keySet());
        yield pick(sorted, Collections.unmodifiableSortedSet(sorted));
      }
    };
  }

  private Object leaf() {
    Instant time = Instant.ofEpochSecond(random.nextInt(), random.nextInt(1_000_000_000));
    return this.<Object>pick(
        text(),
        random.nextInt(9),
        (long) random.nextInt(9),
        (short) random.nextInt(),
        (byte) random.nextInt(),
        (char) random.nextInt(),
        random.nextBoolean(),
        random.nextFloat(),
        pick(random.nextDouble(), Double.NaN, -0.0, Double.NEGATIVE_INFINITY),
        BigDecimal.valueOf(random.nextInt(99) * 10L, random.nextInt(9) - 4),
        new BigInteger(99, random),
        pick(time, Instant.MAX),
        time.atZone(ZoneId.of("Europe/Berlin")),
        Date.from(time),
        Duration.ofNanos(random.nextLong()),
        YearMonth.of(random.nextInt(99_999), 3),
        ThaiBuddhistDate.of(2570, 1, 2),
        ZoneId.of(pick("UTC", "+02:00")),
        new UUID(random.nextLong(), 1),
        URI.create("urn:a"),
        new AtomicLong(random.nextLong()),
        pick(Optional.empty(), OptionalInt.of(3)),
        pick(DayOfWeek.MONDAY, int.class, String.class),
        pick(EnumSet.noneOf(DayOfWeek.class), EnumSet.of(DayOfWeek.FRIDAY)),
        pick(new EnumMap<>(DayOfWeek.class), new EnumMap<>(Map.of(DayOfWeek.FRIDAY, 1L))),
        pick(new byte[] {1, -1}, text().toCharArray(), new int[0], new String[] {"a", null}),
        random.doubles(2).toArray());
  }

  private <T> List<T> many(Supplier<T> next) {
    return Stream.generate(next)
        .limit(random.nextInt(4))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  @SafeVarargs
  private <T> T pick(T... all) {
    return all[random.nextInt(all.length)];
  }
}
