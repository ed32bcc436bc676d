package dev.mesh.multijvm.judge.oracle;

import dev.mesh.multijvm.judge.programs.Bug;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Run;
import dev.mesh.multijvm.judge.world.Stage;
import java.util.List;
import java.util.stream.Stream;

/** The caveats that no design can remove. */
final class Excuses {
  private Excuses() {}

  /** Nobody can call back the request of a lost try, so a warning must do. */
  static boolean isWarnedOf(Stage.View task, Node call) {
    return task.warnings().stream()
        .filter(it -> Causes.stepPastGrace(it).isEmpty())
        .anyMatch(it -> it.matches(".*\\b" + call.name() + "\\b.*"));
  }

  /**
   * An interrupt calls back no request. A kind without a grace and the handler's own cancel have
   * asked for the interrupt at once. At the end of a grace, a warning must do.
   */
  static boolean hasNoGraceLeft(Log log, Stage.View task, Run.Entry step) {
    return !log.program.has(Option.GRACE)
        || step.node().text(Option.THEN).startsWith("cancel")
        || task.warnings().stream()
            .flatMap(it -> Causes.stepPastGrace(it).stream())
            .anyMatch(step.node().name()::equals);
  }

  /** A worker that is lost takes along what it has not stored. */
  static boolean mayHaveLostRun(Log log) {
    return log.isRough();
  }

  /** Older code cannot go on from a step of bad code, unless the task waits for fixes. */
  static boolean isWrongVersionAfterRollback(Log log, Stage.View task) {
    return task.error().contains("their old way")
        && log.program.tree().stream()
            .anyMatch(it -> it.hasBug(Bug.STRAY_STEP) || it.hasBug(Bug.STRAY_VERSION));
  }

  /** An operator who terminates a task has asked for an end without undos. */
  static boolean isTerminated(Log log, Run run) {
    return log.isWrittenOff(run.frame);
  }

  /** The plan of a rerun has warned that it repeats this call, or a child around it. */
  static boolean isRunAgain(Log log, String address) {
    return log.reruns.stream()
        .flatMap(it -> it.warnings().stream())
        .filter(it -> it.contains(Causes.RUNS_AGAIN))
        .map(it -> it.split("'", 3)[1])
        .anyMatch(
            call -> Stream.of(address.split("(?=/)", -1)).anyMatch(it -> Log.isNamed(it, call)));
  }

  /** A child without steps that times out has no result for an undo, and its error says so. */
  static boolean hasTimedOut(Log log, Run.Entry child) {
    return child.node().has(Option.BARE)
        && log.lastRun(child.address())
            .map(it -> log.viewsOf(it.task).get(0))
            .filter(it -> !it.is("completed") && it.error().contains("time-out"))
            .isPresent();
  }

  /** A job that has failed or expired has no result for an undo. Its parent's cancel spares it. */
  static boolean isUnfinishedJob(Log log, Run.Entry child) {
    return child.node().isJob()
        && (log.isRough()
            || child.node().has(Option.BUG)
            || log.lastRun(child.address())
                .filter(it -> log.viewsOf(it.task).get(0).is("cancelled"))
                .isEmpty());
  }

  /** The retry of a child with a key starts a new child, as released, so a warning must do. */
  static boolean isRepeatedKnowingly(Log log, String address) {
    List<String> warnings =
        log.views.values().stream().flatMap(it -> it.warnings().stream()).toList();
    return isRunAgain(log, address)
        || log.runs.values().stream()
            .filter(it -> (address + "/").startsWith(it.frame + "/"))
            .map(it -> "%s '%s'".formatted(Causes.NEW_CHILD, it.task))
            .anyMatch(words -> warnings.stream().anyMatch(it -> it.contains(words)));
  }

  /** A task cannot know of work that began before its first commit, or it would wait for that. */
  static boolean mayHaveStoredNothing(Log log, Run run) {
    return log.viewsOf(run.task).get(0).is("cancelled", "expired")
        && run.told.values().stream().noneMatch(it -> it.outcome().equals("!cancelled"));
  }
}
