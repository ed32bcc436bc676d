package dev.mesh.memory.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.machine.memory.MemoryCommand.Due;
import dev.mesh.persistence.machine.memory.StampedEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

class FutureEntriesTest {
  private static final long NOW = 1_800_000_000_000L;
  private static final long HOUR = 3_600_000;
  private static final List<StampedEntry> ENTRY =
      List.of(new StampedEntry(new Due("space", "key"), NOW + HOUR, NOW + HOUR + 5_000));

  private final FutureEntries entries = new FutureEntries();

  @Test
  void searchesAtTheStartAfterAJumpBackAndOnceAMinute() {
    assertTrue(entries.needsSearch(NOW, 0));
    entries.onFound(List.of(), NOW, 0);
    assertFalse(entries.needsSearch(NOW + HOUR, 1_000));
    assertTrue(entries.needsSearch(NOW + 2_000, 2_000));
    assertTrue(entries.needsSearch(NOW + 3_000, 3_000), "the search has failed");
    entries.onFound(List.of(), NOW + 3_000, 3_000);
    assertFalse(entries.needsSearch(NOW + 62_000, 62_000));
    assertTrue(entries.needsSearch(NOW + 63_000, 63_000));
  }

  @Test
  void anEntryFromTheFutureLivesForItsTimeToLiveFromWhenItWasFirstFound() {
    entries.onFound(ENTRY, NOW, 0);
    entries.onFound(ENTRY, NOW + 3_000, 3_000);
    assertEquals(List.of(), entries.outlived(NOW - HOUR, 4_999));
    assertEquals(ENTRY, entries.outlived(NOW + 5_000, 5_000));
    entries.onRemoved(ENTRY);
    assertEquals(List.of(), entries.outlived(NOW + 6_000, 6_000));
  }
}
