package dev.mesh.groups.admin;

import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.GroupStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Asks the leaders of many groups for their status. Limits the number of concurrent requests. */
final class LeaderStatuses {
  private static final int MAX_PARALLEL = 64;

  private final GroupAdmin admin;
  private final Duration timeout;
  private final Map<GroupId, GroupStatus> statuses = new ConcurrentHashMap<>();

  private LeaderStatuses(GroupAdmin admin, Duration timeout) {
    this.admin = admin;
    this.timeout = timeout;
  }

  /** Returns the statuses of the groups that answer within {@code timeout}. Never fails. */
  static CompletionStage<Map<GroupId, GroupStatus>> of(
      GroupAdmin admin, Collection<GroupId> groups, Duration timeout) {
    return new LeaderStatuses(admin, timeout).ask(List.copyOf(groups));
  }

  private CompletionStage<Map<GroupId, GroupStatus>> ask(List<GroupId> groups) {
    CompletionStage<Void> all = CompletableFuture.completedStage(null);
    for (int from = 0; from < groups.size(); from += MAX_PARALLEL) {
      List<GroupId> next = groups.subList(from, Math.min(groups.size(), from + MAX_PARALLEL));
      all = all.thenCompose(done -> askInParallel(next));
    }
    return all.thenApply(done -> Map.copyOf(statuses));
  }

  private CompletionStage<Void> askInParallel(List<GroupId> groups) {
    return CompletableFuture.allOf(
        groups.stream().map(this::ask).toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<Void> ask(GroupId group) {
    return admin
        .status(group)
        .toCompletableFuture()
        .copy()
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .handle(
            (status, failure) -> {
              if (failure == null) {
                statuses.put(group, status);
              }
              return null;
            });
  }
}
