package dev.mesh.protocols.pbft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.StatusReport;
import java.util.HashMap;
import java.util.Map;

/**
 * The latest report of each other replica. A report is dropped when it is older than the
 * view-change time-out.
 */
final class RecentReports {
  private record Heard(StatusReport report, long tick) {}

  private final Map<PeerId, Heard> heard = new HashMap<>();
  private long ticks;

  void add(PeerId from, StatusReport report) {
    heard.put(from, new Heard(report, ticks));
  }

  void onTick() {
    ticks++;
    heard.values().removeIf(it -> ticks - it.tick() > Pbft.TIMEOUT_TICKS);
  }

  /** Returns the highest checkpoint for which a recovering replica waits; 0 if none waits. */
  long awaitedCheckpoint() {
    long highest = 0;
    for (Heard it : heard.values()) {
      highest =
          Math.max(
              highest,
              it.report().recovery().map(StatusReport.Recovering::awaitedCheckpoint).orElse(0L));
    }
    return highest;
  }

  Map<PeerId, StatusReport> byReplica() {
    Map<PeerId, StatusReport> reports = new HashMap<>();
    heard.forEach((replica, it) -> reports.put(replica, it.report()));
    return reports;
  }
}
