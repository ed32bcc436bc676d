package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.Map;

/**
 * The live, the failed and the stopped workers, as one peer knows them.
 *
 * @param live the live peers, with the incarnation of each
 * @param failed the peers that are confirmed failed, with the latest failed incarnation
 * @param stopped the peers that have announced their shutdown, with the latest stopped incarnation
 */
public record WorkerLiveness(
    Map<PeerId, Long> live, Map<PeerId, Long> failed, Map<PeerId, Long> stopped) {
  public static final WorkerLiveness NONE = new WorkerLiveness(Map.of(), Map.of(), Map.of());

  public WorkerLiveness {
    live = Map.copyOf(live);
    failed = Map.copyOf(failed);
    stopped = Map.copyOf(stopped);
  }

  boolean isLive(WorkerId worker) {
    return worker.incarnation() >= live.getOrDefault(worker.peer(), Long.MAX_VALUE);
  }

  public boolean hasFailed(WorkerId worker) {
    return isIn(failed, worker);
  }

  public boolean hasStopped(WorkerId worker) {
    return isIn(stopped, worker);
  }

  private static boolean isIn(Map<PeerId, Long> ended, WorkerId worker) {
    return worker.incarnation() <= ended.getOrDefault(worker.peer(), Long.MIN_VALUE);
  }
}
