package dev.mesh.groups.admin;

import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.GroupStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Asks the leaders of many groups for their status. Limits the number of concurrent requests. */
final class LeaderStatuses {
  private static final int MAX_PARALLEL = 64;

  private LeaderStatuses() {}

  /** Returns the statuses of the groups that answer within {@code timeout}. Never fails. */
  static CompletionStage<Map<GroupId, GroupStatus>> of(
      GroupAdmin admin, Collection<GroupId> groups, Duration timeout) {
    Map<GroupId, GroupStatus> statuses = new ConcurrentHashMap<>();
    Function<GroupId, CompletionStage<GroupStatus>> ask =
        group ->
            admin
                .status(group)
                .toCompletableFuture()
                .copy()
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .handle((status, failure) -> failure == null ? statuses.put(group, status) : null);
    return Stages.inLots(List.copyOf(groups), MAX_PARALLEL, lot -> Stages.each(lot, ask))
        .thenApply(done -> Map.copyOf(statuses));
  }
}
