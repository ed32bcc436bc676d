package dev.mesh.cli.run;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import java.util.Optional;
import java.util.OptionalInt;

/** Counts the tasks of a run as they end, and decides on its halt and exit code. Thread-safe. */
final class Tally {
  private final Optional<Halt> halt;
  private final OptionalInt total;
  private int done;
  private int failed;
  private OptionalInt haltCode = OptionalInt.empty();

  Tally(Optional<Halt> halt, OptionalInt total) {
    if (halt.filter(Halt::isPercent).isPresent() && total.isEmpty()) {
      throw CliException.wrongUsage(
          "--halt with a percentage needs the number of inputs, which a pipe does not tell; give a number of tasks, or read the inputs from a file");
    }
    this.halt = halt;
    this.total = total;
  }

  /** Counts a task. Returns the rule if the run must halt because of this task. */
  synchronized Optional<Halt> count(int exitCode) {
    done++;
    failed += exitCode == 0 ? 0 : 1;
    if (halt.isEmpty() || haltCode.isPresent()) {
      return Optional.empty();
    }
    haltCode = halt.get().check(done, failed, total.orElse(0), exitCode);
    return halt.filter(any -> haltCode.isPresent());
  }

  OptionalInt total() {
    return total;
  }

  synchronized int done() {
    return done;
  }

  synchronized int failed() {
    return failed;
  }

  /** Counts a completed task as failed after all, because its output is lost. */
  synchronized void addFailure() {
    failed++;
  }

  synchronized int exitCode() {
    if (halt.isPresent()) {
      return haltCode.orElse(halt.get().exitCode(failed, done));
    }
    return failed == 0 ? ExitCode.DONE : ExitCode.SOME_FAILED;
  }
}
