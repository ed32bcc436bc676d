package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.tasks.bids.Contender;
import dev.mesh.protocols.tasks.bids.Market;
import dev.mesh.protocols.tasks.bids.Markets;
import dev.mesh.protocols.tasks.heads.LineHeads;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lets a task that is due wait for the worker that has cached its history, while other workers pass
 * it over. It waits about as long as a few replays would take, and only for a worker that lives.
 *
 * <p>A task whose run is kept alive waits for as long as that worker gets on with such tasks, since
 * the run may hold a lock or a file. A worker that stands still drops its kept runs before {@link
 * #KEPT_MILLIS} are over.
 */
final class Reservations {
  private static final long SHORTEST_MILLIS = 100;
  private static final long LONGEST_MILLIS = 5_000;
  private static final int BYTES_PER_MILLI = 1_000;

  /** A program that has not asked for tasks for so long is gone, or busy with long tasks. */
  private static final long SILENCE_MILLIS = 1_000;

  private static final long KEPT_MILLIS = 3_000;

  private record Reservation(long until, boolean isKept) {}

  /**
   * The slots for which tasks wait in turn.
   *
   * @param kind present if a program has slots for this kind alone
   */
  record Pool(WorkerId worker, Optional<String> kind) {
    private String name() {
      return WorkerCaches.nameOf(worker) + " " + kind.orElse("");
    }
  }

  /** A pool with its tasks, oldest first. */
  private static final class Queue {
    final Pool pool;
    final Map<String, Reservation> tasks = new LinkedHashMap<>();

    /** When the worker has last got one of these tasks, or the first one has come. */
    long movedAt;

    Queue(Pool pool, long now) {
      this.pool = pool;
      this.movedAt = now;
    }
  }

  private final WorkerCaches caches;
  private final LineHeads lines;
  private final Markets markets;

  // By the names of the pools.
  private final Map<String, Queue> queues = new LinkedHashMap<>();

  Reservations(WorkerCaches caches, LineHeads lines, Markets markets) {
    this.caches = caches;
    this.lines = lines;
    this.markets = markets;
  }

  /** Takes a task out of its line if it should wait for another worker, and returns whether so. */
  boolean keepFrom(Contender winner, Market market, String id, long now) {
    Optional<WorkerCaches.Holder> holder =
        caches
            .holderOf(id)
            .filter(it -> !winner.is(it.worker()) && !market.bidsOf(it.worker(), id).isEmpty())
            .filter(it -> lives(poolOf(it.worker(), market), it.isKept()));
    holder.ifPresent(it -> {
      long millis = Math.min(LONGEST_MILLIS, SHORTEST_MILLIS + it.savedBytes() / BYTES_PER_MILLI);
      lines.withhold(id);
      Pool pool = poolOf(it.worker(), market);
      queues
          .computeIfAbsent(pool.name(), any -> new Queue(pool, now))
          .tasks
          .put(id, new Reservation(now + millis, it.isKept()));
    });
    return holder.isPresent();
  }

  private Pool poolOf(WorkerId worker, Market market) {
    return new Pool(
        worker,
        Optional.of(market.requirement().kind())
            .filter(it -> markets.programs().hasOwnSlots(worker, it)));
  }

  private boolean lives(Pool pool, boolean isKept) {
    WorkerId worker = pool.worker();
    long silence = isKept ? KEPT_MILLIS : SILENCE_MILLIS;
    return worker.isOutside()
        ? markets.programs().of(worker).stream()
            .filter(it -> pool.kind().map(it.kinds()::contains).orElse(true))
            .anyMatch(it -> it.silentMillis() < silence)
        : markets.peers().present().stream().anyMatch(it -> it.is(worker));
  }

  /** Returns the pools for which tasks wait. */
  List<Pool> pools() {
    return queues.isEmpty() ? List.of() : queues.values().stream().map(it -> it.pool).toList();
  }

  /** Returns the tasks that wait for a pool, oldest first. */
  List<String> of(Pool pool, int max) {
    Queue queue = queues.isEmpty() ? null : queues.get(pool.name());
    return queue == null ? List.of() : queue.tasks.keySet().stream().limit(max).toList();
  }

  boolean has(String id) {
    return queues.values().stream().anyMatch(it -> it.tasks.containsKey(id));
  }

  /** Ends the wait of a task that gets a worker now, and leaves it out of its line. */
  void take(String id, long now) {
    if (!queues.isEmpty()) {
      queues.values().stream()
          .filter(it -> it.tasks.containsKey(id))
          .forEach(it -> it.movedAt = now);
      remove(id);
    }
  }

  private void remove(String id) {
    queues.values().removeIf(it -> it.tasks.remove(id) != null && it.tasks.isEmpty());
  }

  /** Puts a task back into its line, for any worker. */
  void giveUp(String id) {
    remove(id);
    caches.stopPreferring(id);
    lines.release(id);
  }

  void tick(long now) {

    for (Queue queue : List.copyOf(queues.values())) {
      queue.tasks.entrySet().stream()
          .filter(it -> isOver(queue, it.getValue(), now))
          .map(Map.Entry::getKey)
          .toList()
          .forEach(this::giveUp);
    }
  }

  private boolean isOver(Queue queue, Reservation task, long now) {
    long until = task.isKept() ? queue.movedAt + KEPT_MILLIS : task.until();
    return until <= now || !lives(queue.pool, task.isKept());
  }
}
