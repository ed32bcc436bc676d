package dev.mesh.persistence.machine.memory;

import static dev.mesh.persistence.machine.memory.MemoryProbe.NO_LIMITS;
import static dev.mesh.persistence.machine.memory.MemoryProbe.SPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.persistence.machine.memory.MemoryAnswer.Status;
import dev.mesh.persistence.machine.memory.MemoryCommand.Transact;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests transactions, counters, and entries that are bound to sessions. */
class MemoryTransactionsTest {
  private Store store;
  private MemoryProbe probe;

  @BeforeEach
  void open(@TempDir Path folder) {
    store = Store.open(folder, StoreFixtures.settings());
    probe = new MemoryProbe(store);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private MemoryAnswer apply(MemoryCommand command) {
    return probe.apply(command.encode()).get(0);
  }

  /** Replaces the key "old" by "a" and "b", if "a" does not exist and "old" has this version. */
  private MemoryAnswer replaceOld(long version, MemoryLimits limits) {
    List<Transact.Comparison> comparisons =
        List.of(
            new Transact.Comparison("a", MemoryCommand.ABSENT),
            new Transact.Comparison("old", version));
    List<Transact.Value> values =
        Stream.of("a", "b")
            .map(key -> new Transact.Value(key, Bytes.utf8(key), Lifetime.FOR_EVER))
            .toList();
    return apply(new Transact(SPACE, comparisons, List.of("old", "missing"), values, limits));
  }

  @Test
  void listsEntriesByTheirStampsAndExpiresThoseThatWereNotWrittenAgain() {
    putStamped("early", 10);
    putStamped("a", 500);
    putStamped("b", 500);
    List<StampedEntry> found = stampedFrom(100, Optional.empty());
    assertEquals(List.of("a", "b"), found.stream().map(it -> it.name().key()).toList());
    assertEquals(found.subList(1, 2), stampedFrom(100, Optional.of(found.get(0))));
    putStamped("b", 20);
    assertEquals(1, apply(new MemoryCommand.ExpireOutlived(found)).number());
    assertEquals(List.of("b", "early"), probe.keys(""));
    assertEquals(List.of(), stampedFrom(100, Optional.empty()));
  }

  @Test
  void readsALifetimeWithoutAStampAsDataFormat4WroteIt() {
    Bytes stored = new BinaryWriter(32).i64(70).optionalText(Optional.of("s")).done();
    assertEquals(
        new Lifetime(70, Optional.of("s")), BinaryReader.readWhole(stored, Lifetime::readFrom));
  }

  private void putStamped(String key, long stampMillis) {
    Lifetime lifetime = new Lifetime(stampMillis + 5, Optional.of("s"), stampMillis);
    apply(new MemoryCommand.Put(SPACE, key, MemoryCommand.ANY, Bytes.EMPTY, lifetime, NO_LIMITS));
  }

  private List<StampedEntry> stampedFrom(long millis, Optional<StampedEntry> after) {
    return StampedEntry.decodeAll(probe.ask(new MemoryQuery.Stamped(millis, after, 10)));
  }

  @Test
  void changesNothingIfOneComparisonFails() {
    long version = probe.put("old", "x");
    assertEquals(new MemoryAnswer(Status.MISMATCH, version, 1), replaceOld(version + 1, NO_LIMITS));
    assertEquals(List.of("old"), probe.keys(""));
  }

  @Test
  void appliesTheLimitsToTheWholeTransaction() {
    long version = probe.put("old", "x");
    assertEquals(Status.TOO_MANY_KEYS, replaceOld(version, new MemoryLimits(1, 1_000)).status());
    assertEquals(List.of("old"), probe.keys(""));

    long last = replaceOld(version, new MemoryLimits(2, 1_000)).number();
    assertEquals(List.of("a", "b"), probe.keys(""));
    assertEquals(last - 1, probe.entry("a").orElseThrow().version());
    assertEquals(3, probe.changes("", version).changes().size());
    assertEquals(2, probe.totals().keys());
  }

  @Test
  void aCounterStartsAtZeroAndKeepsItsLifetime() {
    assertEquals(-2, apply(new MemoryCommand.Add(SPACE, "new", -2, NO_LIMITS)).detail());
    probe.apply(MemoryProbe.put("k", MemoryCommand.ANY, 500, "40\n"));
    List<MemoryCommand.Due> due = probe.due(500);
    apply(new MemoryCommand.Add(SPACE, "k", 2, NO_LIMITS));
    assertEquals(Optional.of("42"), probe.get("k"));
    apply(new MemoryCommand.Expire(500, due));
    assertEquals(Optional.empty(), probe.get("k"), "a busy counter expires, too");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "one", "1.5", "٣", "9223372036854775807"})
  void refusesToAddToANonIntegerOrToOverflow(String value) {
    probe.put("k", value);
    assertEquals(
        Status.NO_COUNTER, apply(new MemoryCommand.Add(SPACE, "k", 1, NO_LIMITS)).status());
    assertEquals(Optional.of(value), probe.get("k"));
  }

  @Test
  void dropsTheEntriesOfASessionUnlessTheyWereWrittenAgain() {
    bind("gone", "s1");
    bind("taken-over", "s1");
    bind("other", "s10");
    assertEquals(List.of("s1", "s10"), sessionsAfter(""));
    assertEquals(List.of("s10"), sessionsAfter("s1"));
    List<MemoryCommand.Due> due =
        MemoryQuery.DuePage.decode(probe.ask(new MemoryQuery.BoundTo(List.of("s1"), 10))).due();

    bind("taken-over", "s10");
    apply(new MemoryCommand.DropOrphans(List.of("s1"), due));

    assertEquals(List.of("other", "taken-over"), probe.keys(""));
    assertEquals(List.of("s10"), sessionsAfter(""));
  }

  private void bind(String key, String session) {
    apply(
        new MemoryCommand.Put(
            SPACE,
            key,
            MemoryCommand.ANY,
            Bytes.EMPTY,
            new Lifetime(MemoryCommand.NEVER, Optional.of(session)),
            NO_LIMITS));
  }

  private List<String> sessionsAfter(String session) {
    return new BinaryReader(probe.ask(new MemoryQuery.Sessions(session, 10))).texts();
  }
}
