package dev.mesh.peer.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ZoneWarningTest {
  private static Optional<String> warning(String... zones) {
    SortedMap<PeerId, PeerEntry> peers = new TreeMap<>();
    for (String zone : zones) {
      peers.put(new PeerId("p" + peers.size()), new PeerEntry("host:1", zone, PeerStatus.ACTIVE));
    }
    return ZoneWarning.of(new Directory(1, 1, peers, new TreeMap<>())).map(Finding::what);
  }

  @Test
  void namesTheZoneThatHoldsAMajority() {
    assertEquals(
        Optional.of(
            "the zone 'b' holds 3 of 5 peers, so the mesh takes no writes if that zone fails"),
        warning("a", "b", "b", "b", "witness"));
  }

  @Test
  void acceptsPeersThatAreSpreadEvenly() {
    assertEquals(Optional.empty(), warning("a", "b", "c"));
    assertEquals(Optional.empty(), warning("a", "a", "b", "b", "witness"));
  }

  @Test
  void acceptsOneZoneEvenWithAWitness() {
    assertEquals(Optional.empty(), warning("a", "a", "a"));
    assertEquals(Optional.empty(), warning("a", "a", "witness"));
    assertEquals(Optional.empty(), warning("a", "a", "guest-witness"));
  }
}
