package dev.mesh.multijvm.judge.oracle;

import dev.mesh.multijvm.judge.programs.Block;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Run;
import dev.mesh.multijvm.judge.world.Stage;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Looks for the drawn cause of each failure, cancel and warning. */
record Causes(Log log) {
  static final String NEW_CHILD = "starts a new child in place of task";
  static final String TAKEN_ID = "already has the id";
  static final String RUNS_AGAIN = "runs again, and may have its effect twice";
  static final String SKIPPED_CLEAN_UP = "clean-up has not run";

  /** The errors of refused values and wrong versions. */
  static final Pattern BAD_CODE =
      Pattern.compile("Unfit|cannot keep the result|stray|their old way");

  private static final Pattern PAST_GRACE =
      Pattern.compile("step '(n\\d+)[^']*' was interrupted after its grace");

  /** A pattern of errors or warnings, and the words of which one must be in the program. */
  private static final Map<String, String> CAUSES =
      Map.ofEntries(
          Map.entry("drawn", "step child throw show bug fails"),
          Map.entry(BAD_CODE.pattern(), "bug"),
          Map.entry("StepStopped|cancelled by its handler", "cancel cancel_and_get"),
          Map.entry(
              "[Cc]ancelled|expired|deadline|unwind",
              "cancel cancel_root at_root cancel_and_get expires unwind"),
          Map.entry("Time(d?Out|out)|timed out|time-out|no heartbeat", "timeout freeze"),
          Map.entry(
              "OutcomeUnknown|is unknown|terminated|suppl(y|ied)",
              "at_most_once undo terminate_root terminated"),
          Map.entry("repeats all steps", "retried undo"),
          Map.entry(SKIPPED_CLEAN_UP, "finally uncancellable"),
          Map.entry(SKIPPED_CLEAN_UP + ", if it has one", "with"), // TypeScript cannot tell
          Map.entry(NEW_CHILD, "keyed own_id"),
          Map.entry("termination does not stop", "undo"),
          Map.entry("more warnings did not fit", "times"),
          Map.entry("RetryAfter", "later"),
          Map.entry("has gone on without", "child"),
          Map.entry("has not reached", "tells"),
          Map.entry(
              RUNS_AGAIN + "|without its checkpoint|cannot get the id|blocks its key", "rerun"),
          Map.entry(TAKEN_ID, "rerun retried bug"),
          Map.entry("by its own id|so no retry runs it", "keyed own_id"),
          Map.entry("may still|lost", "timeout kill freeze bug"));

  void check() {
    Set<String> words = log.words();
    Predicate<String> isDrawn =
        text ->
            CAUSES.entrySet().stream()
                .filter(it -> Stream.of(it.getValue().split(" ", -1)).anyMatch(words::contains))
                .anyMatch(it -> Pattern.compile(it.getKey()).matcher(text).find());
    log.stuck.forEach(
        it -> log.require(isDrawn.test(it.error()), "a task is stuck without a cause", it));
    log.waits
        .keySet()
        .forEach(it -> log.require(isDrawn.test(it.fix()), "a task waits without a cause", it));
    for (Stage.View task : log.views.values()) {
      log.require(
          !task.is("failed") || isDrawn.test(task.error()), "a task fails without a cause", task);
      for (String warning : task.warnings()) {
        boolean isOfUnread = task.unread() > 0 && warning.contains("signal");
        boolean hasCause =
            stepPastGrace(warning)
                .map(this::canOutlastGrace)
                .orElse(isOfUnread || isDrawn.test(warning));
        log.require(hasCause, "a warning has no cause", warning);
      }
    }
    log.lastRuns().stream().filter(it -> !Excuses.isTerminated(log, it)).forEach(this::checkEnd);
  }

  /** Returns the node's name if a warning is that of a grace which has run out. */
  static Optional<String> stepPastGrace(String warning) {
    return PAST_GRACE.matcher(warning).results().map(it -> it.group(1)).findFirst();
  }

  /** In a kit, a step takes only the time that the program lets pass. */
  private boolean canOutlastGrace(String step) {
    return log.program.has(Option.GRACE)
        && log.node(step).has(Block.UNDO)
        && !(log.isInKit
            && Collections.disjoint(log.words(), List.of("holds", "deadline", "freeze")));
  }

  private void checkEnd(Run run) {
    Stage.View task = log.viewsOf(run.task).get(0);
    for (Run.Told call : run.told.values()) {
      boolean isOdd =
          call.outcome().startsWith("!?")
              && !BAD_CODE.matcher(call.outcome()).find()
              && !Excuses.mayHaveLostRun(log);
      log.require(!isOdd, "a call throws without a cause", call.outcome());
      boolean hasResult = call.node().is(Call.STEP, Call.CHILD) && call.outcome().startsWith("n0");
      log.require(!hasResult || run.hasResult(call.address()), "a result is wrong", call.address());
    }
    if (run.frame.equals("n0")) {
      log.require(
          !task.is("cancelled", "expired") || mayBeCancelled(log, run),
          "a task is cancelled without a cause",
          task);
    }
    log.require(
        !task.is("completed") || log.hasContinued(run) || !run.outcome(run.frame).startsWith("!"),
        "a task completes although its handler throws",
        task);
  }

  static boolean mayBeCancelled(Log log, Run run) {
    List<String> causes = List.of("cancel", "cancel_root", "at_root", "expires", "start_again");
    return !run.frame.equals("n0") || !Collections.disjoint(log.words(), causes);
  }
}
