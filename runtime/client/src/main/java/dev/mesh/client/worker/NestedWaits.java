package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.lock.RemoteSession;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Ends the deadlock in which the handlers in all slots wait for tasks that need a slot of the same
 * worker, also by way of other workers of this JVM. The worker then runs these tasks beyond its
 * slots. One thread at a time makes the checks.
 */
final class NestedWaits {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());

  /** The most runs beyond the slots. */
  private static final int MAX_EXCESS = 256;

  /** The most tasks that one check claims. */
  private static final int BATCH = 16;

  /** Other workers have so many checks of time to take the awaited tasks. */
  private static final int PATIENCE = 3;

  /** The workers of this JVM that are not closed. */
  private static final Set<NestedWaits> OPEN = ConcurrentHashMap.newKeySet();

  /** A handler's wait for a task. */
  private record Wait(RemoteRun run, String id) {}

  private final MeshClient client;
  private final Slots slots;
  private final Claims claims;
  private final StalledSlots stalled;

  /** The number of checks in a row at which all handlers have waited. */
  private int stalls;

  private NestedWaits(MeshClient client, Slots slots, Claims claims) {
    this.client = client;
    this.slots = slots;
    this.claims = claims;
    this.stalled = new StalledSlots(id -> kindIfQueued(id).filter(claims::handles).isPresent());
  }

  static NestedWaits open(MeshClient client, Slots slots, Claims claims) {
    NestedWaits waits = new NestedWaits(client, slots, claims);
    OPEN.add(waits);
    return waits;
  }

  void close() {
    OPEN.remove(this);
  }

  void check() {
    List<RemoteRun> runs = slots.seatedIfFull();
    boolean isStalled =
        !runs.isEmpty() && runs.stream().noneMatch(it -> it.awaitedTasks().isEmpty());
    stalls = isStalled ? Math.min(stalls + 1, PATIENCE + 1) : Math.max(0, stalls - 1);
    try {
      if (isStalled && stalls > PATIENCE) {
        starved(runs)
            .forEach(
                it -> resolve(it, (runs.contains(it.run()) ? it.run() : runs.get(0)).session()));
      }
      stalled.check(runs);
    } catch (ClientException e) {
      LOG.log(Level.DEBUG, "the worker cannot check its awaited tasks: {0}", e.getMessage());
    }
  }

  /** Returns the waits for queued tasks, the youngest first; none if any wait may end by itself. */
  private List<Wait> starved(List<RemoteRun> runs) {
    Map<String, RemoteRun> alive = new HashMap<>();
    OPEN.forEach(worker -> worker.slots.alive().forEach(run -> alive.put(run.id(), run)));
    runs.forEach(run -> alive.put(run.id(), run));
    Deque<RemoteRun> next =
        new ArrayDeque<>(
            runs.stream().sorted(Comparator.comparingLong(RemoteRun::ageNanos)).toList());
    Set<RemoteRun> met = new HashSet<>(runs);
    List<Wait> starved = new ArrayList<>();
    while (!next.isEmpty() && starved.size() < BATCH) {
      RemoteRun run = next.remove();
      Set<String> awaited = Set.copyOf(run.awaitedTasks());
      if (awaited.isEmpty() && !runs.contains(run)) {
        return List.of();
      }
      for (String id : awaited) {
        RemoteRun running = alive.getOrDefault(id, alive.get(client.team().idOfNew(id)));
        if (running != null) {
          Stream.of(running).filter(met::add).forEach(next::add);
        } else if (starved.size() < BATCH) {
          Optional<String> kind = kindIfQueued(id);
          List<RemoteRun> ahead = kind.map(NestedWaits::runsAhead).orElse(List.of());
          if (kind.filter(claims::handles).isPresent()) {
            starved.add(new Wait(run, id));
          } else if (ahead.isEmpty()) {
            return List.of();
          } else {
            ahead.stream().filter(met::add).forEach(next::add);
          }
        }
      }
    }
    return starved;
  }

  private Optional<String> kindIfQueued(String id) {
    JsonNode task = client.get("/v1/tasks?ids=" + id).path(0);
    return Optional.of(task.path("kind").asText())
        .filter(any -> task.path("status").asText().equals("queued"))
        .filter(any -> !task.path("stale").asBoolean());
  }

  /** Returns the runs that fill the workers of a kind in this JVM. */
  private static List<RemoteRun> runsAhead(String kind) {
    return OPEN.stream()
        .filter(it -> it.claims.handles(kind))
        .flatMap(it -> it.slots.seatedIfFull().stream())
        .toList();
  }

  private void resolve(Wait wait, RemoteSession session) {
    if (slots.excess() < MAX_EXCESS) {
      claims.claimById(wait.id(), session);
    } else {
      wait.run()
          .fail(
              "the handler waits for task '%s', which can get no slot, because the handlers in all slots wait; start that task with steps.run, which frees the slot"
                  .formatted(wait.id()));
    }
  }
}
