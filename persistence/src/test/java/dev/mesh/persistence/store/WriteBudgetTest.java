package dev.mesh.persistence.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteBudgetTest {
  private static final Batch BATCH = new Batch().put(Keyspace.EVENTS, new byte[0], new byte[1000]);

  private final WriteBudget budget = new WriteBudget(2000);
  private final List<Integer> wrote = new ArrayList<>();

  private void writeOnceThereIsRoom(int writer) {
    budget
        .whenRoom()
        .thenRun(() -> {
          wrote.add(writer);
          budget.add(BATCH);
        });
  }

  @Test
  void admitsWritersInOrderAndOnlyWhileBudgetIsLeft() {
    for (int writer = 1; writer <= 5; writer++) {
      writeOnceThereIsRoom(writer);
    }
    assertEquals(List.of(1, 2), wrote);
    budget.remove(List.of(BATCH));
    assertEquals(List.of(1, 2, 3), wrote);
    budget.remove(List.of(BATCH, BATCH));
    assertEquals(List.of(1, 2, 3, 4, 5), wrote);
  }
}
