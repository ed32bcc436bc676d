package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.tasks.heads.LineHeads;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Lets a task that is due wait for the worker that has cached its history, while other workers pass
 * it over. It waits about as long as a few replays would take, and only for a worker that lives.
 */
final class Reservations {
  private static final long SHORTEST_MILLIS = 100;
  private static final long LONGEST_MILLIS = 5_000;
  private static final int BYTES_PER_MILLI = 1_000;

  /** A program that has not asked for tasks for so long is gone, or busy with long tasks. */
  private static final long SILENCE_MILLIS = 1_000;

  /** A worker, and until when each of its tasks waits. The oldest task is first. */
  private record Queue(WorkerId worker, Map<String, Long> tasks) {}

  private final WorkerCaches caches;
  private final LineHeads lines;
  private final Predicate<WorkerId> isPresentPeer;

  // By the names of the workers.
  private final Map<String, Queue> queues = new LinkedHashMap<>();
  private final Map<String, Long> askedAt = new HashMap<>();

  Reservations(WorkerCaches caches, LineHeads lines, Predicate<WorkerId> isPresentPeer) {
    this.caches = caches;
    this.lines = lines;
    this.isPresentPeer = isPresentPeer;
  }

  /** Notes that a program asks for tasks. */
  void asks(WorkerId program, long now) {
    askedAt.put(WorkerCaches.nameOf(program), now);
  }

  /** Takes a task out of its line if it should wait for another worker, and returns whether so. */
  boolean keepFrom(WorkerId worker, String id, long now) {
    Optional<WorkerCaches.Holder> holder =
        caches
            .holderOf(id)
            .filter(it -> !WorkerCaches.nameOf(it.worker()).equals(WorkerCaches.nameOf(worker)))
            .filter(it -> lives(it.worker(), now));
    holder.ifPresent(
        it -> {
          long millis =
              Math.min(LONGEST_MILLIS, SHORTEST_MILLIS + it.savedBytes() / BYTES_PER_MILLI);
          lines.withhold(id);
          queues
              .computeIfAbsent(
                  WorkerCaches.nameOf(it.worker()),
                  any -> new Queue(it.worker(), new LinkedHashMap<>()))
              .tasks()
              .put(id, now + millis);
        });
    return holder.isPresent();
  }

  private boolean lives(WorkerId worker, long now) {
    Long asked = askedAt.get(WorkerCaches.nameOf(worker));
    return worker.isOutside()
        ? asked != null && now - asked < SILENCE_MILLIS
        : isPresentPeer.test(worker);
  }

  /** Returns the peers for which tasks wait. */
  List<WorkerId> peers() {
    return queues.values().stream().map(Queue::worker).filter(it -> !it.isOutside()).toList();
  }

  /** Returns the tasks that wait for a worker, oldest first. */
  List<String> of(WorkerId worker, int max) {
    Queue queue = queues.isEmpty() ? null : queues.get(WorkerCaches.nameOf(worker));
    return queue == null ? List.of() : queue.tasks().keySet().stream().limit(max).toList();
  }

  boolean has(String id) {
    return queues.values().stream().anyMatch(it -> it.tasks().containsKey(id));
  }

  /** Ends the wait of a task, and leaves it out of its line. */
  void take(String id) {
    if (!queues.isEmpty()) {
      queues.values().removeIf(it -> it.tasks().remove(id) != null && it.tasks().isEmpty());
    }
  }

  /** Puts a task back into its line, for any worker. */
  void giveUp(String id) {
    take(id);
    caches.stopPreferring(id);
    lines.release(id);
  }

  void tick(long now) {
    askedAt.values().removeIf(at -> now - at >= SILENCE_MILLIS);
    for (Queue queue : List.copyOf(queues.values())) {
      boolean lives = lives(queue.worker(), now);
      queue.tasks().entrySet().stream()
          .filter(it -> !lives || it.getValue() <= now)
          .map(Map.Entry::getKey)
          .toList()
          .forEach(this::giveUp);
    }
  }
}
