package dev.mesh.protocols.tasks.values;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SignalIdsTest {
  private static final int LOT = 12_500;

  private final BufferedRows rows = new BufferedRows(new MemoryRows());
  private final Streams streams = new Streams(rows, new Space(rows, (kind, bytes) -> {}), 1_000);
  private final SignalIds ids = new SignalIds(streams);

  @Test
  void knowsTheLatestIdsInBoundedSpace() {
    int all = 12 * LOT;
    for (int first = 0; first < all; first += LOT) {
      History history =
          History.of(
              IntStream.range(first, first + LOT)
                  .mapToObj(i -> new HistoryEntry("sent:a:" + i, 0, Bytes.utf8("" + i)))
                  .toList());
      ids.keepLost("t", "work", history, History.NONE);
    }

    for (int i = all - SignalIds.KEPT; i < all; i += 97) {
      assertEquals(Optional.of(i), ids.find("t", "sent:a:" + i));
    }
    assertEquals(Optional.empty(), ids.find("t", "sent:a:0"));
    assertEquals(Optional.empty(), ids.find("other", "sent:a:" + (all - 1)));
    assertTrue(streams.bytesOf("t") < 2 << 20);
    streams.of("t").forEach(EventLog::delete);
    assertEquals(0, rows.first(Table.STREAM_BLOCKS.key(), 1).size());
  }
}
