package dev.mesh.protocols.leaders;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;

/**
 * For each peer, the round trip to the nearest majority of the peers, by one of the {@link
 * LinkTimes}. A leader needs this time for a commit. So one bad link between two peers counts
 * against neither, and a bad peer does not count against the others. All values are milliseconds.
 */
final class MajorityTimes {
  /** For each peer, the worse of what both ends of each link have reported. */
  private final Map<PeerId, Map<PeerId, Integer>> links = new HashMap<>();

  private final int median;

  MajorityTimes(Map<PeerId, List<LinkTimes>> reports, ToIntFunction<LinkTimes> measure) {
    reports.forEach((from, report) ->
        report.stream()
            .filter(link -> measure.applyAsInt(link) > 0)
            .forEach(link -> {
              add(from, link.to(), measure.applyAsInt(link));
              add(link.to(), from, measure.applyAsInt(link));
            }));
    int[] all = links.keySet().stream().mapToInt(this::of).filter(it -> it > 0).sorted().toArray();
    this.median = all.length == 0 ? 0 : all[Quorum.majority(all.length) - 1];
  }

  private void add(PeerId from, PeerId to, int millis) {
    links.computeIfAbsent(from, any -> new HashMap<>()).merge(to, millis, Math::max);
  }

  /** Returns the time of a peer; 0 if fewer than two of its links are measured. */
  int of(PeerId peer) {
    Collection<Integer> millis = links.getOrDefault(peer, Map.of()).values();
    int needed = Quorum.majority(millis.size() + 1) - 1;
    return millis.size() < 2 ? 0 : millis.stream().sorted().toList().get(needed - 1);
  }

  /** Returns the time that a majority of the peers does not exceed; 0 if no time is known. */
  int median() {
    return median;
  }
}
