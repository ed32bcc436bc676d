package dev.mesh.groups;

import dev.mesh.groups.link.EventLoop;
import dev.mesh.protocols.raft.Timer;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The timers of one Raft core. Used only on the {@link EventLoop}.
 *
 * <p>A follower restarts its election timer with every message of its leader. That must be cheap,
 * so {@link #set} only moves a deadline, and a wake-up that comes too early is scheduled again.
 * Deadlines are rounded to common points in time, so that the timers of all groups share wake-ups.
 */
final class RaftTimers {
  private static final long SLOT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final EventLoop loop = EventLoop.current();
  private final Consumer<Timer> onTimer;

  /** When each timer fires, by {@link System#nanoTime}. */
  private final Map<Timer, Long> deadlines = new EnumMap<>(Timer.class);

  /** The next wake-up of the loop for each timer, at its deadline or earlier. */
  private final Map<Timer, Long> wakeUps = new EnumMap<>(Timer.class);

  RaftTimers(Consumer<Timer> onTimer) {
    this.onTimer = onTimer;
  }

  void set(Timer timer, long afterMillis) {
    long afterNanos = TimeUnit.MILLISECONDS.toNanos(afterMillis);
    long deadline = System.nanoTime() + afterNanos;
    if (timer == Timer.HEARTBEAT) {
      deadline -= Math.floorMod(deadline, afterNanos); // align all groups: one packet per peer
    } else {
      deadline += Math.floorMod(-deadline, SLOT_NANOS);
    }
    deadlines.put(timer, deadline);
    Long next = wakeUps.get(timer);
    if (next == null || deadline - next < 0) {
      schedule(timer, deadline);
    }
  }

  /** Returns whether the timer is running. */
  boolean isSet(Timer timer) {
    return deadlines.containsKey(timer);
  }

  void cancel(Timer timer) {
    deadlines.remove(timer);
  }

  void cancelAll() {
    deadlines.clear();
  }

  private void schedule(Timer timer, long deadline) {
    wakeUps.put(timer, deadline);
    loop.schedule(() -> wakeUp(timer, deadline), deadline - System.nanoTime());
  }

  private void wakeUp(Timer timer, long scheduledAt) {
    if (!wakeUps.remove(timer, scheduledAt)) {
      return; // an earlier wake-up has replaced this one
    }
    Long deadline = deadlines.get(timer);
    if (deadline == null) {
      return;
    }
    if (deadline - System.nanoTime() > 0) {
      schedule(timer, deadline);
    } else {
      deadlines.remove(timer);
      onTimer.accept(timer);
    }
  }
}
