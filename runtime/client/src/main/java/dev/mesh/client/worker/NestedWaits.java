package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Ends the deadlock in which the handlers in all slots wait for tasks that need a slot of the same
 * worker. The worker then runs these tasks beyond its slots. Used by one thread at a time.
 */
final class NestedWaits {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());

  /** The most runs beyond the slots. */
  private static final int MAX_EXCESS = 256;

  /** The most tasks that one check claims. */
  private static final int BATCH = 16;

  /** Other workers have so many checks of time to take the awaited tasks. */
  private static final int PATIENCE = 3;

  /** A handler's wait for a task. */
  private record Wait(RemoteRun run, String id, JsonNode task) {
    boolean isQueued() {
      return task.path("status").asText().equals("queued");
    }
  }

  private final MeshClient client;
  private final Slots slots;
  private final Claims claims;

  /** The number of checks in a row at which all handlers have waited. */
  private int stalls;

  NestedWaits(MeshClient client, Slots slots, Claims claims) {
    this.client = client;
    this.slots = slots;
    this.claims = claims;
  }

  void check() {
    List<RemoteRun> runs = slots.seatedIfFull();
    boolean isStalled =
        !runs.isEmpty() && runs.stream().noneMatch(it -> it.awaitedTasks().isEmpty());
    stalls = isStalled ? Math.min(stalls + 1, PATIENCE + 1) : Math.max(0, stalls - 1);
    try {
      if (isStalled && stalls > PATIENCE) {
        starved(runs).forEach(this::resolve);
      }
    } catch (ClientException e) {
      LOG.log(Level.DEBUG, "the worker cannot check its awaited tasks: {0}", e.getMessage());
    }
  }

  /** Returns the waits for queued tasks, the youngest first; none if any wait may end by itself. */
  private List<Wait> starved(List<RemoteRun> runs) {
    Set<String> seated = runs.stream().map(RemoteRun::id).collect(Collectors.toSet());
    List<Wait> starved = new ArrayList<>();
    for (RemoteRun run :
        runs.stream().sorted(Comparator.comparingLong(RemoteRun::ageNanos)).toList()) {
      for (String id : Set.copyOf(run.awaitedTasks())) {
        if (!seated.contains(id) && starved.size() < BATCH) {
          Wait wait = new Wait(run, id, client.get("/v1/tasks?ids=" + id).path(0));
          if (!wait.isQueued() || !claims.handles(wait.task().path("kind").asText())) {
            return List.of();
          }
          starved.add(wait);
        }
      }
    }
    return starved;
  }

  private void resolve(Wait wait) {
    if (slots.excess() < MAX_EXCESS) {
      claims.claimById(wait.id(), wait.run().session());
    } else {
      wait.run()
          .fail(
              "the handler waits for task '%s', which can get no slot, because the handlers in all slots wait; start that task with steps.run, which frees the slot"
                  .formatted(wait.id()));
    }
  }
}
