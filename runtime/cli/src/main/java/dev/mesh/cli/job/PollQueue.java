package dev.mesh.cli.job;

import dev.mesh.client.Urls;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Chooses the tasks to poll next. Tasks mostly start in the order of their submission, and asking
 * for a long backlog again and again would cost the peers more than running it. So a task far
 * behind the last one that has started is polled only every {@link #SWEEP}. Not thread-safe.
 */
final class PollQueue {
  /**
   * An accepted task.
   *
   * @param position its place in the order of submission, from 1
   */
  record Entry(long position, String id) {}

  static final Duration SWEEP = Duration.ofSeconds(3);

  /** How many tasks after the last one that has started are polled all the time. */
  static final int AHEAD = 50;

  /** The most characters of the ids in one request, whose URL has them. */
  private static final int MAX_CHARS = 1_500;

  private final Queue<Entry> due = new ArrayDeque<>();
  private final Queue<Entry> later = new PriorityQueue<>(Comparator.comparingLong(Entry::position));
  private long added;
  private long lastStarted;
  private long sweptAtNanos;

  PollQueue(long nowNanos) {
    sweptAtNanos = nowNanos;
  }

  void add(String id) {
    later.add(new Entry(++added, id));
  }

  /** Takes back a task that has not ended. */
  void putBack(Entry task) {
    later.add(task);
  }

  /** Notes that a task has left the mesh's queue. */
  void hasStarted(Entry task) {
    lastStarted = Math.max(lastStarted, task.position());
  }

  /** Removes up to {@code max} tasks for one request; none if no task is due. */
  List<Entry> take(int max, long nowNanos) {
    boolean sweeps = nowNanos - sweptAtNanos >= SWEEP.toNanos();
    if (sweeps) {
      sweptAtNanos = nowNanos;
    }
    while (!later.isEmpty() && (sweeps || later.peek().position() <= lastStarted + AHEAD)) {
      due.add(later.remove());
    }
    List<Entry> taken = new ArrayList<>();
    int chars = 0;
    while (!due.isEmpty() && taken.size() < max) {
      chars += Urls.encode(due.peek().id()).length() + 1;
      if (!taken.isEmpty() && chars > MAX_CHARS) {
        break;
      }
      taken.add(due.remove());
    }
    return taken;
  }
}
