package dev.mesh.task.calls;

import dev.mesh.protocols.tasks.activity.KindActivity;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** What the tasks of a peer offer to its HTTP server, beyond the public interface. */
public interface ActivityReads {
  /**
   * Returns the last hour and the workers of each kind in the whole mesh, in the given order.
   *
   * @param kinds at most {@link KindActivity#MAX_KINDS} different names
   */
  CompletionStage<List<KindActivity>> activity(List<String> kinds);
}
