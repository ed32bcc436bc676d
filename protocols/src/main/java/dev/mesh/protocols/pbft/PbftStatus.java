package dev.mesh.protocols.pbft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.StatusReport;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A group as one of its replicas sees it.
 *
 * @param reports the reports of this replica and of the replicas that it has recently heard from
 */
public record PbftStatus(ReplicaSet group, StatusReport own, Map<PeerId, StatusReport> reports) {
  /** Returns the primary; empty during a view change. */
  public Optional<PeerId> primary() {
    return own.isActive() ? Optional.of(group.primary(own.view())) : Optional.empty();
  }

  public boolean isVoting(PeerId replica) {
    return reports.containsKey(replica) && reports.get(replica).recovery().isEmpty();
  }

  /**
   * Returns how many more replicas may fail. The number is negative if more than f have failed
   * already.
   */
  public int tolerance(Set<PeerId> knownFaulty) {
    return (int)
            group.replicas().stream()
                .filter(it -> isVoting(it) && !knownFaulty.contains(it))
                .count()
        - group.quorum();
  }
}
