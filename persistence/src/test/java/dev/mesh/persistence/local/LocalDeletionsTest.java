package dev.mesh.persistence.local;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.persistence.store.DeletedRanges;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreFixtures;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the rows that deletions leave with a model, and checks that no two ranges overlap. */
class LocalDeletionsTest {
  private static final List<String> IDS = List.of("a", "ab");
  private static final int[] SIZES = {-1, 0, 1, 2, 63, 64, 65, 66, 300};

  @TempDir Path folder;
  private final DeletedRanges ranges = new DeletedRanges();

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void deletesExactlyTheEventsAlsoAfterRestarts(long seed) {
    Random random = new Random(seed);
    Map<String, TreeSet<Long>> kept = Map.of("a", new TreeSet<>(), "ab", new TreeSet<>());
    Map<String, Long> highest = new HashMap<>(Map.of("a", 0L, "ab", 0L));
    for (int start = 0; start < 3; start++) {
      try (Store store = Store.open(folder, StoreFixtures.settings(), ranges)) {
        EventLog log = EventLog.of(store);
        CompletionStage<Void> last = CompletableFuture.completedStage(null);
        for (int step = 0; step < 100; step++) {
          String id = IDS.get(random.nextInt(2));
          TreeSet<Long> events = kept.get(id);
          long first = highest.get(id) + 1;
          int count = 1 + random.nextInt(150);
          log.append(
              id,
              List.of(
                  new EventLog.Run(
                      first, first + count - 1, Collections.nCopies(count, new byte[1]))));
          LongStream.range(first, first + count).forEach(events::add);
          highest.put(id, events.last());
          long to =
              random.nextInt(20) == 0
                  ? Long.MAX_VALUE
                  : events.first() - 1 + SIZES[random.nextInt(SIZES.length)];
          last = log.deleteTo(id, to);
          events.headSet(to, true).clear();
        }
        last.toCompletableFuture().join();
        for (String id : IDS) {
          List<Long> replayed = new ArrayList<>();
          log.replay(
              id, 1, Long.MAX_VALUE, Long.MAX_VALUE, (number, key, row) -> replayed.add(number));
          assertEquals(List.copyOf(kept.get(id)), replayed);
        }
        assertEquals(
            kept.get("a").size() + kept.get("ab").size(), rows(store, Keyspace.EVENTS, 'E'));
      }
    }
    assertEquals(1, ranges.depth());
  }

  @Test
  void snapshotsAreReplacedAndDeletedWithoutRanges() {
    try (Store store = Store.open(folder, StoreFixtures.settings(), ranges)) {
      SnapshotRecords snapshots = new SnapshotRecords(store);
      for (int parts : new int[] {1, 3, 2, 0, 2}) {
        byte[] body = new byte[parts * SnapshotRecords.PART_BYTES];
        snapshots.save("a", 7, ByteBuffer.allocate(0), body).toCompletableFuture().join();
        assertEquals(parts, rows(store, Keyspace.SNAPSHOTS, 'P'));
      }
      snapshots.delete("a", 0, 9, head -> true).toCompletableFuture().join();
      assertEquals(0, rows(store, Keyspace.SNAPSHOTS, 'P') + rows(store, Keyspace.SNAPSHOTS, 'S'));
    }
    assertEquals(0, ranges.count());
  }

  private static int rows(Store store, Keyspace keyspace, char kind) {
    List<byte[]> keys = new ArrayList<>();
    store.scan(
        keyspace,
        new byte[] {(byte) kind},
        new byte[] {(byte) (kind + 1)},
        (key, row) -> keys.add(key));
    return keys.size();
  }
}
