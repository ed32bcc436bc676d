package dev.mesh.cli.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FailedInputsTest {
  private final FailedInputs failed = new FailedInputs("run-1");

  private void fail(String id, String group) {
    failed.add(id);
    failed.mayRetry(id, Optional.of(group));
  }

  private Optional<String> hint() {
    return failed.hint("mesh run", Optional.empty());
  }

  @Test
  void offersARetryOnlyForTasksThatHaveRun() {
    failed.add("refused");
    assertEquals(Optional.empty(), hint());
    fail("a", "run-1");
    assertEquals(Optional.of("to run 1 of them again: mesh run --failed run-1"), hint());
  }

  @Test
  void listsTheBeginningOfALongInput() {
    failed.add("a".repeat(500));
    failed.add("b".repeat(200_000));
    assertEquals(
        List.of("  " + "a".repeat(500), "  " + "b".repeat(500) + "... (200000 characters)"),
        failed.listing());
  }

  @Test
  void namesOtherGroupsWhenTheirTasksAreTooMany() {
    fail("own", "run-1");
    for (int i = 0; i < 100; i++) {
      fail("t" + i, "nightly");
    }
    assertEquals(
        Optional.of(
            "to run all failed tasks of their groups again: mesh run --failed run-1 --failed nightly"),
        hint());
    assertEquals("  and 81 more", failed.listing().get(20));
  }
}
