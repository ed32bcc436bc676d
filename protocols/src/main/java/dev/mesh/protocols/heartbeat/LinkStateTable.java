package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The latest {@link LinkReport} of each peer: which links of the mesh are cut or bad. Reports
 * travel with pings and pongs, also through third peers. So two peers that do not hear each other
 * still learn of the same cut links. Each report is repeated often enough to reach all peers. A
 * report that names a cut or bad link is repeated until a newer report replaces it.
 *
 * <p>The table is empty in a mesh that is too large for all peers to observe each other.
 */
final class LinkStateTable {
  private final PeerId self;
  private final long life;
  private final Map<PeerId, LinkReport> latest = new TreeMap<>();

  /**
   * How often each report was sent. A report is listed only until it has been repeated often
   * enough.
   */
  private final Map<PeerId, Integer> timesSent = new HashMap<>();

  private ObserverRings rings = ObserverRings.NONE;
  private int retransmissions = 1;

  /** Whether this peer may write. */
  private boolean writable;

  LinkStateTable(PeerId self, long life) {
    this.self = self;
    this.life = life;
  }

  /**
   * Forgets all peers that are not in {@code newRings}. In a large mesh, clears the whole table.
   */
  void updatePeers(ObserverRings newRings, int newRetransmissions) {
    rings = newRings.isFullMesh() ? newRings : ObserverRings.NONE;
    retransmissions = newRetransmissions;
    latest.keySet().removeIf(peer -> !rings.contains(peer));
    timesSent.keySet().retainAll(latest.keySet());
  }

  /** Updates whether this peer may write. This peer's next report tells the others. */
  void updateWritable(boolean latestVerdict) {
    writable = latestVerdict;
  }

  /** Writes a new report of this peer if it would differ from the last one. */
  void updateOwn(Set<PeerId> unheard, Map<PeerId, Integer> grades) {
    LinkReport before = latest.get(self);
    boolean isNews =
        before == null
            || !before.unheard().equals(unheard)
            || before.writable() != writable
            || !before.grades().equals(grades);
    if (isNews && rings.contains(self)) {
      long number = before == null ? 0 : before.number() + 1;
      put(new LinkReport(self, life, number, unheard, writable, grades));
    }
  }

  /**
   * Merges a report from another peer. An outdated report shows that a peer has missed the latest
   * one, which is then sent again.
   */
  void receive(LinkReport report) {
    PeerId peer = report.peer();
    LinkReport known = latest.get(peer);
    if (peer.equals(self) && known != null && report.overrides(known) && report.life() == life) {
      // An earlier detector of this process sent the report, so continue numbering after it.
      put(
          new LinkReport(
              self, life, report.number() + 1, known.unheard(), known.writable(), known.grades()));
      return;
    }
    if (known != null && known.overrides(report)) {
      timesSent.putIfAbsent(peer, 0);
    } else if (!report.equals(known) && !peer.equals(self) && rings.contains(peer)) {
      put(report);
    }
  }

  private void put(LinkReport report) {
    latest.put(report.peer(), report);
    timesSent.put(report.peer(), 0);
  }

  /**
   * Returns whether a new report is being spread. Such a report must not wait for the next
   * interval.
   */
  boolean hasNews() {
    return !timesSent.isEmpty();
  }

  /**
   * Returns the reports for the next message, and counts them as sent. The reports sent least often
   * go first.
   */
  List<LinkReport> take() {
    List<LinkReport> taken =
        latest.values().stream()
            .filter(it -> timesSent.containsKey(it.peer()) || it.namesBadLink())
            .sorted(
                Comparator.comparingInt(it -> timesSent.getOrDefault(it.peer(), retransmissions)))
            .limit(Heartbeat.MAX_LINKS)
            .toList();
    for (LinkReport report : taken) {
      timesSent.computeIfPresent(
          report.peer(), (peer, times) -> times + 1 < retransmissions ? times + 1 : null);
    }
    return taken;
  }

  /** Returns, for each peer, the peers that it does not hear. */
  Map<PeerId, Set<PeerId>> unheard() {
    Map<PeerId, Set<PeerId>> unheard = new TreeMap<>();
    latest.forEach((peer, report) -> unheard.put(peer, report.unheard()));
    return unheard;
  }

  /** Returns, for each peer, the grades that it gives its links. */
  Map<PeerId, Map<PeerId, Integer>> grades() {
    Map<PeerId, Map<PeerId, Integer>> grades = new TreeMap<>();
    latest.forEach((peer, report) -> grades.put(peer, report.grades()));
    return grades;
  }

  /** Returns the peers that report themselves as writable. */
  Set<PeerId> writable() {
    return latest.values().stream()
        .filter(LinkReport::writable)
        .map(LinkReport::peer)
        .collect(Collectors.toSet());
  }
}
