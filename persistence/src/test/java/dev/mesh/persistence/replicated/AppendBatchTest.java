package dev.mesh.persistence.replicated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.persistence.machine.journal.EventTag;
import dev.mesh.protocols.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;

class AppendBatchTest {
  private static final List<Bytes> TWO =
      List.of(EventRow.of(new byte[1]), EventRow.of(new byte[1]));

  private final AppendBatch batch = new AppendBatch("id", "w", 1, 100_000);

  @Test
  void aTagStaysWithItsEventAfterEarlierAndRejectedEvents() {
    batch.add(TWO, List.of(new EventTag(0, "a")));
    batch.addPlaceholders(3);
    batch.add(TWO, List.of(new EventTag(1, "b")));
    assertEquals(
        List.of(new EventTag(0, "a"), new EventTag(6, "b")), batch.appends().get(0).tags());
  }

  @Test
  void tagsCountTowardsTheSizeOfACommand() {
    EventTag large = new EventTag(1, "x".repeat(60_000));
    batch.add(TWO, List.of(large));
    batch.add(TWO, List.of(large));
    assertEquals(
        List.of(List.of(large), List.of(large)),
        batch.appends().stream().map(AppendBatch.Append::tags).toList());
  }

  @Test
  void refusesATagThatIsTooLongOrReserved() {
    for (String tag : List.of("x".repeat(65_536), "$mesh-state:x")) {
      assertThrows(
          IllegalArgumentException.class, () -> batch.add(TWO, List.of(new EventTag(0, tag))));
    }
    assertEquals(List.of(), batch.appends());
  }
}
