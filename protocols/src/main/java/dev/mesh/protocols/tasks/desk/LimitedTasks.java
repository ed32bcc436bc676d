package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.tasks.ledger.Limit;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The tasks that share a {@link Limit}. Such a task needs a permit for the limit's key when it goes
 * to a worker. It returns the permit when it has ended, when its handler waits, or when a retry is
 * delayed. For a rate limit, a permit becomes free {@link Limit#perMillis} after it was taken.
 *
 * <p>Permits are not in the log. A new leader counts the tasks that workers hold. It does not know
 * which ended tasks started recently, so a rate limit can be exceeded once after a change of
 * leader.
 */
final class LimitedTasks {
  private record Member(String id, Limit limit, long place, long order) {}

  private static final class Key {
    int permits;
    final PriorityQueue<Member> waiting =
        new PriorityQueue<>(
            Comparator.comparingLong(Member::place).thenComparingLong(Member::order));

    boolean isFull(Limit limit) {
      return permits >= limit.max();
    }
  }

  private final Predicate<String> queueAgain;
  private final Map<String, Key> keys = new HashMap<>();

  /** The open tasks with a limit. */
  private final Map<String, Member> members = new HashMap<>();

  /** The ids of the tasks that have a permit. */
  private final Set<String> holders = new HashSet<>();

  /** When the permits of rate limits become free, by key. */
  private final Timers returns = new Timers();

  /**
   * @param queueAgain a function that queues a task for a worker, or returns false if the task no
   *     longer waits
   */
  LimitedTasks(Predicate<String> queueAgain) {
    this.queueAgain = queueAgain;
  }

  /** Adds a task that waits for a worker, if it has a limit. */
  void add(TaskRecord task, TaskSpec spec) {
    spec.limit()
        .ifPresent(
            limit -> {
              long place = WaitingTasks.place(task, spec);
              members.put(task.id(), new Member(task.id(), limit, place, task.order()));
            });
  }

  /** Adds a task that went to a worker under an earlier leader. */
  void restore(TaskRecord held, TaskSpec spec) {
    add(held, spec);
    if (spec.limit().isPresent()) {
      take(members.get(held.id()), held.award().orElseThrow().at());
    }
  }

  /**
   * Takes a permit for a task, if it needs one. Returns false if none is free; the task is then
   * kept here, and queued again later.
   */
  boolean acquire(String id, long now) {
    Member task = members.get(id);
    if (task == null || holders.contains(id)) {
      return true;
    }
    Key key = keys.computeIfAbsent(task.limit().key(), any -> new Key());
    if (key.isFull(task.limit())) {
      key.waiting.add(task);
      return false;
    }
    take(task, now);
    return true;
  }

  private void take(Member task, long now) {
    Limit limit = task.limit();
    keys.computeIfAbsent(limit.key(), any -> new Key()).permits++;
    holders.add(task.id());
    if (limit.isRate()) {
      returns.add(now + limit.perMillis(), limit.key());
    }
  }

  /** Takes back the permit of a task that must wait. */
  void release(String id) {
    if (holders.remove(id) && !members.get(id).limit().isRate()) {
      returnPermit(members.get(id).limit().key());
    }
  }

  void ended(String id) {
    release(id);
    members.remove(id);
  }

  /**
   * Frees the expired permits of rate limits, and queues tasks for the free permits. A task takes
   * its permit only when it gets a worker. So if a task that was queued earlier has found no
   * worker, further tasks are queued for the same permit.
   */
  void tick(long now) {
    returns.fire(now, this::returnPermit);
    List.copyOf(keys.values()).forEach(this::queueNext);
    keys.values().removeIf(key -> key.permits == 0 && key.waiting.isEmpty());
  }

  private void returnPermit(String name) {
    Key key = keys.get(name);
    key.permits--;
    queueNext(key);
  }

  private void queueNext(Key key) {
    int queued = 0;
    while (!key.waiting.isEmpty() && key.permits + queued < key.waiting.peek().limit().max()) {
      queued += queueAgain.test(key.waiting.remove().id()) ? 1 : 0;
    }
  }

  /**
   * Returns the reason why a task waits here, as a text for users; empty if no limit holds the task
   * back.
   */
  Optional<String> why(String id) {
    return Optional.ofNullable(members.get(id))
        .map(Member::limit)
        .filter(limit -> !holders.contains(id))
        .filter(limit -> keys.containsKey(limit.key()) && keys.get(limit.key()).isFull(limit))
        .map(
            limit ->
                "limit '%s' is reached: at most %d %s"
                    .formatted(
                        limit.key(),
                        limit.max(),
                        limit.isRate()
                            ? "starts in " + limit.perMillis() + " ms"
                            : "at the same time"));
  }
}
