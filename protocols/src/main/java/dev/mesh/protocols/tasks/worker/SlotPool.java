package dev.mesh.protocols.tasks.worker;

import dev.mesh.protocols.tasks.messages.WorkerReport.Room;

/**
 * Slots of a worker: those of one kind, or those that the other kinds share. A pool also offers a
 * queue, so that short tasks arrive in batches. The queue holds as many tasks as the pool runs in
 * {@value #QUEUE_MILLIS} ms. Long tasks are therefore rarely queued at a busy peer.
 */
final class SlotPool {
  private static final int QUEUE_MILLIS = 20;
  private static final int MAX_QUEUE = 1024;

  /** A pool whose tasks usually take at least this long offers no queue. */
  private static final int LONG_MILLIS = 100;

  int slots;
  long latestStartAt;

  /** A moving average of the time that a handler takes. */
  private double usualMillis;

  private SlotPool(int slots, double usualMillis) {
    this.slots = slots;
    this.usualMillis = usualMillis;
  }

  static SlotPool shared(int slots) {
    return new SlotPool(slots, QUEUE_MILLIS);
  }

  /** A kind has many slots, so it offers no queue until its tasks have turned out short. */
  static SlotPool ofKind() {
    return new SlotPool(0, LONG_MILLIS);
  }

  /** Lets long runs in all slots shorten the queue even before they end. */
  void checkBusy(int running, long now) {
    if (running >= slots && now - latestStartAt >= LONG_MILLIS) {
      usualMillis = Math.max(usualMillis, LONG_MILLIS);
    }
  }

  void recordRun(double millis) {
    usualMillis += (millis - usualMillis) / 8;
  }

  /** Rounds the queue to a power of two, so that small changes need no message. */
  Room room(boolean isOpen) {
    boolean hasQueue = slots > 0 && usualMillis < LONG_MILLIS;
    int tasks = (int) Math.min(MAX_QUEUE, Math.max(1, slots * QUEUE_MILLIS / usualMillis));
    return new Room(isOpen ? slots : 0, hasQueue ? Integer.highestOneBit(tasks) : 0);
  }
}
