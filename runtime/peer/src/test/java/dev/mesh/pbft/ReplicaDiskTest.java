package dev.mesh.pbft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.mesh.persistence.store.DeletedRanges;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.DiskRecord;
import dev.mesh.protocols.pbft.DiskRecord.Kind;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaDiskTest {
  @TempDir Path folder;
  private final DeletedRanges ranges = new DeletedRanges();

  @Test
  void aStableCheckpointDeletesAllEarlierRecordsWithoutOverlap() {
    try (Store store = Store.open(folder, StoreFixtures.settings(), ranges)) {
      ReplicaDisk disk = new ReplicaDisk(store, Bytes.wrap(new byte[32]));
      for (long sequence = 10; sequence <= 50; sequence += 10) {
        write(disk, record(Kind.PREPARED, sequence - 1), record(Kind.STABLE, sequence));
        assertEquals(List.of(record(Kind.STABLE, sequence)), disk.read());
      }
      assertEquals(1, ranges.depth());

      write(disk, record(Kind.PREPARED, 5), record(Kind.STABLE, 60));
      assertEquals(List.of(record(Kind.STABLE, 60)), disk.read());
    }
  }

  private static DiskRecord record(Kind kind, long sequence) {
    return new DiskRecord(kind, sequence, Bytes.utf8("content"));
  }

  private static void write(ReplicaDisk disk, DiskRecord... records) {
    CompletableFuture<Throwable> written = new CompletableFuture<>();
    disk.write(List.of(records), written::complete);
    assertNull(written.join());
  }
}
