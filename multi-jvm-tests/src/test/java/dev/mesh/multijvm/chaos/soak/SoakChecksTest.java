package dev.mesh.multijvm.chaos.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.multijvm.chaos.soak.LockLoad.Hold;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the checks of the long run notice what they are there for. */
class SoakChecksTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1,3 | 1 1,3         |
          2,4 | 2 2,3 2,4 1   |
          1,3 | 1 2 1,3       | a finished step ran again
          1,3 | 1 1,3 1,3     | a step ran twice with one token
          2,3 | 1 1,1 2 2,3   | a handler has acted on a result that was lost
          1,3 | 1 1,2         | no run has made the result
          """)
  void judgesTheRunsOfSteps(String result, String runs, String broken) {
    assertEquals(
        Optional.ofNullable(broken), Effects.brokenPromise(result, List.of(runs.split(" ", -1))));
  }

  @Test
  void acceptsHoldsInTurnAndAGrantThatArrivesTooLate() {
    List<Hold> holds =
        List.of(new Hold(1, 0, 10, 20), new Hold(2, 5, 90, 50), new Hold(3, 6, 60, 70));
    assertEquals(List.of(), LockLoad.violations(holds));
  }

  @Test
  void findsTwoHoldersAndTokensThatDoNotGrow() {
    Hold first = new Hold(5, 0, 10, 20);
    assertViolation("two holders", first, new Hold(6, 0, 15, 30));
    assertViolation("the token has not grown", first, new Hold(5, 30, 40, 50));
    assertViolation("the token has not grown", first, new Hold(4, 30, 40, 50));
  }

  private static void assertViolation(String expected, Hold... holds) {
    List<String> found = LockLoad.violations(List.of(holds));
    assertEquals(List.of(expected), found.stream().map(it -> it.split(":", -1)[0]).toList());
  }
}
