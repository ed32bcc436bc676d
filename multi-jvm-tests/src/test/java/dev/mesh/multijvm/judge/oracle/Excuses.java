package dev.mesh.multijvm.judge.oracle;

import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Run;
import dev.mesh.multijvm.judge.world.Stage;

/** The caveats that no design can remove. */
final class Excuses {
  private Excuses() {}

  /** Nobody can call back the request of a lost or interrupted try, so a warning must do. */
  static boolean isWarnedOf(Stage.View task, Node call) {
    return task.warnings().stream().anyMatch(it -> it.matches(".*\\b" + call.name() + "\\b.*"));
  }

  /** A worker that is lost takes along what it has not stored. */
  static boolean mayHaveLostRun(Log log) {
    return log.isRough();
  }

  /** An operator who terminates a task has asked for an end without undos. */
  static boolean isTerminated(Log log, Run run) {
    return log.isWrittenOff(run.frame);
  }

  /** A task cannot know of work that began before its first commit, or it would wait for that. */
  static boolean mayHaveStoredNothing(Log log, Run run) {
    return log.viewsOf(run.task).get(0).is("cancelled", "expired")
        && run.told.values().stream().noneMatch(it -> it.outcome().equals("!cancelled"));
  }
}
