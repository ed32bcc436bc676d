package dev.mesh.persistence.machine.memory;

import dev.mesh.persistence.machine.CompositeMachine;
import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.machine.memory.MemoryAnswer.Status;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;

/** A machine with a shared memory in it, and short forms of its calls for tests. */
final class MemoryProbe {
  static final String SPACE = "space";
  static final MemoryLimits NO_LIMITS = new MemoryLimits(Long.MAX_VALUE, Long.MAX_VALUE);
  private static final int PAGE = 1 << 16;

  final StateMachine machine;

  MemoryProbe(Store store) {
    machine =
        CompositeMachine.open(
            store, new GroupId(1), ForkJoinPool.commonPool(), List.of(MemoryMachine::new));
  }

  static Bytes put(String key, long expected, String value) {
    return put(key, expected, MemoryCommand.NEVER, value);
  }

  static Bytes put(String key, long expected, long expires, String value) {
    return put(key, expected, expires, value, NO_LIMITS);
  }

  static Bytes put(String key, long expected, long expires, String value, MemoryLimits limits) {
    return new MemoryCommand.Put(
            SPACE, key, expected, Bytes.utf8(value), Lifetime.until(expires), limits)
        .encode();
  }

  static Bytes delete(String key, long expected) {
    return new MemoryCommand.Delete(SPACE, key, expected).encode();
  }

  /** Applies commands as one entry. */
  List<MemoryAnswer> apply(Bytes... commands) {
    return machine.apply(machine.appliedIndex() + 1, List.of(commands)).stream()
        .map(MemoryAnswer::decode)
        .toList();
  }

  /** Puts a value, which must succeed, and returns its version. */
  long put(String key, String value) {
    MemoryAnswer answer = apply(put(key, MemoryCommand.ANY, value)).get(0);
    if (answer.status() != Status.DONE) {
      throw new AssertionError(answer);
    }
    return answer.number();
  }

  Bytes ask(MemoryQuery query) {
    return machine.query(query.encode()).toCompletableFuture().join();
  }

  Optional<MemoryEntry> entry(String key) {
    return MemoryQuery.Found.decode(ask(new MemoryQuery.Get(SPACE, key))).entry();
  }

  Optional<String> get(String key) {
    return entry(key).map(found -> found.value().asUtf8());
  }

  MemoryQuery.Page list(String prefix, String after, int limit) {
    return MemoryQuery.Page.decode(ask(new MemoryQuery.Entries(SPACE, prefix, after, limit, PAGE)));
  }

  List<String> keys(String prefix) {
    return list(prefix, "", Integer.MAX_VALUE).entries().stream()
        .map(MemoryQuery.Keyed::key)
        .toList();
  }

  MemoryQuery.ChangesPage changes(String prefix, long since) {
    return MemoryQuery.ChangesPage.decode(ask(new MemoryQuery.Changes(SPACE, prefix, since, PAGE)));
  }

  List<MemoryCommand.Due> due(long now) {
    return MemoryQuery.DuePage.decode(ask(new MemoryQuery.Expired(now, 100))).due();
  }

  MemoryTotals totals() {
    return MemoryTotals.decode(ask(new MemoryQuery.Totals()));
  }

  /** Returns everything that is stored, including the applied index, for comparison. */
  List<Bytes> dump() {
    get("any"); // completes when all changes are stored
    List<Bytes> chunks = new ArrayList<>();
    try (SnapshotReader reader = machine.openSnapshot()) {
      SnapshotReader.Chunk next;
      long offset = 0;
      do {
        next = reader.read(offset, PAGE);
        chunks.add(next.bytes());
        offset += next.bytes().length();
      } while (!next.last());
    }
    return chunks;
  }

  void install(List<Bytes> chunks) {
    SnapshotWriter writer = machine.beginInstall();
    for (Bytes chunk : chunks) {
      writer.write(writer.nextOffset(), chunk).toCompletableFuture().join();
    }
    writer.finish(Bytes.utf8("label")).toCompletableFuture().join();
  }
}
