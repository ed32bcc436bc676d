package dev.mesh.protocols.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.raft.log.Entry;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The segments that a leader's host keeps on disk. Checks that they stay within their bound. */
final class SimulatedSegments {
  private final NavigableMap<Long, List<Entry>> segments = new TreeMap<>();
  private long maxBytes;

  void allow(long bytes) {
    maxBytes = bytes;
  }

  void add(List<Entry> entries) {
    if (!segments.isEmpty()) {
      assertEquals(
          segments.lastKey() + segments.lastEntry().getValue().size(), entries.get(0).index());
    }
    segments.put(entries.get(0).index(), entries);
    assertTrue(bytes() <= maxBytes, () -> bytes() + " bytes are kept, of " + maxBytes);
  }

  List<Entry> read(long first) {
    return segments.getOrDefault(first, List.of());
  }

  void dropUpTo(long last) {
    segments.headMap(last, true).clear();
  }

  long bytes() {
    return segments.values().stream().flatMap(List::stream).mapToLong(Entry::size).sum();
  }
}
