package dev.mesh.multijvm.judge.oracle;

import dev.mesh.multijvm.judge.programs.Bug;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Policy;
import dev.mesh.multijvm.judge.programs.Trait;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Run;
import dev.mesh.multijvm.judge.world.Stage;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks that only a decision ends a task that waits for fixes, and that no other task waits. */
record Decisions(Log log) {
  /** An exception that nobody has called permanent, and the call that has thrown it. */
  private static final Pattern DEFECT =
      Pattern.compile("drawn (typo|slip|outage|busy) at (n0[\\w/]*)");

  private static final Pattern PERMANENT =
      Pattern.compile("drawn (refused|declined|throw|absence)");

  void check() {
    log.waits.keySet().forEach(task -> lastRunOf(task).ifPresent(it -> checkWait(it, task)));
    log.stuck.forEach(task -> lastRunOf(task).ifPresent(it -> checkFailure(it, task)));
    for (Run run : log.lastRuns()) {
      Stage.View task = log.viewsOf(run.task).get(0);
      if (task.is("failed") && !log.hasContinued(run) && !Excuses.isTerminated(log, run)) {
        checkFailure(run, task);
      }
      if (run.policy.isJob()) {
        checkTries(run, task);
      }
    }
  }

  private Optional<Run> lastRunOf(Stage.View task) {
    return log.lastRuns().stream()
        .filter(it -> it.task.equals(task.id()) && !it.frame.startsWith("n0i"))
        .reduce((earlier, later) -> later);
  }

  private void checkWait(Run run, Stage.View task) {
    log.require(waitsForFixes(run.frame, false), "a task waits for a fix unasked", task);
    Optional<MatchResult> defect = DEFECT.matcher(task.fix()).results().findFirst();
    boolean isDecided =
        PERMANENT.matcher(task.fix()).find()
            || defect.filter(it -> isCounted(run) || isDecided(run, it)).isPresent();
    boolean mayBeOfAnother = !run.entriesOf(Call.CHILD).isEmpty();
    log.require(!isDecided || mayBeOfAnother, "a task waits despite a decision", task);
  }

  private void checkFailure(Run run, Stage.View task) {
    if (waitsForFixes(run.frame, true)) {
      // A stored failure ends a task after an unwind or a cancel, and in an undo.
      boolean mayHaveGoneOn =
          !run.entriesOf(Call.TRY).isEmpty() || log.words().contains(Option.SETTLED.word());
      boolean mayBeGivenUp =
          mayHaveGoneOn
              && (!run.entriesOf(Call.UNWIND).isEmpty()
                  || task.stuck()
                  || Causes.mayBeCancelled(log, run));
      boolean isDefect =
          DEFECT
              .matcher(task.error())
              .results()
              .limit(1)
              .anyMatch(
                  it -> !isCounted(run) && !isDecided(run, it) && !(mayBeGivenUp && isOfWork(it)));
      boolean isRefusal =
          Causes.BAD_CODE.matcher(task.error()).find() && run.entriesOf(Call.CHILD).isEmpty();
      log.require(
          !isDefect && !isRefusal && !hasFailedByRefusedChild(run, task),
          "a task fails without a decision",
          task);
    }
  }

  /** A task gives such a child up after a cancel or an unwind, and in an undo. */
  private boolean hasFailedByRefusedChild(Run run, Stage.View task) {
    return task.error().contains(Causes.TAKEN_ID)
        && run.entriesOf(Call.CHILD).stream().allMatch(it -> it.node().hasBug(Bug.TAKEN_ID))
        && run.entriesOf(Call.UNWIND).isEmpty()
        && !(task.stuck() || Causes.mayBeCancelled(log, run));
  }

  /** The failure of a child decides, and so does that of a step with named retries or none. */
  private boolean isDecided(Run run, MatchResult defect) {
    String address = defect.group(2);
    Node node = log.node(address);
    if (node.isJob() && isOfWork(defect)) {
      return !address.equals(run.frame);
    }
    return runsOf(parentOf(address)).noneMatch(it -> it.task.equals(run.task))
        || (isOfWork(defect)
            && (node.has(Option.RETRIES)
                || node.text(Option.GUARD).matches("at_most_once|final_failure")
                || node.text(Option.THEN).startsWith("cancel")));
  }

  private boolean isOfWork(MatchResult defect) {
    Node node = log.node(defect.group(2));
    return defect.group(1).equals("typo") ? node.hasBug(Bug.TYPO_IN_WORK) : node.isWork();
  }

  /** A job runs once, and once more for each retry. */
  private void checkTries(Run job, Stage.View task) {
    if (!log.isRough()
        && !log.words().contains(Event.STOP.word())
        && log.stuck.isEmpty()
        && !log.program.has(Option.RETRIED)
        && task.is("failed")
        && DEFECT.matcher(task.error()).find()
        && !log.node(job.frame).hasBug(Bug.UNFIT_RESULT)) {
      int retries = log.node(job.frame).number(Option.RETRIES, job.policy.namesRetries() ? 1 : 10);
      log.require(runsOf(job.frame).count() == 1 + retries, "a job miscounts its tries", task);
    }
  }

  /** Tells whether a frame waits for fixes. The answer is unsure if a promotion has raced it. */
  private boolean waitsForFixes(String frame, boolean surely) {
    Policy policy = log.lastRun(frame).orElseThrow().policy;
    Node node = log.node(frame);
    boolean isPromoted =
        surely
            ? runsOf(frame)
                .allMatch(it ->
                    it.has(Trait.PROMOTED)
                        || !(it.isEnding()
                            || it.entries.values().stream()
                                .anyMatch(call ->
                                    !call.node().is(Call.SIGNAL, Call.SLEEP)
                                        && !it.hasResult(call.address()))))
            : runsOf(frame).anyMatch(it -> it.has(Trait.PROMOTED));
    boolean inherits =
        node.is(Call.CONTINUE_AS_NEW)
            || (node.is(Call.CHILD, Call.WINNER) && !node.has(Option.DETACHED));
    return policy.waitsForFix()
        || (policy == Policy.PLAIN && isPromoted)
        || (inherits && waitsForFixes(parentOf(frame), surely));
  }

  private boolean isCounted(Run run) {
    String frame = run.frame;
    while (log.node(frame).is(Call.CONTINUE_AS_NEW)) {
      frame = parentOf(frame);
    }
    return run.policy.namesRetries() || log.node(frame).has(Option.RETRIES);
  }

  private Stream<Run> runsOf(String frame) {
    return log.runs.values().stream().filter(it -> it.frame.equals(frame));
  }

  private static String parentOf(String address) {
    return address.substring(0, address.lastIndexOf('/'));
  }
}
