package dev.mesh.task.builtin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.Agreement;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ComparedRunsTest {
  /** Makes completed runs, each from a text {@code PEER=RESULT}. */
  private static ComparedRuns twoOfThree(String... runs) {
    return new ComparedRuns(
        new Agreement(3, 2),
        Stream.of(runs)
            .map(it -> RunCopy.of(1, completed(it.substring(0, 1), it.substring(2))))
            .toList());
  }

  static TaskView completed(String peer, String result) {
    return new TaskView(
        "id",
        "kind",
        TaskStatus.COMPLETED,
        new TaskView.Attempt(Optional.of(new PeerId(peer)), 1, 1, Optional.empty()),
        new TaskView.Output(Optional.of(Bytes.utf8(result)), Optional.empty(), List.of()),
        Optional.empty(),
        List.of(),
        false);
  }

  @Test
  void aPeerWithTwoRunsCountsOnce() {
    assertEquals(Optional.empty(), twoOfThree("a=lie", "a=lie", "b=truth").agreed());
    assertTrue(twoOfThree("a=lie", "a=lie", "b=truth").needsAnother());
    assertEquals(
        RunCopy.of(1, completed("c", "truth")).digest(),
        twoOfThree("a=lie", "a=lie", "b=truth", "c=truth").agreed());
  }

  @Test
  void refusesARuleUnderWhichTwoResultsCouldWin() {
    assertThrows(InvalidTaskException.class, () -> new Agreement(4, 2));
  }
}
