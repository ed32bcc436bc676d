package dev.mesh.peer.operations;

import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Directory;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Warns if the peers have several zones, and one zone holds a majority. A witness counts as a peer,
 * but its zone does not count, because that zone names a role and no place.
 */
public final class ZoneWarning {
  private ZoneWarning() {}

  public static Optional<Finding> of(Directory directory) {
    List<String> zones =
        directory.peers().values().stream().map(Directory.PeerEntry::zone).toList();
    List<String> places = zones.stream().filter(it -> !Directory.isWitness(it)).distinct().toList();
    if (places.size() < 2) {
      return Optional.empty();
    }
    for (String zone : places) {
      int peers = Collections.frequency(zones, zone);
      if (Quorum.isMajority(peers, zones.size())) {
        return Optional.of(
            new Finding(
                "the zone '%s' holds %d of %d peers, so the mesh takes no writes if that zone fails"
                    .formatted(zone, peers, zones.size()),
                "spread the peers evenly over three zones, or over two with a witness at a third place"));
      }
    }
    return Optional.empty();
  }
}
