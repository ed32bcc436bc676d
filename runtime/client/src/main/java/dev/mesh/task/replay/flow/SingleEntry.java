package dev.mesh.task.replay.flow;

import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunWarnings;

/**
 * The observer of an exact run. Once the handler has made a call, only a new attempt may enter that
 * handler again.
 */
public record SingleEntry(CallNames names, RunEnd end, RunWarnings warnings)
    implements CallObserver {

  @Override
  public void beforeReentry(Throwable failure, boolean hasTakenSignal) {
    if (hasTakenSignal || names.hasNamedCall()) {
      warnings.add(
          "advice has called the handler again, which would repeat its calls, so the attempt has ended instead; remove the retry advice, and give the kind retries");
      throw end.fail(failure);
    }
  }
}
