package dev.mesh.persistence.raftlog;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SegmentFilesTest {
  @TempDir Path folder;

  private static List<Entry> entries(long first, int count, int bytes) {
    byte[] payload = new byte[bytes];
    Arrays.fill(payload, (byte) first);
    return LongStream.range(first, first + count)
        .mapToObj(index -> new Entry(index, 1, EntryType.COMMANDS, Bytes.wrap(payload)))
        .toList();
  }

  @Test
  void readsWhatItHoldsAcrossFilesAndDrops() throws IOException {
    Random random = new Random(1);
    NavigableMap<Long, List<Entry>> model = new TreeMap<>();
    try (SegmentFiles files = new SegmentFiles(folder)) {
      for (long first = 1; first < 1_000; first += 3) {
        model.put(first, entries(first, 3, random.nextInt(200_000)));
        files.add(model.get(first));
        if (random.nextInt(40) == 0) {
          long dropped = first - random.nextInt(200);
          files.dropUpTo(dropped);
          model.headMap(dropped, true).clear();
        }
        long asked = first - 3L * random.nextInt(70);
        assertEquals(model.getOrDefault(asked, List.of()), files.read(asked));
      }
    }
    try (Stream<Path> left = Files.list(folder)) {
      assertEquals(List.of(), left.toList());
    }
  }

  @Test
  void hasNoSegmentThatItCouldNotWrite() {
    try (SegmentFiles files = new SegmentFiles(folder.resolve("missing"))) {
      files.add(entries(1, 1, 1));

      assertEquals(List.of(), files.read(1));
    }
  }
}
