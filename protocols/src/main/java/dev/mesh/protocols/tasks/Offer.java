package dev.mesh.protocols.tasks;

import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.WorkerReport.StandingBid;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;

/**
 * A worker's {@link StandingBid}: its current offer to run tasks.
 *
 * <p>A peer has one slot for each task that it can run at the same time. It also offers a queue, so
 * that short tasks arrive in batches. The queue holds as many tasks as the peer runs in {@value
 * #QUEUE_MILLIS} ms. Long tasks are therefore rarely queued at a busy peer.
 */
final class Offer {
  private static final int QUEUE_MILLIS = 20;
  private static final int MAX_QUEUE = 1024;

  /** A peer whose tasks usually take at least this long offers no queue. */
  private static final int LONG_MILLIS = 100;

  private final PerformanceByKind performance = new PerformanceByKind();
  private Set<Integer> shards = Set.of();
  private int slots;
  private boolean isOpen = true;
  private StandingBid bid;

  /** A moving average of the time that a handler takes. */
  private double usualMillis = QUEUE_MILLIS;

  /**
   * @param slots the number of tasks that run at once
   */
  Offer(int slots) {
    this.slots = slots;
    this.bid = new StandingBid(1, Set.of(), Set.of(), slots, queue(), 1, Map.of());
  }

  int slots() {
    return slots;
  }

  /** Updates the bid. It gets a new number if anything differs. */
  void update(Set<String> kinds, Set<String> capabilities, boolean open, double resources) {
    isOpen = open;
    int offered = open ? slots : 0;
    Map<String, Performance> byKind = Map.copyOf(performance.all());
    LongFunction<StandingBid> numbered =
        number ->
            new StandingBid(
                number, kinds, capabilities, offered, queue(), resources, byKind, shards);
    if (!numbered.apply(bid.number()).equals(bid)) {
      bid = numbered.apply(bid.number() + 1);
    }
  }

  void updateSlots(int count) {
    if (count != slots) {
      slots = count;
      update(bid.kinds(), bid.capabilities(), isOpen, bid.resources());
    }
  }

  void updateShards(Set<Integer> hosted) {
    shards = hosted;
    update(bid.kinds(), bid.capabilities(), isOpen, bid.resources());
  }

  /** Adapts the queue and the performance in the bid to the latest runs. */
  void refresh(long now) {
    performance.forgetOld(now);
    update(bid.kinds(), bid.capabilities(), isOpen, bid.resources());
  }

  /**
   * Records that all slots have been busy with the same runs for this long. In this way, long runs
   * shorten the offered queue even before they end.
   */
  void slotsBusyFor(long millis) {
    if (millis >= LONG_MILLIS) {
      usualMillis = Math.max(usualMillis, LONG_MILLIS);
    }
  }

  /** Stops offering slots. */
  void close() {
    update(bid.kinds(), bid.capabilities(), false, bid.resources());
  }

  void recordRun(String kind, Outcome outcome, double millis, long now) {
    performance.record(kind, outcome, millis, now);
    usualMillis += (millis - usualMillis) / 8;
  }

  /**
   * Returns the length of the queue to offer, rounded to a power of two so that small changes need
   * no message.
   */
  private int queue() {
    if (slots == 0 || usualMillis >= LONG_MILLIS) {
      return 0;
    }
    int tasks = (int) Math.min(MAX_QUEUE, Math.max(1, slots * QUEUE_MILLIS / usualMillis));
    return Integer.highestOneBit(tasks);
  }

  StandingBid bid() {
    return bid;
  }
}
