package dev.mesh.persistence.machine.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.machine.journal.JournalCommand.SaveSnapshotPart;
import dev.mesh.persistence.store.DeletedRanges;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares what deletions leave with a model, and checks that no two ranges overlap. */
class JournalDeletionsTest {
  private static final String ID = "account-1";
  private static final int[] PARTS = {1, 1, 2, 64, 65};

  @TempDir Path folder;
  private final DeletedRanges ranges = new DeletedRanges();
  private Store store;
  private MachineProbe probe;
  private long epoch;

  @BeforeEach
  void open() {
    store = Store.open(folder, StoreFixtures.settings(), ranges);
    probe = new MachineProbe(LocalGroup.open(store, GroupId.META));
    epoch = probe.claim(ID);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void onlyLongDeletionsOfEventsAreRanges() {
    probe.append(ID, epoch, "w", 1, Collections.nCopies(200, "event").toArray(String[]::new));
    int before = ranges.count();
    for (long to : new long[] {1, 65, 130, 130, 199}) {
      probe.apply(new JournalCommand.DeleteTo(ID, epoch, to));
      assertEquals(200 - to, probe.events(ID).size());
    }
    assertEquals(2, ranges.count() - before);
    assertEquals(1, ranges.depth());
  }

  /** The commands of one entry cannot read each other's rows from the store. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void onlyTheLatestSnapshotOfASequenceNumberKeepsItsParts(long seed) {
    Random random = new Random(seed);
    Map<SnapshotKey, Integer> begun = new LinkedHashMap<>();
    Map<Long, SnapshotKey> latest = new HashMap<>();
    for (int entry = 0; entry < 15; entry++) {
      List<Bytes> commands = new ArrayList<>();
      for (int left = random.nextInt(5); left >= 0; left--) {
        SnapshotKey key = new SnapshotKey(random.nextInt(3), new UUID(random.nextLong(), 0));
        int parts = PARTS[random.nextInt(PARTS.length)];
        int sent = left > 0 && random.nextInt(4) == 0 ? parts - 1 : parts;
        IntStream.range(0, sent).forEach(part -> commands.add(part(key, part, parts)));
        begun.put(key, parts);
        if (sent == parts) {
          latest.put(key.seqNr(), key);
        }
      }
      SnapshotKey deleted = List.copyOf(begun.keySet()).get(random.nextInt(begun.size()));
      commands.add(new JournalCommand.DeleteSnapshots(ID, epoch, List.of(deleted)).encode());
      latest.values().remove(deleted);
      probe.applyAll(commands);
      assertEquals(
          Set.copyOf(latest.values()),
          probe.snapshots(ID).stream().map(it -> it.key()).collect(Collectors.toSet()));
    }
    begun.forEach((key, parts) -> {
      for (int part = 0; part < parts; part++) {
        assertEquals(latest.containsValue(key) ? "x" : "", probe.part(ID, key, part));
      }
    });
    assertTrue(ranges.depth() <= 1);
  }

  @Test
  void deletesThePartsOfAnUnfinishedSnapshot() {
    SnapshotKey key = MachineProbe.key(1);
    probe.applyBytes(part(key, 0, 2));
    probe.apply(new JournalCommand.DeleteSnapshots(ID, epoch, List.of(key)));
    assertEquals("", probe.part(ID, key, 0));
  }

  private Bytes part(SnapshotKey key, int part, int of) {
    Bytes bytes = Bytes.utf8("x");
    return new SaveSnapshotPart(
            ID, epoch, key, 1, part, of, SaveSnapshotPart.checksumOf(bytes), bytes)
        .encode();
  }
}
