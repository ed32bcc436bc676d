package dev.mesh.protocols.discovery;

import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Optional;

/**
 * The sender's cluster, as reported in a {@link Hello}.
 *
 * @param clustered whether the sender is a member of a cluster
 * @param registered the registered peers that are reachable members of this cluster, sorted
 * @param includesReceiver whether the receiver is a member of this cluster, reachable or not
 * @param vote the sender's vote on which peer should form the cluster, if any
 */
public record ClusterReport(
    boolean clustered, List<PeerId> registered, boolean includesReceiver, Optional<PeerId> vote) {
  public ClusterReport {
    registered = List.copyOf(registered);
  }
}
