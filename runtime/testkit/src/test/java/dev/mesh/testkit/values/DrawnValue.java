package dev.mesh.testkit.values;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import dev.mesh.workflow.Values;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A random type and a value of it. A seed gives the same in every process. */
final class DrawnValue {
  enum Depot {
    OSLO,
    ROME,
    LIMA,
    KIEL,
    BERN,
    RIGA
  }

  record Sku(String code) {}

  record Shelf(Depot depot, int row) {}

  record Box<T>(T content, long count) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Debit.class, name = "debit"),
    @JsonSubTypes.Type(value = Credit.class, name = "credit")
  })
  sealed interface Entry {}

  record Debit(long cents) implements Entry {}

  record Credit(long cents) implements Entry {}

  /** An entity that is equal by its id, with a field that JSON does not get. */
  static final class Account {
    public int id;
    private long cents;

    @Override
    public boolean equals(Object other) {
      return other instanceof Account it && id == it.id;
    }

    @Override
    public int hashCode() {
      return id;
    }

    @Override
    public String toString() {
      return id + " has " + cents;
    }
  }

  /** A value that caches its hash code and its text. */
  static final class Host {
    public String name = "";
    private int hash;
    private String text;

    @Override
    public boolean equals(Object other) {
      return other instanceof Host it && name.equals(it.name);
    }

    @Override
    public int hashCode() {
      hash = hash == 0 ? name.hashCode() : hash;
      return hash;
    }

    @Override
    public String toString() {
      text = text == null ? "//" + name : text;
      return text;
    }
  }

  private record Source(JavaType type, Supplier<Object> values) {}

  private static final TypeFactory TYPES = TypeFactory.defaultInstance();
  private static final int KINDS_OF_KEYS = 7;

  private final Random random;

  /** Whether all sets and maps are linked, so that their order belongs to the value. */
  final boolean isOrdered;

  /** Whether the type has a part for which a warning may be right. */
  boolean mayBeLossy;

  final TypeReference<Object> type;
  final Object value;

  DrawnValue(long seed) {
    random = new Random(new Random(seed).nextLong());
    isOrdered = random.nextInt(3) == 0;
    Source source = draw(3);
    type = Values.referenceTo(source.type());
    value = source.values().get();
  }

  private Source draw(int depth) {
    int choice = depth == 0 ? 0 : random.nextInt(7);
    if (choice == 0) {
      return leaf(random.nextInt(KINDS_OF_KEYS + 13));
    }
    Source inner = draw(depth - 1);
    return switch (choice) {
      case 1 -> generic(List.class, inner, () -> some(inner));
      case 2 -> generic(Box.class, inner, () -> new Box<>(inner.values().get(), random.nextLong()));
      case 3 ->
          new Source(
              TYPES.constructReferenceType(Optional.class, inner.type()),
              () -> Optional.of(inner.values().get()));
      case 4 -> set(inner);
      default -> map(leaf(random.nextInt(KINDS_OF_KEYS)), inner);
    };
  }

  private static Source generic(Class<?> type, Source inner, Supplier<Object> values) {
    return new Source(TYPES.constructParametricType(type, inner.type()), values);
  }

  private List<Object> some(Source source) {
    return new ArrayList<>(Stream.generate(source.values()).limit(random.nextInt(5)).toList());
  }

  private Source set(Source inner) {
    boolean isLinked = isOrdered && random.nextBoolean();
    mayBeLossy |= isOrdered && !isLinked;
    return generic(
        isLinked ? LinkedHashSet.class : Set.class,
        inner,
        () -> {
          List<Object> all = some(inner);
          if (isOrdered) {
            return new LinkedHashSet<>(all);
          }
          return random.nextBoolean() ? Set.copyOf(all) : new HashSet<>(all);
        });
  }

  private Source map(Source keys, Source values) {
    boolean isHashMap = !isOrdered && random.nextInt(4) == 0;
    return new Source(
        TYPES.constructMapType(isHashMap ? HashMap.class : Map.class, keys.type(), values.type()),
        () -> {
          Map<Object, Object> map = new LinkedHashMap<>();
          some(keys).forEach(it -> map.put(it, values.values().get()));
          if (isOrdered) {
            return map;
          }
          return isHashMap || random.nextBoolean() ? new HashMap<>(map) : Map.copyOf(map);
        });
  }

  private Source leaf(int choice) {
    return switch (choice) {
      case 0 -> of(String.class, this::text);
      case 1 -> of(Long.class, () -> random.nextLong() >> random.nextInt(64));
      case 2 -> of(Depot.class, this::depot);
      case 3 -> of(Sku.class, () -> new Sku(text()));
      case 4 -> of(Shelf.class, () -> new Shelf(depot(), random.nextInt(9)));
      case 5 -> of(UUID.class, () -> new UUID(random.nextLong(), random.nextLong()));
      case 6 ->
          of(Entry.class, () -> random.nextBoolean() ? new Debit(cents()) : new Credit(cents()));
      case 7 -> of(BigDecimal.class, () -> BigDecimal.valueOf(cents() * 10, random.nextInt(4)));
      case 8 -> of(Instant.class, this::instant);
      case 9 -> of(LocalDate.class, () -> LocalDate.ofEpochDay(random.nextInt(9_000)));
      case 10 -> of(ZonedDateTime.class, () -> instant().atZone(ZoneId.of("Europe/Berlin")));
      case 11 -> of(Duration.class, () -> Duration.ofNanos(random.nextInt()));
      case 12 -> of(Double.class, random::nextGaussian);
      case 13 -> {
        mayBeLossy = true;
        yield generic(SortedSet.class, leaf(0), this::sortedTexts);
      }
      case 14 -> of(Host.class, this::host);
      case 15 -> {
        mayBeLossy = true;
        yield of(Account.class, this::account);
      }
      case 16 -> {
        mayBeLossy = true;
        yield generic(Queue.class, leaf(1), () -> new PriorityQueue<>(List.of(cents())));
      }
      case 17 -> {
        mayBeLossy = true;
        yield generic(Set.class, leaf(1), () -> new TreeSet<>(Set.of(cents())));
      }
      case 18 -> {
        boolean isDeclared = random.nextBoolean();
        mayBeLossy |= !isDeclared;
        yield new Source(
            TYPES.constructMapType(
                isDeclared ? SortedMap.class : Map.class, String.class, Long.class),
            () -> new TreeMap<>(Map.of(text(), cents())));
      }
      default -> {
        mayBeLossy = true;
        yield of(Object.class, leaf(random.nextInt(13)).values());
      }
    };
  }

  private static <T> Source of(Class<T> type, Supplier<T> values) {
    return new Source(TYPES.constructType(type), values::get);
  }

  private String text() {
    return List.of("", "{", "\"ä\" ", "null", "a.b").get(random.nextInt(5)) + random.nextInt(99);
  }

  private SortedSet<String> sortedTexts() {
    SortedSet<String> texts =
        new TreeSet<>(random.nextBoolean() ? Comparator.<String>reverseOrder() : null);
    texts.add(text());
    return texts;
  }

  private Host host() {
    Host host = new Host();
    host.name = text();
    Object _ = random.nextBoolean() ? host.toString() : host.hashCode();
    return host;
  }

  private Account account() {
    Account account = new Account();
    account.id = random.nextInt(99);
    account.cents = cents();
    return account;
  }

  private Depot depot() {
    return Depot.values()[random.nextInt(Depot.values().length)];
  }

  private long cents() {
    return random.nextInt(1_000);
  }

  private Instant instant() {
    return Instant.ofEpochSecond(random.nextInt(1_000_000_000), random.nextInt(1_000_000_000));
  }

  /** Returns a text with the classes of a value. It shares no code with the library. */
  static String describe(Object value, boolean withOrder) {
    Stream<String> parts;
    switch (value) {
      case Map<?, ?> map ->
          parts =
              map.entrySet().stream()
                  .map(it ->
                      describe(it.getKey(), withOrder) + "=" + describe(it.getValue(), withOrder));
      case Collection<?> all -> parts = all.stream().map(it -> describe(it, withOrder));
      case Optional<?> it -> {
        return "Optional(" + describe(it.orElse(null), withOrder) + ")";
      }
      case Box<?> it -> {
        return "Box(" + describe(it.content(), withOrder) + ", " + it.count() + ")";
      }
      case null -> {
        return "null";
      }
      default -> {
        return value.getClass().getSimpleName() + ":" + value;
      }
    }
    String kind = value instanceof List ? "List" : value instanceof Map ? "Map" : "Set";
    if (value instanceof SortedSet
        || value instanceof SortedMap
        || value instanceof PriorityQueue) {
      kind = "Sorted" + kind;
    }
    if (value instanceof SortedSet<?> it && it.comparator() != null) {
      kind = "Reversed" + kind;
    }
    return kind + (withOrder || value instanceof List ? parts : parts.sorted()).toList();
  }
}
