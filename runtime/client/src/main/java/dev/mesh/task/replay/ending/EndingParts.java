package dev.mesh.task.replay.ending;

import dev.mesh.task.replay.calls.InterceptedRun;
import dev.mesh.task.replay.calls.KeyState;
import dev.mesh.task.replay.flow.Border;
import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.flow.CallNames;
import dev.mesh.task.replay.flow.Cancellation;
import dev.mesh.task.replay.flow.Flow;
import dev.mesh.task.replay.flow.Listeners;
import dev.mesh.task.replay.flow.Outcomes;
import dev.mesh.task.replay.flow.RunThreads;
import dev.mesh.task.replay.flow.Scope;
import dev.mesh.task.replay.flow.Settling;
import dev.mesh.task.replay.flow.StartedCalls;
import dev.mesh.task.replay.flow.StepRunner;
import dev.mesh.task.replay.flow.Undos;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.host.RunHost;

/** The parts of a run that its {@link Endings} work with. */
public record EndingParts(
    RunHistory history,
    RunEnd end,
    CallGate gate,
    Flow flow,
    Border border,
    Outcomes outcomes,
    Cancellation cancels,
    Scope mainFlow,
    CallNames names,
    StepRunner steps,
    StartedCalls started,
    Settling settling,
    Undos undos,
    RunThreads threads,
    InterceptedRun intercepted,
    StoredFailures failures,
    KeyState keyState,
    RunReport report,
    Listeners listeners,
    RunHost host) {
  /**
   * Runs undos after the handler has left. They get the interceptors, and a framework clears what
   * they leave on the thread.
   */
  public void guarded(Runnable runUndos) {
    threads.guarded(
        "an undo",
        () -> {
          if (undos.openCalls().isEmpty()) {
            runUndos.run();
          } else {
            intercepted.callUndos(runUndos);
          }
          return runUndos;
        });
  }
}
