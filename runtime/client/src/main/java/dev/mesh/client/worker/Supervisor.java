package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The regular checks of a worker's runs. Short runs cause no requests. */
final class Supervisor {
  static final Duration INTERVAL = Duration.ofMillis(500);

  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());
  private static final Set<String> HELD = Set.of("awarded", "running");

  /** So many of the longest ids fit into the URL of a request. */
  static final int IDS_PER_REQUEST = 30;

  /** A handler has this many intervals to follow its interrupt. */
  private static final int PATIENCE = 2;

  private static final int LOGGED_FRAMES = 20;

  private final MeshClient client;
  private final Supplier<List<RemoteRun>> alive;
  private final Sessions sessions;

  /** For each run that is over but has threads, how many checks have seen it so. */
  private Map<RemoteRun, Integer> lingering = Map.of();

  Supervisor(MeshClient client, Supplier<List<RemoteRun>> alive, Sessions sessions) {
    this.client = client;
    this.alive = alive;
    this.sessions = sessions;
  }

  /** Stops the runs that the mesh no longer wants. */
  void askMesh() {
    List<RemoteRun> old = running().filter(it -> it.ageNanos() > INTERVAL.toNanos() / 2).toList();
    try {
      sessions.closeUnused();
      for (int from = 0; from < old.size(); from += IDS_PER_REQUEST) {
        stopUnwanted(old.subList(from, Math.min(from + IDS_PER_REQUEST, old.size())));
      }
    } catch (ClientException e) {
      // If the mesh stays out of reach, the loss of the session stops the runs.
      LOG.log(Level.DEBUG, "the worker cannot check its tasks: {0}", e.getMessage());
    }
  }

  /** Sends the runs' notes. Many notes take long, so this is no part of {@link #askMesh}. */
  void sendProgress() {
    try {
      running().forEach(RemoteRun::sendProgress);
    } catch (ClientException e) {
      LOG.log(Level.DEBUG, "the worker cannot send its progress: {0}", e.getMessage());
    }
  }

  private Stream<RemoteRun> running() {
    return alive.get().stream().filter(it -> !it.isOver());
  }

  private void stopUnwanted(List<RemoteRun> runs) {
    String ids = runs.stream().map(RemoteRun::id).collect(Collectors.joining(","));
    JsonNode tasks = client.getBriefly("/v1/tasks?ids=" + ids);
    for (int i = 0; i < tasks.size(); i++) {
      JsonNode task = tasks.get(i);
      RemoteRun run = runs.get(i);
      boolean isHeld =
          HELD.contains(task.path("status").asText()) && task.path("token").asLong() == run.token();
      if (!isHeld && !task.path("stale").asBoolean()) {
        run.stop();
      } else if (isHeld && task.path("stopping").asBoolean()) {
        run.noticeCancel();
      }
    }
  }

  /** Takes the slots from the handlers that ignore their interrupt. Sends no request itself. */
  void abandonStuck() {
    Map<RemoteRun, Integer> next = new HashMap<>();
    alive.get().stream()
        .filter(RemoteRun::isOver)
        .forEach(run -> next.put(run, Math.min(lingering.getOrDefault(run, 0), PATIENCE + 1) + 1));
    lingering = next;
    next.forEach((run, checks) -> {
      if (checks == PATIENCE + 1) {
        run.threads().forEach(thread -> warn(run, thread));
        run.abandon();
      }
    });
  }

  private void warn(RemoteRun run, Thread thread) {
    String stack =
        Stream.of(thread.getStackTrace())
            .limit(LOGGED_FRAMES)
            .map(it -> "\n\tat " + it)
            .collect(Collectors.joining());
    LOG.log(
        Level.WARNING,
        "the handler of task ''{0}'' ignores its interrupt, and loses its slot; once such handlers"
            + " outnumber the slots, the worker claims fewer tasks{1}",
        run.id(),
        stack);
  }
}
