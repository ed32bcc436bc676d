package dev.mesh.protocols.tasks.worker;

import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Room;
import dev.mesh.protocols.tasks.messages.WorkerReport.StandingBid;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;

/** A worker's {@link StandingBid}: its current offer to run tasks, in its {@link SlotPool}s. */
final class Offer {
  private final PerformanceByKind performance = new PerformanceByKind();
  private Set<Integer> shards = Set.of();
  private final SlotPool shared;
  private final Map<String, SlotPool> own = new HashMap<>();
  private boolean isOpen = true;
  private int cpuPercent = Heat.UNKNOWN_PERCENT;
  private StandingBid bid;

  /**
   * @param slots the number of tasks that run at once
   */
  Offer(int slots) {
    this.shared = SlotPool.shared(slots);
    this.bid =
        new StandingBid(1, Set.of(), Set.of(), slots, shared.room(true).queue(), 1, Map.of());
  }

  int slots() {
    return shared.slots;
  }

  SlotPool poolOf(String kind) {
    return own.getOrDefault(kind, shared);
  }

  /** Updates the bid. It gets a new number if anything differs. */
  void update(Set<String> kinds, Set<String> capabilities, boolean open, double resources) {
    isOpen = open;
    Room room = shared.room(open);
    Map<String, Room> ownRoom = new HashMap<>();
    own.forEach((kind, pool) -> ownRoom.put(kind, pool.room(open)));
    Map<String, Performance> byKind = Map.copyOf(performance.all());
    LongFunction<StandingBid> numbered =
        number ->
            new StandingBid(
                number,
                kinds,
                capabilities,
                room.slots(),
                room.queue(),
                resources,
                byKind,
                shards,
                ownRoom,
                cpuPercent);
    if (!numbered.apply(bid.number()).equals(bid)) {
      bid = numbered.apply(bid.number() + 1);
    }
  }

  void updateSlots(int count) {
    if (count != shared.slots) {
      shared.slots = count;
      update(bid.kinds(), bid.capabilities(), isOpen, bid.resources());
    }
  }

  void updateOwnSlots(Map<String, Integer> slots) {
    own.keySet().retainAll(slots.keySet());
    slots.forEach(
        (kind, count) -> own.computeIfAbsent(kind, any -> SlotPool.ofKind()).slots = count);
    update(bid.kinds(), bid.capabilities(), isOpen, bid.resources());
  }

  void updateCpu(int percent) {
    cpuPercent = percent;
    update(bid.kinds(), bid.capabilities(), isOpen, bid.resources());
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

  /** Stops offering slots. */
  void close() {
    update(bid.kinds(), bid.capabilities(), false, bid.resources());
  }

  void recordRun(String kind, Outcome outcome, double millis, long now) {
    performance.record(kind, outcome, millis, now);
    poolOf(kind).recordRun(millis);
  }

  StandingBid bid() {
    return bid;
  }
}
