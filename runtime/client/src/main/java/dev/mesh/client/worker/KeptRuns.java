package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.task.cache.ParkedRun;
import dev.mesh.task.cache.RunCache;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The regular checks of a worker's kept runs. */
record KeptRuns(MeshClient client, Set<Claims> workers) {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());

  /** Sends no request, so that a slow mesh cannot delay it. */
  void evictAtStandstill() {
    workers.forEach(it -> evictAtStandstill(it.slots, it.cache));
  }

  private static void evictAtStandstill(Slots slots, RunCache cache) {
    List<RemoteRun> seated = slots.seatedIfFull();
    if (!seated.isEmpty()
        && seated.stream().allMatch(it -> it.ageNanos() >= RunCache.STANDSTILL_NANOS)) {
      cache.evictRuns();
    }
    if (!slots.alive().stream().filter(RemoteRun::waitsForLock).toList().isEmpty()) {
      RunCache.evictEverywhere();
    }
  }

  /** Evicts the runs whose tasks have gone on without them. */
  void askMesh() {
    List<ParkedRun> runs =
        workers.stream().flatMap(it -> it.cache.toAsk(System.nanoTime()).stream()).toList();
    try {
      for (int from = 0; from < runs.size(); from += Supervisor.IDS_PER_REQUEST) {
        ask(runs.subList(from, Math.min(from + Supervisor.IDS_PER_REQUEST, runs.size())));
      }
    } catch (ClientException e) {
      LOG.log(Level.DEBUG, "the worker cannot check its kept runs: {0}", e.getMessage());
    }
  }

  private void ask(List<ParkedRun> runs) {
    String ids = runs.stream().map(ParkedRun::task).collect(Collectors.joining(","));
    JsonNode tasks = client.getBriefly("/v1/tasks?ids=" + ids);
    for (int i = 0; i < tasks.size(); i++) {
      JsonNode task = tasks.get(i);
      if (!task.path("stale").asBoolean()) {
        runs.get(i).judge(isOpen(task), task.path("token").asLong());
      }
    }
  }

  private static boolean isOpen(JsonNode task) {
    return List.of("queued", "awarded", "running").contains(task.path("status").asText());
  }
}
