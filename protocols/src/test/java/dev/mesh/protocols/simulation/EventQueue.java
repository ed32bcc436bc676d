package dev.mesh.protocols.simulation;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;

/**
 * Virtual time: runs scheduled actions in the order of their times. Actions with the same time run
 * in the order in which they were scheduled.
 */
public final class EventQueue {
  private record Event(long at, long sequence, Runnable action) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::sequence));
  private long now;
  private long scheduled;

  public long now() {
    return now;
  }

  public void after(long millis, Runnable action) {
    events.add(new Event(now + millis, scheduled++, action));
  }

  /**
   * Runs all actions up to the time {@code until}, or stops earlier when {@code done} returns true.
   */
  public void run(long until, BooleanSupplier done) {
    while (!done.getAsBoolean() && !events.isEmpty() && events.peek().at() <= until) {
      Event event = events.remove();
      now = event.at();
      event.action().run();
    }
  }
}
