package dev.mesh.persistence.machine.memory;

import static dev.mesh.persistence.machine.memory.MemoryCommand.ABSENT;
import static dev.mesh.persistence.machine.memory.MemoryCommand.ANY;
import static dev.mesh.persistence.machine.memory.MemoryCommand.NEVER;
import static dev.mesh.persistence.machine.memory.MemoryProbe.SPACE;
import static dev.mesh.persistence.machine.memory.MemoryProbe.delete;
import static dev.mesh.persistence.machine.memory.MemoryProbe.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.machine.memory.MemoryAnswer.Status;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.protocols.Bytes;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the memory counts its keys and bytes, and when its limits refuse a put. */
class MemoryLimitsTest {
  private static final long UNLIMITED = 1 << 20;

  @TempDir Path folder;

  private Store store;
  private MemoryProbe probe;

  @BeforeEach
  void open() {
    store = Store.open(folder.resolve("store"), StoreFixtures.settings());
    probe = new MemoryProbe(store);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private static Bytes limited(String key, String value, long maxKeys, long maxBytes) {
    return put(key, ANY, NEVER, value, new MemoryLimits(maxKeys, maxBytes));
  }

  private MemoryAnswer apply(Bytes command) {
    return probe.apply(command).get(0);
  }

  @Test
  void refusesOnlyNewKeysWhenThereAreTooMany() {
    assertEquals(Status.DONE, apply(limited("a", "1", 2, UNLIMITED)).status());
    assertEquals(Status.DONE, apply(limited("b", "1", 2, UNLIMITED)).status());
    List<Bytes> full = probe.dump();
    long applied = probe.machine.appliedIndex();
    assertEquals(new MemoryAnswer(Status.TOO_MANY_KEYS, 2), apply(limited("c", "1", 2, UNLIMITED)));
    assertEquals(Optional.empty(), probe.get("c"));
    assertEquals(new MemoryTotals(2, 2, 2L * (SPACE.length() + 2)), probe.totals());
    assertEquals(full.size(), probe.dump().size());
    assertEquals(applied + 1, probe.machine.appliedIndex());
    assertEquals(Status.DONE, apply(limited("a", "longer", 2, UNLIMITED)).status());
    assertEquals(Status.DONE, apply(delete("b", ANY)).status());
    assertEquals(Status.DONE, apply(limited("c", "1", 2, UNLIMITED)).status());
  }

  @Test
  void refusesOnlyLargerValuesWhenThereAreTooManyBytes() {
    int name = SPACE.length() + 1;
    assertEquals(Status.DONE, apply(limited("a", "12345", UNLIMITED, name + 5)).status());
    assertEquals(
        new MemoryAnswer(Status.TOO_MANY_BYTES, name + 5),
        apply(limited("a", "123456", UNLIMITED, name + 5)));
    assertEquals(Status.DONE, apply(limited("a", "54321", UNLIMITED, 1)).status());
    assertEquals(Status.DONE, apply(limited("a", "1234", 0, 1)).status());
    assertEquals(Optional.of("1234"), probe.get("a"));
    assertEquals(new MemoryTotals(3, 1, name + 4), probe.totals());
  }

  @Test
  void checksTheExpectedVersionBeforeTheLimits() {
    long version = probe.put("a", "1");
    MemoryLimits none = new MemoryLimits(0, 0);
    assertEquals(
        new MemoryAnswer(Status.MISMATCH, version), apply(put("a", ABSENT, NEVER, "123", none)));
    assertEquals(Status.TOO_MANY_BYTES, apply(put("a", version, NEVER, "123", none)).status());
    assertEquals(Status.DONE, apply(put("a", version, NEVER, "2", none)).status());
  }

  @Test
  void countsTheWritesOfOneEntryOneAfterTheOther() {
    List<Status> answers =
        probe
            .apply(
                limited("a", "1", 1, UNLIMITED),
                limited("b", "1", 1, UNLIMITED),
                delete("a", ANY),
                limited("b", "1", 1, UNLIMITED))
            .stream()
            .map(MemoryAnswer::status)
            .toList();
    assertEquals(List.of(Status.DONE, Status.TOO_MANY_KEYS, Status.DONE, Status.DONE), answers);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void countsCorrectlyAfterCrashesAndSnapshots(long seed) {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    Set<Status> seen = EnumSet.noneOf(Status.class);
    Path copy = folder.resolve("copy");
    int crashAt = random.nextInt(200);
    for (int i = 0; i < 400; i++) {
      probe
          .apply(
              random
                  .ints(1 + random.nextInt(3))
                  .mapToObj(x -> command(random))
                  .toArray(Bytes[]::new))
          .forEach(answer -> seen.add(answer.status()));
      assertTotalsMatchEntries(probe);
      if (i == crashAt) {
        StoreFixtures.killedCopy(folder.resolve("store"), copy);
      }
    }
    assertTrue(
        seen.containsAll(
            Set.of(Status.DONE, Status.MISMATCH, Status.TOO_MANY_KEYS, Status.TOO_MANY_BYTES)),
        seen::toString);
    try (Store there = Store.open(copy, StoreFixtures.settings())) {
      MemoryProbe recovered = new MemoryProbe(there);
      assertTotalsMatchEntries(recovered);
      recovered.install(probe.dump());
      assertEquals(probe.totals(), recovered.totals());
      for (int i = 0; i < 50; i++) {
        Bytes command = command(random);
        assertEquals(probe.apply(command), recovered.apply(command));
      }
      assertTotalsMatchEntries(recovered);
      assertEquals(probe.totals(), recovered.totals());
    }
  }

  private static void assertTotalsMatchEntries(MemoryProbe probe) {
    var all = probe.list("", "", Integer.MAX_VALUE).entries();
    long bytes =
        all.stream()
            .mapToLong(found ->
                SPACE.length() + Bytes.utf8(found.key()).length() + found.entry().value().length())
            .sum();
    MemoryTotals totals = probe.totals();
    assertEquals(new MemoryTotals(totals.revision(), all.size(), bytes), totals);
  }

  /** Generates a random command. Its limits vary, because peers can be configured differently. */
  private static Bytes command(RandomGenerator random) {
    String key = "ü".repeat(1 + random.nextInt(12));
    long expected = random.nextInt(4) > 0 ? ANY : random.nextInt(40);
    MemoryLimits limits = new MemoryLimits(4 + random.nextInt(4), 100 + random.nextInt(200));
    String value = "v".repeat(random.nextInt(60));
    return switch (random.nextInt(6)) {
      case 0 -> delete(key, expected);
      case 1 -> new MemoryCommand.Expire(60, List.of(new MemoryCommand.Due(SPACE, key))).encode();
      case 2 -> put(key, expected, 1 + random.nextInt(50), value, limits);
      default -> put(key, expected, NEVER, value, limits);
    };
  }
}
