package dev.mesh.remote;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.RemoteMemory;
import dev.mesh.client.RemoteMemory.Entry;
import dev.mesh.client.RemoteMemory.Options;
import dev.mesh.protocols.Bytes;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/** Makes random calls at a door, and holds each answer against a plain map. */
final class MemoryDraw {
  private static final List<String> KEYS =
      List.of(
          "a",
          "a/",
          "a/b",
          "a//b",
          "/",
          ".",
          "..",
          "../a",
          " ",
          "a b+c",
          "%",
          "%2F",
          "?x=1&y",
          "#",
          "\"\\",
          "\n",
          "\0",
          "ü",
          "\uFFFD",
          "\uFFFF",
          "😀",
          "k".repeat(1024),
          "ü".repeat(512));
  private static final List<Bytes> VALUES =
      List.of(
          Bytes.EMPTY,
          Bytes.utf8("7"),
          Bytes.utf8("-3"),
          Bytes.utf8("9223372036854775807"),
          Bytes.utf8("null"),
          Bytes.utf8("\0\r\n\"😀\uFFFD"),
          Bytes.wrap(new byte[] {-1, 0, -61}));

  private record Held(Bytes value, long version, boolean expires) {}

  private final MemoryDoor door;
  private final Random random;
  private final NavigableMap<String, Held> map =
      new TreeMap<>(Comparator.comparing(key -> key.getBytes(UTF_8), Arrays::compareUnsigned));
  private long newestVersion;

  /** The codes of the refusals so far. */
  final Set<String> refusals = new TreeSet<>();

  MemoryDraw(MemoryDoor door, long seed) {
    this.door = door;
    this.random = new Random(seed);
  }

  Map<String, Bytes> values() {
    return map.keySet().stream().collect(Collectors.toMap(key -> key, key -> map.get(key).value()));
  }

  void step() {
    String key = any(KEYS);
    switch (random.nextInt(8)) {
      case 0, 1 -> write(key);
      case 2 -> replace(key);
      case 3 -> add(key);
      case 4 -> delete(key);
      case 5 -> commit();
      default -> list(key);
    }
    assertEquals(
        Optional.ofNullable(map.get(key)),
        door.get(key, random.nextBoolean()).map(MemoryDraw::held),
        key);
  }

  private void write(String key) {
    Bytes value = any(VALUES);
    Optional<Long> expected = random.nextBoolean() ? Optional.of(guess(key)) : Optional.empty();
    Optional<Duration> ttl = Optional.of(Duration.ofHours(1)).filter(it -> random.nextInt(3) == 0);
    Options options = new Options(expected, ttl, Optional.empty());
    if (expected.orElse(version(key)) == version(key)) {
      put(key, new Held(value, door.write(key, value.toArray(), options), ttl.isPresent()));
    } else {
      refuses("mismatch", () -> door.write(key, value.toArray(), options));
    }
  }

  private void replace(String key) {
    Bytes value = any(VALUES);
    Optional<Long> version = door.replace(key, value.toArray());
    assertEquals(map.containsKey(key), version.isPresent());
    version.ifPresent(it -> put(key, new Held(value, it, false)));
  }

  private void add(String key) {
    long delta = any(List.of(1L, -5L, 0L, Long.MAX_VALUE, Long.MIN_VALUE));
    Held old = map.getOrDefault(key, new Held(Bytes.utf8("0"), 0, false));
    long sum;
    try {
      sum = Math.addExact(Long.parseLong(old.value().asUtf8()), delta);
    } catch (NumberFormatException | ArithmeticException e) {
      refuses("no-counter", () -> door.add(key, delta));
      return;
    }
    RemoteMemory.Counter counter = door.add(key, delta);
    assertEquals(sum, counter.value());
    put(key, new Held(Bytes.utf8(Long.toString(sum)), counter.version(), old.expires()));
  }

  private void delete(String key) {
    Optional<Long> expected = random.nextBoolean() ? Optional.of(guess(key)) : Optional.empty();
    if (expected.equals(Optional.of(0L))) {
      refuses("invalid", () -> door.delete(key, expected));
    } else if (expected.orElse(version(key)) == version(key)) {
      assertEquals(map.remove(key) != null, door.delete(key, expected));
    } else {
      refuses("mismatch", () -> door.delete(key, expected));
    }
  }

  private void commit() {
    Map<String, Long> versions = new LinkedHashMap<>();
    Map<String, Bytes> puts = new LinkedHashMap<>();
    some().forEach(key -> versions.put(key, guess(key)));
    some().forEach(key -> puts.put(key, any(VALUES)));
    List<String> gone = some();
    if (gone.stream().anyMatch(puts::containsKey)) {
      refuses("invalid", () -> door.commit(versions, puts, gone));
    } else if (versions.keySet().stream().anyMatch(key -> versions.get(key) != version(key))) {
      refuses("mismatch", () -> door.commit(versions, puts, gone));
    } else {
      Map<String, Long> written = door.commit(versions, puts, gone);
      assertEquals(puts.keySet(), written.keySet());
      gone.forEach(map::remove);
      puts.forEach((key, value) -> put(key, new Held(value, written.get(key), false)));
    }
  }

  private void list(String key) {
    String prefix = random.nextBoolean() ? "" : key.substring(0, key.offsetByCodePoints(0, 1));
    String after = random.nextBoolean() ? "" : any(KEYS);
    int limit = any(List.of(1, 2, 1000));
    List<String> rest =
        map.tailMap(after, false).keySet().stream().filter(it -> it.startsWith(prefix)).toList();
    RemoteMemory.Listing page = door.list(prefix, after, limit);
    assertEquals(
        rest.stream().limit(limit).toList(), page.entries().stream().map(Entry::key).toList());
    page.entries().forEach(it -> assertEquals(map.get(it.key()), held(it)));
    assertEquals(
        rest.size() > limit ? Optional.of(rest.get(limit - 1)) : Optional.empty(), page.after());
  }

  private void put(String key, Held held) {
    assertTrue(held.version() > newestVersion, "versions grow");
    newestVersion = held.version();
    map.put(key, held);
  }

  private void refuses(String code, Executable call) {
    assertEquals(code, MemoryDoor.codeOf(assertThrows(RuntimeException.class, call)));
    refusals.add(code);
  }

  private static Held held(Entry entry) {
    return new Held(entry.value(), entry.version(), entry.expires().isPresent());
  }

  private long version(String key) {
    return map.containsKey(key) ? map.get(key).version() : 0;
  }

  private long guess(String key) {
    return any(List.of(version(key), version(key), version(key) + 1, 0L));
  }

  private List<String> some() {
    return Stream.generate(() -> any(KEYS)).limit(random.nextInt(4)).distinct().toList();
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
