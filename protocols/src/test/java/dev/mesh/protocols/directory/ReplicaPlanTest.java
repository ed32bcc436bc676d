package dev.mesh.protocols.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("lane2")
class ReplicaPlanTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");
  private static final GroupId ONE = new GroupId(1);
  private static final int LONG = 300;
  private static final int SHORT = 100;

  @Test
  void replicasFollowWhenTheMeshGrowsAndShrinks() {
    ReplicaMoves mesh = new ReplicaMoves(8, new SeededRandom(1), "a");
    mesh.run(LONG);
    mesh.assertSettled();
    for (List<String> more : List.of(List.of("b", "c"), List.of("d", "e"))) {
      more.forEach(id -> mesh.add(id, "zone-of-" + id));
      mesh.run(LONG);
      mesh.assertSettled();
    }
    assertEquals(5, mesh.directory().groups().get(GroupId.META).members().voters().size());
    for (List<String> fewer : List.of(List.of("a", "b", "e"), List.of("c"))) {
      fewer.forEach(id -> mesh.leave(new PeerId(id)));
      mesh.run(LONG);
      mesh.assertSettled();
    }
    assertEquals(Set.of(new PeerId("d")), mesh.registered());
  }

  @Test
  void aWitnessHoldsReplicasOnlyWhileNeededAndIsNeverTheFirstChoice() {
    ReplicaMoves mesh = new ReplicaMoves(8, new SeededRandom(1), "a", "b");
    mesh.add("c", Directory.WITNESS_ZONE);
    mesh.run(LONG);
    ReplicaPlan plan = new ReplicaPlan(mesh.directory(), mesh.registered(), Set.of(), 1);
    mesh.directory()
        .groups()
        .keySet()
        .forEach(group -> assertEquals(C, plan.targetReplicas(group).get(2)));
    assertEquals(mesh.directory().groups().size(), mesh.directory().groupsOf(C).size());
    mesh.add("d", "zone-of-a");
    mesh.run(LONG);
    assertEquals(mesh.directory().groups().size(), mesh.directory().groupsOf(C).size());
    List.of("e", "f").forEach(id -> mesh.add(id, "third"));
    mesh.run(LONG);
    assertEquals(List.of(), mesh.directory().groupsOf(C));
  }

  @Test
  void aGuestHoldsNoReplicaOfAnApplicationsMachine() {
    ReplicaMoves mesh = new ReplicaMoves(1, new SeededRandom(1), "a", "b");
    mesh.add("c", Directory.GUEST_ZONE);
    Directory before = mesh.directory();
    SortedMap<GroupId, Directory.GroupEntry> groups = new TreeMap<>(before.groups());
    Membership all = Membership.of(before.peers().keySet());
    groups.put(new GroupId(8), new Directory.GroupEntry("mesh/locks", all, 0));
    groups.put(new GroupId(9), new Directory.GroupEntry("stock", all, 0));
    Directory directory = before.next(before.peers(), groups, before.levels());
    for (Set<PeerId> lost : List.of(Set.<PeerId>of(), Set.of(C))) {
      ReplicaPlan plan = new ReplicaPlan(directory, mesh.registered(), lost, 1);
      assertEquals(C, plan.targetReplicas(new GroupId(8)).get(2));
      assertEquals(
          Set.of(new PeerId("a"), new PeerId("b")),
          Set.copyOf(plan.targetReplicas(new GroupId(9))));
    }
    assertEquals(Optional.empty(), directory.objectionToGroup("stock"));
  }

  @Test
  void createsNoGroupWhoseMajorityNeedsAGuest() {
    ReplicaMoves mesh = new ReplicaMoves(1, new SeededRandom(1), "a");
    mesh.add("c", Directory.GUEST_ZONE);
    assertTrue(mesh.directory().objectionToGroup("stock").orElseThrow().contains("1 of 2 peers"));
    assertEquals(Optional.empty(), mesh.directory().objectionToGroup("mesh/locks"));
    mesh.add("b", "default");
    assertEquals(Optional.empty(), mesh.directory().objectionToGroup("stock"));
  }

  @Test
  void replicasSettleAfterRandomJoinsLeavesAndCrashes() {
    Seeds.run(
        10,
        seed -> {
          SeededRandom random = new SeededRandom(seed);
          ReplicaMoves mesh = new ReplicaMoves(1 + random.below(6), random.fork(), "a", "b", "c");
          for (int i = 0; i < 300; i++) {
            disturb(mesh, random, "p" + i);
            mesh.run(1);
          }
          mesh.run(LONG);
          mesh.assertSettled();
          int copies = mesh.copies();
          mesh.run(50);
          mesh.assertSettled();
          assertEquals(copies, mesh.copies(), "copies are made though all is settled");
          return mesh.hash();
        });
  }

  private static void disturb(ReplicaMoves mesh, SeededRandom random, String newcomer) {
    if (random.chance(3) && mesh.registered().size() < 9) {
      mesh.add(newcomer, "zone-" + random.below(3));
    }
    List<PeerId> alive = mesh.alive().stream().sorted().toList();
    PeerId one = alive.get(random.below(alive.size()));
    if (random.chance(2) && mesh.canDoWithout(one)) {
      mesh.replaceDisk(one, newcomer + "-new-disk");
    } else if (random.chance(4) && mesh.canDoWithout(one)) {
      mesh.kill(one);
    } else if (random.chance(2) && mesh.canDoWithout(one)) {
      mesh.leave(one);
    }
    for (PeerId dead : mesh.dead().stream().sorted().toList()) {
      if (random.chance(5)) {
        mesh.revive(dead);
      }
    }
  }

  @Test
  void aNewPeerTakesOverItsShareAndNothingElseMoves() {
    ReplicaMoves mesh = new ReplicaMoves(32, new SeededRandom(7), "a", "b", "c", "d", "e");
    mesh.run(LONG);
    mesh.assertSettled();
    int before = mesh.copies();
    Map<GroupId, List<PeerId>> targets = targets(mesh);
    mesh.add("f", "zone-of-f");
    mesh.run(LONG);
    mesh.assertSettled();
    long news =
        targets(mesh).entrySet().stream()
            .mapToLong(group ->
                group.getValue().stream()
                    .filter(peer -> !targets.get(group.getKey()).contains(peer))
                    .count())
            .sum();
    assertEquals(news, mesh.copies() - before);
    assertTrue(news > 0 && news < 33, news + " copies for a sixth peer, 101 in all");
  }

  private static Map<GroupId, List<PeerId>> targets(ReplicaMoves mesh) {
    return mesh.directory().groups().keySet().stream()
        .collect(Collectors.toMap(group -> group, mesh.plan()::targetReplicas));
  }

  @Test
  void aShortAbsenceMovesNoReplica() {
    ReplicaMoves mesh = new ReplicaMoves(8, new SeededRandom(3), "a", "b", "c", "d");
    mesh.run(LONG);
    int before = mesh.copies();
    mesh.kill(A);
    mesh.run(20);
    mesh.revive(A);
    mesh.run(LONG);
    mesh.assertSettled();
    assertEquals(before, mesh.copies());
  }

  @Test
  void lostPeersKeepReplicasThatNobodyElseCanTake() {
    ReplicaMoves mesh = new ReplicaMoves(8, new SeededRandom(6), "a", "b", "c");
    mesh.run(SHORT);
    mesh.kill(B);
    mesh.run(LONG);
    mesh.assertSettled();
    assertEquals(Set.of(A, B, C), mesh.registered());
    mesh.directory().groups().values().forEach(it -> assertTrue(it.members().isVoter(B)));
    assertEquals(0, mesh.copies());

    mesh.add("d", "zone-of-d");
    mesh.run(LONG);
    mesh.assertSettled();
    assertEquals(List.of(), mesh.directory().groupsOf(B));
    assertEquals(Set.of(A, B, C, new PeerId("d")), mesh.registered());

    mesh.revive(B);
    mesh.run(LONG);
    mesh.assertSettled();
    assertTrue(mesh.directory().groupsOf(B).size() > 1, "the ring gives it replicas again");
  }

  @Test
  void disksCanBeReplacedOneAfterAnother() {
    ReplicaMoves mesh = new ReplicaMoves(8, new SeededRandom(5), "a", "b", "c");
    mesh.run(SHORT);
    for (String disk : List.of("a", "b", "c", "a2")) {
      mesh.replaceDisk(new PeerId(disk), disk + "2");
      mesh.run(SHORT);
      mesh.assertSettled();
      assertEquals(3, mesh.registered().size());
    }
  }

  @Test
  void aReplacedPeerDoesNotCountTowardsTheQuorum() {
    PeerId newC = new PeerId("c2");
    Map<PeerId, PeerStatus> peers =
        Map.of(A, PeerStatus.ACTIVE, B, PeerStatus.ACTIVE, newC, PeerStatus.ACTIVE);
    Membership members = new Membership(List.of(A, B, C), List.of(newC));
    Map<GroupId, GroupStatus> reports = report(A, members, true, Set.of(C, newC));
    Directory directory = directory(peers, members);
    assertEquals(
        Map.of(),
        new ReplicaPlan(directory, Set.of(A, C, newC), Set.of(), 1).steps(reports, Set.of()));
    assertEquals(
        Map.of(ONE, new ReplicaStep.RemoveVoter(C)),
        new ReplicaPlan(directory, Set.of(A, B, C, newC), Set.of(), 1)
            .steps(report(A, members, true, Set.of(B, C, newC)), Set.of()));
  }

  @Test
  void spreadsReplicasOverZones() {
    Map<PeerId, String> zones =
        IntStream.range(0, 9)
            .boxed()
            .collect(Collectors.toMap(i -> new PeerId("p" + i), i -> "zone-" + i % 3));
    Ring ring = Ring.of(zones);
    for (int group = 0; group <= 64; group++) {
      List<PeerId> replicas = ReplicaPlacement.of(new GroupId(group), ring);
      assertEquals(5, replicas.size());
      assertEquals(3, replicas.stream().map(zones::get).distinct().count(), replicas.toString());
    }
  }

  @Test
  void anyMajorityOfASmallMeshHoldsAMajorityOfEveryGroup() {
    List<Integer> replicas =
        IntStream.range(0, 8).mapToObj(n -> ReplicaPlacement.of(ONE, ring(n)).size()).toList();
    assertEquals(List.of(0, 1, 2, 3, 3, 5, 5, 5), replicas);
    for (int peers = 1; peers <= 6; peers++) {
      int lost = peers - Quorum.majority(peers);
      assertTrue(Quorum.isMajority(replicas.get(peers) - lost, replicas.get(peers)));
    }
  }

  private static Ring ring(int peers) {
    return Ring.of(
        IntStream.range(0, peers)
            .boxed()
            .collect(Collectors.toMap(i -> new PeerId("p" + i), i -> "zone")));
  }

  @Test
  void keepsTheLastVoterEvenIfItLeaves() {
    Directory directory = directory(Map.of(A, PeerStatus.LEAVING), Membership.of(List.of(A)));
    ReplicaPlan plan = new ReplicaPlan(directory, Set.of(A), Set.of(), 1);
    Map<GroupId, GroupStatus> reports = report(A, Membership.of(List.of(A)), true, Set.of());
    assertEquals(Map.of(), plan.steps(reports, Set.of()));
    assertEquals(Set.of(), plan.removable(reports));
  }

  @Test
  void keepsAVoterThatTheQuorumNeeds() {
    Membership members = Membership.of(List.of(A, B, C));
    Directory directory =
        directory(
            Map.of(A, PeerStatus.ACTIVE, B, PeerStatus.ACTIVE, C, PeerStatus.LEAVING), members);
    Map<GroupId, GroupStatus> reports = report(A, members, true, Set.of(B, C));
    assertEquals(
        Map.of(), new ReplicaPlan(directory, Set.of(A, C), Set.of(), 1).steps(reports, Set.of()));
    ReplicaPlan plan = new ReplicaPlan(directory, Set.of(A, B, C), Set.of(), 1);
    assertEquals(Map.of(ONE, new ReplicaStep.RemoveVoter(C)), plan.steps(reports, Set.of()));
    assertEquals(
        Map.of(),
        plan.steps(report(A, members, true, Set.of(C)), Set.of()),
        "b may be dead, its leader says");
  }

  @Test
  void waitsUntilTheLastChangeIsCommitted() {
    Membership members = Membership.of(List.of(A));
    Directory directory = directory(Map.of(A, PeerStatus.ACTIVE, B, PeerStatus.ACTIVE), members);
    ReplicaPlan plan = new ReplicaPlan(directory, Set.of(A, B), Set.of(), 1);
    assertEquals(Map.of(), plan.steps(report(A, members, false, Set.of()), Set.of()));
    assertEquals(
        Map.of(ONE, new ReplicaStep.AddLearner(B)),
        plan.steps(report(A, members, true, Set.of()), Set.of()));
  }

  @Test
  void removesALostVoterBeforeItPromotesTheLearner() {
    PeerId d = new PeerId("d");
    Membership members = new Membership(List.of(A, B, C), List.of(d));
    Directory directory =
        directory(
            Map.of(
                A,
                PeerStatus.ACTIVE,
                B,
                PeerStatus.ACTIVE,
                C,
                PeerStatus.ACTIVE,
                d,
                PeerStatus.ACTIVE),
            members);
    ReplicaPlan plan = new ReplicaPlan(directory, Set.of(A, B, d), Set.of(C), 1);
    assertEquals(Map.of(), plan.steps(report(A, members, true, Set.of(B)), Set.of()));
    assertEquals(
        Map.of(ONE, new ReplicaStep.RemoveVoter(C)),
        plan.steps(report(A, members, true, Set.of(B, d)), Set.of()));
  }

  @Test
  void keepsLeavingPeersRegisteredUntilEveryGroupHasReported() {
    Directory directory =
        directory(Map.of(A, PeerStatus.ACTIVE, B, PeerStatus.LEAVING), Membership.of(List.of(A)));
    ReplicaPlan plan = new ReplicaPlan(directory, Set.of(A, B), Set.of(), 1);
    assertEquals(Set.of(), plan.removable(Map.of()));
    Membership notYetRecorded = new Membership(List.of(A), List.of(B));
    assertEquals(Set.of(), plan.removable(report(A, notYetRecorded, true, Set.of())));
    assertEquals(Set.of(B), plan.removable(report(A, Membership.of(List.of(A)), true, Set.of())));
  }

  @Test
  void removesALostPeerAlthoughAGroupCannotReport() {
    Map<PeerId, PeerStatus> peers = Map.of(A, PeerStatus.ACTIVE, B, PeerStatus.LEAVING);
    Directory without = directory(peers, Membership.of(List.of(A)));
    assertEquals(Set.of(B), plan(without, B).removable(Map.of()));
    Membership notYetRecorded = new Membership(List.of(A), List.of(B));
    assertEquals(Set.of(), plan(without, B).removable(report(A, notYetRecorded, true, Set.of())));
    Directory with = directory(peers, Membership.of(List.of(A, B)));
    assertEquals(Set.of(), plan(with, B).removable(Map.of()));
  }

  private static ReplicaPlan plan(Directory directory, PeerId gone) {
    return new ReplicaPlan(directory, Set.of(A), Set.of(gone), 1);
  }

  @Test
  void aLeavingPeerDoesNotWaitForUnreachablePeers() {
    PeerId d = new PeerId("d");
    Map<PeerId, PeerStatus> peers =
        Map.of(
            A,
            PeerStatus.ACTIVE,
            B,
            PeerStatus.ACTIVE,
            C,
            PeerStatus.LEAVING,
            d,
            PeerStatus.ACTIVE);
    for (List<PeerId> learners : List.of(List.<PeerId>of(), List.of(d))) {
      Membership members = new Membership(List.of(A, B, C), learners);
      ReplicaPlan plan = new ReplicaPlan(directory(peers, members), Set.of(A, B, C), Set.of(), 1);
      assertEquals(
          Map.of(ONE, new ReplicaStep.RemoveVoter(C)),
          plan.steps(report(A, members, true, Set.of(B, C)), Set.of()));
      assertInstanceOf(
          ReplicaStep.TransferLeadership.class,
          plan.steps(report(C, members, true, Set.of(A, B)), Set.of()).get(ONE));
    }
  }

  @Test
  void aLeavingPeerKnowsWhenItIsStuck() {
    int[] stuck = {0};
    int[] left = {0};
    Seeds.run(
        30,
        seed -> {
          SeededRandom random = new SeededRandom(seed);
          String[] founders =
              IntStream.range(0, 3 + random.below(5)).mapToObj(i -> "p" + i).toArray(String[]::new);
          ReplicaMoves mesh = new ReplicaMoves(1 + random.below(4), random.fork(), founders);
          mesh.run(SHORT);
          PeerId leaver = new PeerId("p0");
          IntStream.range(1, founders.length)
              .filter(i -> random.chance(35))
              .forEach(i -> mesh.kill(new PeerId("p" + i)));
          mesh.leave(leaver);
          mesh.runForAShortAbsence();
          boolean registered = mesh.registered().contains(leaver);
          assertEquals(
              registered,
              registered
                  && DecommissionProgress.stuckReason(mesh.directory(), leaver, mesh.alive())
                      .isPresent(),
              () -> mesh.directory() + " with " + mesh.alive());
          (registered ? stuck : left)[0]++;
          return mesh.hash();
        });
    assertTrue(stuck[0] > 5 && left[0] > 5, stuck[0] + " stuck, " + left[0] + " left");
  }

  @Test
  void refusesAPlanWithoutCopies() {
    assertThrows(
        IllegalArgumentException.class,
        () -> new ReplicaPlan(Directory.EMPTY, Set.of(), Set.of(), 0));
  }

  private static Directory directory(Map<PeerId, PeerStatus> peers, Membership members) {
    TreeMap<PeerId, PeerEntry> registered = new TreeMap<>();
    peers.forEach((id, state) -> registered.put(id, new PeerEntry("host:1", "zone", state)));
    return new Directory(
        1, 1, registered, new TreeMap<>(Map.of(ONE, new GroupEntry("", members, 0))));
  }

  private static Map<GroupId, GroupStatus> report(
      PeerId leader, Membership members, boolean committed, Set<PeerId> caughtUp) {
    GroupStatus.Configuration configuration = new GroupStatus.Configuration(members, 0, committed);
    return Map.of(ONE, LeaderStatus.of(ONE, leader, configuration, caughtUp));
  }
}
