package dev.mesh.task.builtin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Reads the failures that peers of 0.2 and 0.3 write, and have stored. */
class CommandFailureTest {
  private static final CommandFailure TIMED_OUT =
      new CommandFailure(OptionalInt.empty(), true, Optional.empty());

  @Test
  void readsTheExitCode() {
    for (String error :
        List.of(
            "'false' ended with exit code 3",
            "'sh -c echo 'a'\nb' ended with exit code 3: 'x' was killed after PT1S",
            "'cp a' ended with exit code 3: full\nstandard output: 'x' ended with exit code 7")) {
      assertEquals(
          new CommandFailure(OptionalInt.of(3), false, Optional.empty()),
          CommandFailure.parse(error));
    }
  }

  @Test
  void readsBothTimeOuts() {
    for (String error :
        List.of(
            "'sleep' was killed after PT1H; divide the work, or raise mesh.tasks.exec.timeout",
            "'sh a' was killed after PT3S, the time-out of its task: 'x' ended with exit code 7")) {
      assertEquals(TIMED_OUT, CommandFailure.parse(error));
    }
  }

  @Test
  void readsTheOutputFromTheSecondLine() {
    String json = "{\"exitCode\":2,\"stdout\":\"a\",\"stderr\":\"no\",\"truncated\":false}";
    CommandFailure failure = CommandFailure.parse("'ls' ended with exit code 2: no\n" + json);
    assertEquals(json, failure.output().orElseThrow().toString());
  }

  @Test
  void findsNothingInAFailureThatOnlyQuotesACommand() {
    assertEquals(
        new CommandFailure(OptionalInt.empty(), false, Optional.empty()),
        CommandFailure.parse("task a has failed: 'false' ended with exit code 1"));
  }
}
