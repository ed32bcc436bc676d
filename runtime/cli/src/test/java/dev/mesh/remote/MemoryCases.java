package dev.mesh.remote;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMemory;
import dev.mesh.client.RemoteMemory.Options;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.lock.RemoteSession;
import dev.mesh.memory.MemoryUsage;
import dev.mesh.protocols.Bytes;
import dev.mesh.remote.MemoryDoor.Tally;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The contract of the shared memory, for a peer's own calls and for the client. {@code
 * -Dmesh.sim.seed=N} draws other calls.
 */
abstract class MemoryCases extends RemoteFixture {
  private static final long SEED = Long.getLong("mesh.sim.seed", 1);
  private static final int MAX_VALUE_BYTES = 256 * 1024;
  private static final byte[] ONE = {1};

  /** The ways into the memory. */
  enum Way {
    EMBEDDED,
    REMOTE;

    MemoryDoor open(String name) {
      String namespace = name + "/../%ü " + this;
      return this == REMOTE
          ? new MemoryDoor.Remote(mesh.memory(namespace))
          : new MemoryDoor.Embedded(node.mesh().memory(namespace), node.mesh().system());
    }
  }

  @ParameterizedTest
  @EnumSource
  void behavesLikeAMapAndAWatchSeesItsEnd(Way way) throws Exception {
    MemoryDoor door = way.open("drawn");
    MemoryDraw draw = new MemoryDraw(door, SEED);
    Map<String, Bytes> watched = new ConcurrentHashMap<>();
    AutoCloseable watch =
        door.watch((kind, key, value) -> watched.compute(key, (any, old) -> value.orElse(null)));
    try (watch) {
      for (int i = 0; i < 300; i++) {
        draw.step();
      }
      until(() -> watched.equals(draw.values()));
    }
    assertEquals(Set.of("invalid", "mismatch", "no-counter"), draw.refusals);
  }

  @ParameterizedTest
  @EnumSource
  void worksAtItsLimits(Way way) {
    MemoryDoor door = way.open("full");
    byte[] largest = new byte[MAX_VALUE_BYTES];
    new Random(SEED).nextBytes(largest);
    door.write("random", largest, Options.ALWAYS);
    door.commit(Map.of(), Map.of("zeros", Bytes.wrap(new byte[MAX_VALUE_BYTES])), List.of());
    assertEquals(Bytes.wrap(largest), door.get("random", false).orElseThrow().value());
    assertEquals(128, door.commit(Map.of(), values(128), List.of()).size());
    List<String> keys = door.keys(""); // each large value is a page of its own
    assertEquals(List.of("random", "zeros"), keys.subList(128, keys.size()));
  }

  @ParameterizedTest
  @EnumSource
  void refusesWhatIsBeyondItsLimits(Way way) {
    MemoryDoor door = way.open("beyond");
    refuses("too-large", () -> door.write("k", new byte[MAX_VALUE_BYTES + 1], Options.ALWAYS));
    refuses("too-large", () -> door.write("ü".repeat(512) + "k", ONE, Options.ALWAYS));
    refuses("too-large", () -> door.commit(Map.of(), values(129), List.of()));
    refuses("invalid", () -> door.write("k", ONE, Options.ALWAYS.ifVersion(-1)));
    refuses("invalid", () -> door.write("k", ONE, Options.ALWAYS.expiringIn(Duration.ZERO)));
    refuses(
        "invalid", () -> door.write("k", ONE, Options.ALWAYS.expiringIn(Duration.ofSeconds(-1))));
    refuses("invalid", () -> door.list("", "", 0));
    refuses("invalid", () -> door.list("", "", 1001));
    for (String key : List.of("", "a\ud800")) {
      refuses("invalid", () -> door.get(key, false));
      refuses("invalid", () -> door.delete(key, Optional.empty()));
      refuses("invalid", () -> door.commit(Map.of(), Map.of(key, Bytes.EMPTY), List.of()));
    }
    assertEquals(List.of(), door.keys(""));
  }

  @ParameterizedTest
  @EnumSource
  void aValueEndsWithItsTimeOrItsSession(Way way) {
    MemoryDoor door = way.open("ending");
    RemoteSession session = RemoteSession.open(mesh.client(), "test", Optional.of(LONG));
    Options bound = Options.ALWAYS.boundTo(session.id());
    door.write("bound", ONE, bound);
    assertEquals(bound.session(), door.list("", "", 1).entries().get(0).session());
    door.write("brief", ONE, Options.ALWAYS.expiringIn(Duration.ofMillis(1)));
    session.close();
    until(() -> door.keys("").isEmpty());
    refuses("no-session", () -> door.write("late", ONE, bound));
  }

  @ParameterizedTest
  @EnumSource
  void anUpdateLosesNoChangeAndNoUnknownField(Way way) {
    MemoryDoor door = way.open("typed");
    door.write("k", "{\"count\":1,\"newer\":true}".getBytes(UTF_8), Options.ALWAYS);
    AtomicBoolean isFirst = new AtomicBoolean(true);
    door.update(
        "k",
        old -> {
          if (isFirst.getAndSet(false)) {
            door.update("k", other -> new Tally(other.count() + 10));
          }
          return new Tally(old.count() + 1);
        });
    assertEquals(
        "{\"count\":12,\"newer\":true}", door.get("k", false).orElseThrow().value().asUtf8());
    door.update("k", old -> new Tally(0));
    assertEquals(Optional.empty(), door.get("k", false));
    door.update("k", old -> new Tally(old.count() + 2));
    assertEquals(new Tally(2), door.get("k", false).orElseThrow().as(Tally.class));
  }

  @Test
  void aWriteWhoseAnswerIsLostIsNotSentAgain() throws IOException {
    List<Consumer<RemoteMemory>> writes =
        List.of(
            it -> it.add("counter", 1),
            it -> it.put("k", ONE),
            it -> it.replace("k", ONE, Options.ALWAYS),
            it -> it.commit(RemoteMemory.Transaction.empty().put("k", ONE)),
            it -> it.delete("k"));
    for (Consumer<RemoteMemory> write : writes) {
      try (Proxy proxy = new Proxy(url())) {
        proxy.loses = answer -> true;
        RemoteMemory memory = RemoteMesh.at(proxy.url(), url()).memory("lost");
        assertFalse(assertThrows(ClientException.class, () -> write.accept(memory)).outcomeKnown());
        assertEquals(1, proxy.requests.size());
      }
    }
    assertEquals(1, mesh.memory("lost").add("counter", 0).value());
  }

  @Test
  void theClientSeesTheUsageOfThePeer() {
    mesh.put("used", "k", ONE);
    MemoryUsage own = node.mesh().memory("used").usage().toCompletableFuture().join();
    RemoteMemory.Usage usage = mesh.memory("used").usage();
    assertEquals(
        List.of(own.group(), own.maxKeys(), own.maxBytes()),
        List.of(usage.group(), usage.maxKeys(), usage.maxBytes()));
    assertTrue(usage.keys() > 0 && usage.bytes() > usage.keys(), usage.toString());
  }

  private static Map<String, Bytes> values(int count) {
    return IntStream.range(0, count)
        .boxed()
        .collect(Collectors.toMap(i -> "k" + i, i -> Bytes.EMPTY));
  }

  private static void refuses(String code, Executable call) {
    assertEquals(code, MemoryDoor.codeOf(assertThrows(RuntimeException.class, call)));
  }
}
