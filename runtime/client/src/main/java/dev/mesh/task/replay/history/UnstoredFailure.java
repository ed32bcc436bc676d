package dev.mesh.task.replay.history;

import dev.mesh.task.replay.host.RunTexts;

/**
 * Stands for the failure of a step or a child that a history of data format 4 does not have,
 * although it has later steps. The release that wrote such histories threw an {@code
 * IllegalStateException} there and did not run the step, so a handler that caught it went on.
 *
 * <p>The handler's code may have changed instead. Then this exception ends the handler, or the
 * handler leaves out a later step; in both cases, {@code HandlerRun} reports the wrong version.
 */
public final class UnstoredFailure extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public UnstoredFailure(String missing, RunHistory history) {
    super(
        "the handler asks for '%s', but has left out '%s' of a run before the upgrade; catch this exception if that run has caught a failure there, or else let older tasks take their old way (steps.version tells them apart), and retry this task"
            .formatted(
                RunTexts.plain(missing), RunTexts.plain(history.firstUnreplayed().orElseThrow())));
  }
}
