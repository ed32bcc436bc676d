package dev.mesh.groups;

import dev.mesh.groups.calls.ClientRequests;
import dev.mesh.groups.link.EventLoop;
import java.util.concurrent.TimeUnit;

/**
 * Lets a leader's few commands wait a moment for the entry before them, so that more commands share
 * the next entry. A command to an idle group never waits. Used by the {@link RaftReplica} alone.
 */
final class BatchPace {
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final EventLoop loop = EventLoop.current();
  private final ClientRequests clients;
  private final Runnable flushSoon;
  private boolean isWaiting;
  private long dueNanos;

  BatchPace(ClientRequests clients, Runnable flushSoon) {
    this.clients = clients;
    this.flushSoon = flushSoon;
  }

  /** Returns whether the gathered commands should stay out of this flush. */
  boolean defers() {
    if (isWaiting) {
      isWaiting = !isDue();
    } else if (clients.gathersBehindEntry()) {
      isWaiting = true;
      dueNanos = System.nanoTime() + MAX_WAIT_NANOS;
      loop.schedule(this::flushIfDue, MAX_WAIT_NANOS);
    }
    return isWaiting;
  }

  /** Asks for a flush if the wait is over. Call this after entries were applied. */
  void flushIfDue() {
    if (isWaiting && isDue()) {
      flushSoon.run();
    }
  }

  /** Ends the wait without a flush, because the replica stops. */
  void cancel() {
    isWaiting = false;
  }

  private boolean isDue() {
    return !clients.gathersBehindEntry() || System.nanoTime() - dueNanos >= 0;
  }
}
