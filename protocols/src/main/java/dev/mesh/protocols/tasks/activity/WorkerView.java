package dev.mesh.protocols.tasks.activity;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A peer or a program, as the leader of a ledger sees it.
 *
 * @param slots the tasks that it can run at once, of all kinds together
 * @param running the tasks that it holds
 * @param cpuPercent the load of its machine, or {@link
 *     dev.mesh.protocols.placement.Heat#UNKNOWN_PERCENT}
 * @param reputation 0 to 1: a peer's gossiped reputation, or a program's share of good recent tries
 * @param silentMillis the time since a program's latest claim or result; 0 while it waits for tasks
 * @param isPresent whether it holds tasks, waits for some, or has asked in the last seconds
 */
public record WorkerView(
    WorkerName id,
    List<String> capabilities,
    int slots,
    int running,
    int cpuPercent,
    double reputation,
    long silentMillis,
    boolean isPresent,
    boolean isDrained,
    List<Kind> kinds) {

  /** Whether a worker gets tasks of a kind. The order is part of the binary form. */
  public enum Health {
    WORKING,
    /** It has failed alone, and gets only probes. A few bad tasks can cause that for a moment. */
    RESTING,
    /** It rests, and has failed several probes, too. This deserves an alert. */
    FAILING,
    /** It is the latest of several workers that have crashed soon after their start. Level 5. */
    CRASHING
  }

  /**
   * A worker's part in one kind. The counts begin with the ledger's present leader.
   *
   * @param lastError the beginning of the latest error; empty if there was none
   */
  public record Kind(
      String kind, int running, long tries, long failures, Health health, String lastError) {
    private Kind plus(Kind other) {
      int byHealth = other.health.compareTo(health);
      Kind worse = byHealth > 0 || (byHealth == 0 && lastError.isEmpty()) ? other : this;
      return new Kind(
          kind,
          running + other.running,
          tries + other.tries,
          failures + other.failures,
          worse.health,
          worse.lastError);
    }
  }

  /** Adds what another ledger sees of the same worker. */
  public WorkerView plus(WorkerView other) {
    SortedMap<String, Kind> all = new TreeMap<>();
    Stream.concat(kinds.stream(), other.kinds.stream())
        .forEach(it -> all.merge(it.kind(), it, Kind::plus));
    WorkerView newer = other.silentMillis < silentMillis ? other : this;
    return new WorkerView(
        id,
        Stream.concat(capabilities.stream(), other.capabilities.stream())
            .distinct()
            .sorted()
            .toList(),
        Math.max(slots, other.slots),
        running + other.running,
        newer.cpuPercent,
        Math.min(reputation, other.reputation),
        newer.silentMillis,
        isPresent || other.isPresent,
        isDrained || other.isDrained,
        List.copyOf(all.values()));
  }

  /** Returns at least the size of the binary form. */
  public int bytes() {
    return 400
        + 104 * capabilities.size()
        + kinds.stream().mapToInt(it -> 32 + it.kind.length() + 3 * it.lastError.length()).sum();
  }
}
