package dev.mesh.task.replay;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/** What a {@link HandlerRun} needs from its worker. */
public interface RunHost {
  /**
   * Returns when the ledger has stored the requests. Calls of this method never overlap.
   *
   * @throws java.util.concurrent.CancellationException if the run is over
   */
  void store(List<StepRequest> requests) throws InterruptedException;

  /**
   * Reads the task's history from a position on.
   *
   * @throws java.util.concurrent.CancellationException if the run is over
   */
  HistoryPage read(int from) throws InterruptedException;

  /** Runs the work of a parallel step on another thread. */
  void execute(Runnable work);

  /** Calls the work of a step, on whichever thread it runs. */
  default byte[] inStep(String name, Callable<byte[]> work) throws Exception {
    return work.call();
  }

  /** Returns why the handler cannot end its run for a wait, if there is a reason. */
  default Optional<String> obstacleToWait() {
    return Optional.empty();
  }

  /** Explains a failure to users. */
  String describe(Throwable failure);

  void progress(String note);

  void print(String text);
}
