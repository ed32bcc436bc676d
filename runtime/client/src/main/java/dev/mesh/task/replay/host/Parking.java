package dev.mesh.task.replay.host;

import java.util.Optional;

/** Where a run can stay alive through a wait. Only the handler's own thread calls these methods. */
public interface Parking {
  Parking NONE =
      new Parking() {
        @Override
        public boolean isOffered(boolean isInManyUndos) {
          return false;
        }

        @Override
        public Optional<RunInput> park(RunOutput wait, long heapBytes) {
          throw new IllegalStateException("this worker keeps no run alive");
        }
      };

  /**
   * Returns whether the run can be kept. One with many undos may be, even if its kind keeps none.
   */
  boolean isOffered(boolean isInManyUndos);

  /**
   * Reports a wait, and returns when the task is awarded again. The history of that award has only
   * the entries that the run has not read.
   *
   * @param heapBytes about what the run takes, without the objects of its handler
   * @return empty if the run must end, and report nothing more
   * @throws java.util.concurrent.CancellationException if the run was stopped before
   */
  Optional<RunInput> park(RunOutput wait, long heapBytes);
}
