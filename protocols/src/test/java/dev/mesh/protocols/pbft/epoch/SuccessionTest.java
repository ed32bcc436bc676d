package dev.mesh.protocols.pbft.epoch;

import static dev.mesh.protocols.pbft.epoch.InstantNetwork.FIRST;
import static dev.mesh.protocols.pbft.epoch.InstantNetwork.GROUP;
import static dev.mesh.protocols.pbft.epoch.InstantNetwork.LIMITS;
import static dev.mesh.protocols.pbft.epoch.InstantNetwork.roster;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.DiskRecord;
import dev.mesh.protocols.pbft.Pbft;
import dev.mesh.protocols.pbft.epoch.ChangeRefusedException.Reason;
import dev.mesh.protocols.pbft.epoch.InstantNetwork.Keys;
import dev.mesh.protocols.pbft.message.InvalidMessageException;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SuccessionTest {
  private final InstantNetwork net = new InstantNetwork();

  @BeforeEach
  void start() {
    net.start("a b c d e z");
    net.tick(1);
  }

  private SuccessionStatus status(String key) {
    return net.node(key).succession.status();
  }

  private Reason refusal(String approver, String replicas) {
    return assertThrows(ChangeRefusedException.class, () -> net.approve(approver, replicas))
        .reason();
  }

  @Test
  void aChangeNeedsNoTickIfNothingIsLost() {
    net.node("z").propose("1");
    net.approve("a b c", "b c d e");
    net.node("z").propose("2");
    assertEquals(1, status("z").epoch().number());
    assertEquals(List.of("1", "12"), net.node("z").answers);
  }

  @Test
  void sevenNewReplicasAnswerARequestThatTheOldOnesHaveRun() {
    net.start("f g h i j k");
    net.isLost = it -> it.message() instanceof Reply;
    net.node("z").propose("1");
    net.approve("a b c", "e f g h i j k");
    net.tick(3);
    assertEquals(Set.of(), status("a").pendingGroups());
    net.stop("a b c d");
    net.isLost = any -> false;
    net.tick(10);
    net.node("z").propose("2");
    assertEquals(List.of("1", "12"), net.node("z").answers);
  }

  @Test
  void aDeadPrimaryReturnsWithANewKey() {
    net.node("z").propose("1");
    net.stop("a");
    net.start("a2");
    net.approve("b c d", "a2 b c d");
    net.tick(3 * Pbft.TIMEOUT_TICKS);
    net.stop("b");
    net.node("z").propose("2");
    assertEquals(List.of("1", "12"), net.node("z").answers);
    assertEquals(Reason.RETIRED_KEY, refusal("c", "a b c d"));
  }

  @Test
  void aNewKeyFreesTheLaneWhoseNumbersAThiefHasUsedUp() {
    Bytes id = FIRST.groupId(GROUP);
    Keys stolen = new Keys(new PeerId("d"), FIRST.roster());
    net.node("a").receive("d", id, Request.sign(id, stolen, 0, Long.MAX_VALUE, Bytes.utf8("x")));
    net.start("d2");
    net.approve("a b c", "a b c d2");
    net.node("d2").propose("1");
    assertEquals(List.of("x1"), net.node("d2").answers);
  }

  @Test
  void aWithdrawalAfterALostDiskWaitsForTheGroup() {
    net.approve("d", "a b c e");
    net.isLost = any -> true;
    net.loseDisk("d");
    net.node("d").control(Succession::withdraw);
    assertFalse(status("d").isOwnOrdered());
  }

  @Test
  void aChangeWaitsForEveryNewKey() {
    net.approve("a b c d", "a b c f");
    net.tick(3);
    assertEquals(4, status("a").approvals().size());
    net.start("f");
    net.tick(1);
    assertEquals(roster("a b c f"), status("a").epoch().roster());
  }

  @Test
  void withdrawnAndCompetingApprovalsDoNotCount() {
    net.approve("a b", "a b c e");
    net.node("a").control(Succession::withdraw);
    net.approve("c", "a b c e");
    net.approve("d", "a b d e");
    assertEquals(0, status("a").epoch().number());
    net.approve("d", "a b c e");
    assertEquals(1, status("a").epoch().number());
  }

  @Test
  void aNewGroupIsHeldUntilTheWithdrawalIsOrderedEvenAfterARestart() {
    net.approve("a", "a b c e");
    net.isLost = any -> true;
    net.node("a").control(Succession::withdraw);
    net.start("a");
    net.node("a").control(it -> it.join("late"));
    assertEquals(Set.of("late"), status("a").heldGroups());
    net.isLost = any -> false;
    net.tick(5);
    assertEquals(Set.of(), status("a").heldGroups());
  }

  @Test
  void aRetiredReplicaDeletesItsStateAndNeverVotesAgain() {
    net.approve("a b c", "b c d e");
    net.tick(2);
    net.isLost = any -> true;
    net.start("a");
    assertEquals(List.of(DiskRecord.TOMBSTONE), net.node("a").read(FIRST.groupId(GROUP)));
    assertFalse(net.node("a").listensTo(FIRST.groupId(GROUP)));
  }

  @Test
  void retiredKeysCannotAnswerAClient() {
    net.start("a2 b2");
    net.approve("a b c", "a2 b2 c d");
    List<EpochEffect.Send> lost = new ArrayList<>();
    net.isLost = lost::add;
    net.node("z").propose("1");
    Request open = (Request) lost.get(0).message();
    Reply reply = new Reply(0, open.lane(), open.number(), Bytes.utf8("x"));
    List.of("a", "b").forEach(key -> net.node("z").receive(key, lost.get(0).id(), reply));
    assertEquals(List.of(), net.node("z").answers);
    List.of("a2", "b2").forEach(key -> net.node("z").receive(key, lost.get(0).id(), reply));
    assertEquals(List.of("x"), net.node("z").answers);
  }

  @Test
  void aLostDiskWithdrawsTheApprovalAndNeedsOnlyOneRecovery() {
    net.approve("d", "a b c e");
    net.loseDisk("d");
    net.tick(20);
    assertEquals(Map.of(), status("a").approvals());
    net.approve("a b c", "b c d e");
    assertEquals(1, status("d").epoch().number());
    assertTrue(net.node("d").member.status().orElseThrow().isVoting(new PeerId("d")));
  }

  @Test
  void aCertificateProvesOnlyItsOwnChangeAndSealsOnlyItsOwnEpoch() {
    net.approve("a b c", "b c d e");
    Link link = net.node("a").succession.chain().links().get(0);
    Link forged =
        new Link(new Change(1, roster("a b c e"), link.change().groups()), link.certificate());
    assertEquals(
        Optional.empty(), Chain.from(FIRST).extend(forged, LIMITS, net.node("a")::publicKeys));
    Epoch next = status("b").epoch();
    Bytes id = next.groupId(GROUP);
    Request seal = Request.seal(id, new Keys(new PeerId("c"), next.roster()), link.certificate());
    assertThrows(InvalidMessageException.class, () -> net.node("b").receive("c", id, seal));
  }

  @Test
  void refusesApprovalsThatCannotCount() {
    assertEquals(Reason.UNCHANGED, refusal("a", "a b c d"));
    assertEquals(Reason.NOT_A_REPLICA, refusal("z", "a b c e"));
    net.isLost = any -> true;
    net.tick(Pbft.TIMEOUT_TICKS + 1);
    assertEquals(Reason.NO_QUORUM, refusal("a", "a b c e"));
    net.isLost = it -> it.id().equals(FIRST.groupId(GROUP));
    net.tick(1);
    net.approve("a b c", "a b c e");
    assertEquals(Reason.UNFINISHED, refusal("a", "a b c f"));
  }
}
