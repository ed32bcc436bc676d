package dev.mesh.protocols.tasks.books;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.Consumer;

/**
 * A queue of task ids by time. Timers are not cancelled, so callers must check whether the task is
 * still in the expected state.
 */
public final class Timers {
  private record Timer(long at, String task) {}

  private final PriorityQueue<Timer> timers =
      new PriorityQueue<>(Comparator.comparingLong(Timer::at));

  /** Adds a timer; a timer for {@link Long#MAX_VALUE} never fires. */
  public void add(long at, String task) {
    if (at != Long.MAX_VALUE) {
      timers.add(new Timer(at, task));
    }
  }

  /** Removes all timers that are due, and passes their tasks to {@code due}. */
  public void fire(long now, Consumer<String> due) {
    while (!timers.isEmpty() && timers.peek().at() <= now) {
      due.accept(timers.remove().task());
    }
  }
}
