package dev.mesh.task.schedule.service;

import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.persistence.Stages;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** Finds the shards that have ever stored a schedule, without starting any shard. Thread-safe. */
final class UsedShards {
  static final List<Integer> ALL = IntStream.range(0, ScheduleClient.SHARDS).boxed().toList();

  private final Environment peer;

  /** The shards that are known to have events. Such a shard never becomes unused again. */
  private final Set<Integer> used = ConcurrentHashMap.newKeySet();

  UsedShards(Environment peer) {
    this.peer = peer;
  }

  /**
   * Returns at least the shards of all schedules that were stored before this call. If a read
   * fails, returns all shards, because their calls are repeated and explain their failures.
   */
  CompletionStage<List<Integer>> find() {
    if (used.size() == ALL.size() || peer.readOnly().get().isPresent()) {
      return CompletableFuture.completedStage(ALL);
    }
    // The old form comes first, because a shard deletes it only after it has stored its events.
    return peer.oldMemory()
        .list(new Listing.Query("", "", 1, Consistency.LINEARIZABLE))
        .thenCompose(
            old -> old.entries().isEmpty() ? withEvents() : CompletableFuture.completedStage(ALL))
        .exceptionally(failure -> ALL);
  }

  private CompletionStage<List<Integer>> withEvents() {
    List<Integer> unknown = ALL.stream().filter(shard -> !used.contains(shard)).toList();
    return Stages.each(
            unknown,
            shard ->
                peer.journal()
                    .highestSeqNr(ScheduleShard.persistenceIdOf(shard))
                    .thenApply(highest -> highest > 0 && used.add(shard)))
        .thenApply(read -> List.copyOf(used));
  }
}
