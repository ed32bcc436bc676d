package dev.mesh.task.checks;

import dev.mesh.task.TaskHandler;
import dev.mesh.task.replay.host.RunHost;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Chooses the runs that get a {@link DryReplay}, and takes its results. The defaults are a
 * worker's.
 */
public interface RunChecks {
  RunChecks OF_ENVIRONMENT = chosenBy(System.getenv().getOrDefault("MESH_CHECK", ""));

  private static RunChecks chosenBy(String text) {
    if (!Set.of("", "0", "1").contains(text)) {
      System.getLogger(RunChecks.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "MESH_CHECK is '%s'; choose 1 to check each run, or 0".formatted(text));
    }
    return handler -> text.equals("1");
  }

  boolean covers(TaskHandler handler);

  /** Returns whether each checked run is kept through its waits, and is checked there, too. */
  default boolean keepsRuns() {
    return false;
  }

  default boolean isExempt(String entry, String path) {
    return false;
  }

  /** Moves the clock for the time of a replay. */
  default <T> T later(Supplier<T> replay) {
    return replay.get();
  }

  default void onFinding(RunHost host, String finding) {
    host.warn(finding);
  }

  default void onPass(Recording recording) {}
}
