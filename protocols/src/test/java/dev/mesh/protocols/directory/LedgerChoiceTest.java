package dev.mesh.protocols.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The number of ledgers of a mesh, and where their replicas are. */
class LedgerChoiceTest {
  private static final LedgerChoice ANY = new LedgerChoice(LedgerChoice.ANY, LedgerChoice.ANY);
  private static final LedgerChoice FOUR = new LedgerChoice(4, LedgerChoice.ANY);

  /** Returns a first directory with one peer for each of the zones. */
  private static Directory mesh(String... zones) {
    SortedMap<PeerId, PeerEntry> peers = new TreeMap<>();
    for (String zone : zones) {
      peers.put(new PeerId(zone + peers.size()), new PeerEntry("", zone, PeerStatus.ACTIVE));
    }
    return new Directory(0, 2, peers, InitialDirectory.directory(peers.keySet(), 2).groups());
  }

  private static List<List<PeerId>> targets(Directory mesh, PeerId... lost) {
    ReplicaPlan plan = new ReplicaPlan(mesh, mesh.peers().keySet(), Set.of(lost), 1);
    return mesh.ledgers().stream().map(plan::targetReplicas).toList();
  }

  @Test
  void aMeshHasOneLedgerLikeAnyOtherGroupUnlessAskedForMore() {
    Directory mesh = mesh("z", "z", "z", "z", "z", "z");
    assertEquals(mesh, ANY.applyTo(mesh));
    assertEquals(List.of(mesh.ledger()), mesh.ledgers());
    assertEquals(5, targets(mesh).get(0).size());
    assertEquals(3, targets(new LedgerChoice(1, 3).applyTo(mesh)).get(0).size());
  }

  @Test
  void fourLedgersOnSixPeersHaveFourLeadersWithFewOtherReplicas() {
    Directory mesh = FOUR.applyTo(mesh("z", "z", "z", "z", "z", "z"));
    assertEquals(mesh, Directory.fromBytes(mesh.toBytes()));
    assertEquals(mesh.ledger(), mesh.ledgers().get(0));
    List<PeerId> replicas = targets(mesh).stream().flatMap(List::stream).toList();
    List<PeerId> leaders = targets(mesh).stream().map(it -> it.get(0)).distinct().toList();
    assertEquals(12, replicas.size());
    assertEquals(4, leaders.size());
    leaders.forEach(leader -> assertTrue(Collections.frequency(replicas, leader) <= 2));
    targets(new LedgerChoice(4, 5).applyTo(mesh)).forEach(it -> assertEquals(5, it.size()));
  }

  @Test
  void aWitnessLeadsNoLedgerAndHoldsOneOnlyBetweenTwoZones() {
    for (List<PeerId> peers : targets(FOUR.applyTo(mesh("a", "a", "b", "b", "witness")))) {
      assertEquals(3, peers.stream().map(it -> it.value().charAt(0)).distinct().count());
      assertFalse(peers.get(0).value().startsWith("witness"));
    }
    for (List<PeerId> peers : targets(FOUR.applyTo(mesh("a", "a", "a", "witness")))) {
      assertFalse(peers.contains(new PeerId("witness3")));
    }
  }

  @Test
  void aLostPeerKeepsItsReplicasOnlyIfNoOtherPeerCanTakeThem() {
    PeerId lost = new PeerId("z0");
    targets(FOUR.applyTo(mesh("z", "z", "z")), lost)
        .forEach(it -> assertEquals(2, it.indexOf(lost)));
    targets(FOUR.applyTo(mesh("z", "z", "z", "z")), lost)
        .forEach(it -> assertFalse(it.contains(lost)));
  }

  @Test
  void tellsAPeerWithAnotherChoice() {
    Directory restored = FOUR.applyTo(mesh("z"));
    Directory mesh = restored.next(restored.peers(), restored.groups(), restored.levels());
    assertEquals(Optional.empty(), new LedgerChoice(4, 5).objection(restored));
    assertTrue(new LedgerChoice(2, 0).objection(restored).isPresent());
    assertEquals(Optional.empty(), ANY.objection(mesh));
    assertEquals(Optional.empty(), new LedgerChoice(4, 3).objection(mesh));
    assertTrue(new LedgerChoice(1, 0).objection(mesh).orElseThrow().contains("the mesh has 4"));
    assertTrue(new LedgerChoice(4, 5).objection(mesh).orElseThrow().contains("founded with 3"));
  }
}
