package dev.mesh.groups.admin;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.GroupId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Limits how often the {@link ReplicaBalancer} acts on a group. After a failed step, the balancer
 * leaves the group alone for a second; each further failure doubles the pause, up to about a
 * minute. After a leadership transfer, the next transfer is delayed, because every transfer
 * interrupts the group for a moment. Times are milliseconds of the caller's monotonic clock. Not
 * thread-safe.
 */
final class GroupPauses {
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(64));

  private record Pause(int failures, long untilMillis) {}

  private final long transferPauseMillis;
  private final Map<GroupId, Pause> afterFailure = new HashMap<>();
  private final Map<GroupId, Long> nextTransferMillis = new HashMap<>();

  GroupPauses(long transferPauseMillis) {
    this.transferPauseMillis = transferPauseMillis;
  }

  void onFailure(GroupId group, long nowMillis) {
    Pause before = afterFailure.get(group);
    int failures = before == null ? 1 : before.failures() + 1;
    afterFailure.put(group, new Pause(failures, nowMillis + BACKOFF.after(failures).toMillis()));
  }

  void onSuccess(GroupId group) {
    afterFailure.remove(group);
  }

  void onTransfer(GroupId group, long nowMillis) {
    nextTransferMillis.put(group, nowMillis + transferPauseMillis);
  }

  /** Returns the groups that are paused after a failure. */
  Set<GroupId> paused(long nowMillis) {
    Set<GroupId> paused = new HashSet<>();
    afterFailure.forEach((group, pause) -> {
      if (nowMillis < pause.untilMillis()) {
        paused.add(group);
      }
    });
    return paused;
  }

  boolean canTransfer(GroupId group, long nowMillis) {
    return nowMillis >= nextTransferMillis.getOrDefault(group, nowMillis);
  }
}
