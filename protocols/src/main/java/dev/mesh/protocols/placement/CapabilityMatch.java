package dev.mesh.protocols.placement;

import dev.mesh.protocols.placement.WantedCapability.Level;
import java.util.List;
import java.util.Set;

/**
 * How well the capabilities of a peer fit a task. In {@code score} and {@code coverage}, each
 * capability counts according to its weight. Both values are 1 if the task asks for no capability.
 *
 * @param score the share of all the task's capabilities that the peer offers
 * @param coverage the same share, but without the preferred capabilities
 * @param missing the required capabilities that the peer lacks
 */
public record CapabilityMatch(double score, double coverage, List<String> missing) {
  /** The smallest coverage with which a peer may run a task. */
  public static final double MIN_COVERAGE = 0.7;

  public static CapabilityMatch of(Requirement requirement, Set<String> offered) {
    if (requirement.capabilities().isEmpty()) {
      return new CapabilityMatch(1, 1, List.of());
    }
    List<WantedCapability> all =
        requirement.capabilities().stream()
            .map(text -> WantedCapability.parse(text).orElseThrow())
            .toList();
    return new CapabilityMatch(
        share(all, offered),
        share(all.stream().filter(it -> it.level() != Level.PREFERRED).toList(), offered),
        all.stream()
            .filter(it -> it.level() == Level.REQUIRED && !offered.contains(it.name()))
            .map(WantedCapability::name)
            .toList());
  }

  private static double share(List<WantedCapability> wanted, Set<String> offered) {
    int all = 0;
    int met = 0;
    for (WantedCapability capability : wanted) {
      all += capability.weight();
      met += offered.contains(capability.name()) ? capability.weight() : 0;
    }
    return all == 0 ? 1 : (double) met / all;
  }

  /** Returns whether the peer may run the task. */
  public boolean isEligible() {
    return missing.isEmpty() && coverage >= MIN_COVERAGE;
  }
}
