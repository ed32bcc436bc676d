package dev.mesh.protocols.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.directory.ReplicaStep.TransferLeadership;
import dev.mesh.protocols.leaders.Weakness;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * The cases that {@link LeaderSimulationTest} lacks: old meshes, witnesses, and moving replicas.
 */
class LeaderRankingTest {
  private static final GroupId GROUP = new GroupId(1);
  private static final List<PeerId> PEERS =
      List.of(new PeerId("a"), new PeerId("b"), new PeerId("c"));

  private Directory mesh = InitialDirectory.directory(PEERS, 1).startingAt(Build.LEVEL_2);
  private final List<PeerId> placed = plan().targetReplicas(GROUP);
  private final PeerId first = placed.get(0);
  private final PeerId second = placed.get(1);
  private final PeerId third = placed.get(2);
  private final Membership copying = new Membership(List.of(first, second), List.of(third));

  private ReplicaPlan plan() {
    return new ReplicaPlan(mesh, Set.copyOf(PEERS), Set.of(), mesh.leaders().avoided().keySet(), 1);
  }

  private void change(PeerId peer, String zone, PeerStatus status) {
    SortedMap<PeerId, PeerEntry> peers = new TreeMap<>(mesh.peers());
    peers.put(peer, new PeerEntry("", zone, status));
    mesh = mesh.next(peers, mesh.groups(), mesh.levels());
  }

  private void avoid(PeerId peer) {
    Weakness slow = new Weakness(Weakness.Kind.SLOW, 500, 1);
    mesh = mesh.next(mesh.leaders().withWeakness(peer, Optional.of(slow)));
  }

  /** Returns the next step, if no learner has caught up. */
  private Optional<ReplicaStep> step(PeerId leader, Membership members) {
    GroupStatus.Configuration configuration = new GroupStatus.Configuration(members, 0, true);
    GroupStatus status =
        LeaderStatus.of(GROUP, leader, configuration, Set.copyOf(members.voters()));
    return Optional.ofNullable(plan().steps(Map.of(GROUP, status), Set.of()).get(GROUP));
  }

  @Test
  void aDrainedPeerKeepsLeadingWhileOlderBuildsMayRun() {
    change(first, "", PeerStatus.DRAINING);
    assertEquals(Optional.of(new TransferLeadership(second)), step(first, Membership.of(PEERS)));
    mesh = mesh.startingAt(Build.BASE_LEVEL);
    assertEquals(Optional.empty(), step(first, Membership.of(PEERS)));
  }

  @Test
  void onlyAWeakLeaderInterruptsACopy() {
    change(first, "", PeerStatus.DRAINING);
    assertEquals(Optional.empty(), step(first, copying));
    avoid(first);
    assertEquals(Optional.of(new TransferLeadership(second)), step(first, copying));
  }

  @Test
  void aWeakPeerStillRanksAboveAWitness() {
    change(first, Directory.WITNESS_ZONE, PeerStatus.ACTIVE);
    avoid(second);
    avoid(third);
    assertEquals(Set.of(second, third), Set.copyOf(plan().successorsOf(first, GROUP)));
  }

  @Test
  void aPeerThatWasPinnedWhileWeakGetsItsGroupBack() {
    avoid(second);
    mesh = mesh.next(mesh.leaders().withPin(GROUP, Optional.of(second), mesh::isDrained));
    assertEquals(Optional.of(new TransferLeadership(second)), step(first, Membership.of(PEERS)));
  }

  @Test
  void aLeavingLeaderPassesOverAWeakPeer() {
    change(first, "", PeerStatus.LEAVING);
    avoid(second);
    assertEquals(Optional.of(new TransferLeadership(third)), step(first, Membership.of(PEERS)));
  }
}
