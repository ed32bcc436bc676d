package dev.mesh.cli.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.cli.client.CliException;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TallyTest {
  private static final List<Integer> EXIT_CODES = List.of(0, 3, 0, 4, 5, 0);

  /** Except for {@code never}, these are the figures of GNU parallel 20221122 with {@code -j1}. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          now,fail=1     | 2 | 3
          1              | 2 | 3
          now,fail=2     | 4 | 2
          now,fail=4     | 6 | 3
          soon,fail=30%  | 4 | 34
          50%            | 5 | 50
          now,success=1  | 1 | 0
          soon,success=2 | 3 | 0
          now,done=1     | 1 | 0
          now,done=2     | 2 | 1
          now,done=50%   | 3 | 17
          never          | 6 | 5
          """)
  void haltsWhereGnuParallelDoes(String rule, int tasks, int exitCode) {
    Tally tally = new Tally(Halt.parse(rule), OptionalInt.of(EXIT_CODES.size()));
    for (int code : EXIT_CODES) {
      if (tally.count(code).isPresent()) {
        break;
      }
    }
    assertEquals(List.of(tasks, exitCode), List.of(tally.done(), tally.exitCode()));
  }

  @Test
  void refusesRulesThatItCannotFollow() {
    for (String rule : List.of("now", "now,fail=0", "soon,fail=101%", "later,fail=1", "")) {
      assertThrows(CliException.class, () -> Halt.parse(rule), rule);
    }
    assertThrows(CliException.class, () -> new Tally(Halt.parse("5%"), OptionalInt.empty()));
  }
}
