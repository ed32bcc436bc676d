package dev.mesh.protocols.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.partition.PartitionJudge.ClusterMembers;
import dev.mesh.protocols.partition.PartitionJudge.Connectivity;
import dev.mesh.protocols.partition.PartitionJudge.Effect;
import dev.mesh.protocols.partition.PartitionJudge.Input;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests the partition judge of peer "a". */
class PartitionJudgeTest {
  private static final long READ_ONLY_AFTER_MILLIS = 100;
  private static final long AGREEMENT_MILLIS = 1000;

  private PartitionJudge judge =
      new PartitionJudge(new PeerId("a"), READ_ONLY_AFTER_MILLIS, AGREEMENT_MILLIS, 0);
  private final Map<PeerId, Set<PeerId>> unheard = new HashMap<>();
  private final Map<PeerId, Map<PeerId, Integer>> grades = new HashMap<>();
  private Set<PeerId> writable = Set.of();
  private Set<PeerId> registry = peers("a", "b", "c");
  private Set<PeerId> live = peers("0", "a", "b", "c", "d", "e");
  private Set<PeerId> members = registry;
  private Set<PeerId> unreachable = Set.of();
  private boolean inTouch = true;

  private static Set<PeerId> peers(String... names) {
    return Arrays.stream(names).map(PeerId::new).collect(Collectors.toSet());
  }

  private void unheard(String by, String... others) {
    unheard.put(new PeerId(by), peers(others));
  }

  private List<Effect> at(long nowMillis) {
    return judge.handle(
        new Input(
            nowMillis,
            registry,
            new Connectivity(live, unheard, grades, writable, inTouch),
            new ClusterMembers(members, unreachable)));
  }

  private void assertReadOnly(String why) {
    assertFalse(judge.verdict().writable());
    assertTrue(judge.verdict().why().contains(why), judge.verdict().why());
  }

  @Test
  void writesAsSoonAsAMajorityHearsEachOther() {
    unheard("a", "b", "c");
    at(5);
    assertReadOnly("1 of 3 registered peers");
    unheard("a", "c");
    assertEquals(List.of(new Effect.VerdictChanged(Verdict.WRITABLE)), at(6));
  }

  @Test
  void countsNobodyAsHeardBeforeHeartbeatsBegin() {
    live = Set.of();
    at(1);
    assertReadOnly("1 of 3 registered peers");
  }

  @Test
  void removesLostMembersOnceNothingChanges() {
    at(1);
    unheard("a", "c");
    assertEquals(List.of(), at(10));
    assertEquals(List.of(), at(1009));
    assertEquals(List.of(new Effect.RemoveMembers(peers("c"))), at(1010));
  }

  /** Runs the judge at its usual interval, and checks that it first removes "c" at the end. */
  private void assertRemovalComesAfter(long fromMillis, long waitMillis) {
    long end = fromMillis + waitMillis;
    for (long now = fromMillis; now < end; now += PartitionJudge.INTERVAL_MILLIS) {
      assertEquals(List.of(), at(now));
    }
    assertEquals(List.of(), at(end - 1));
    assertEquals(List.of(new Effect.RemoveMembers(peers("c"))), at(end));
  }

  @Test
  void waitsForAgreementAgainAfterItsOwnPause() {
    judge = new PartitionJudge(new PeerId("a"), READ_ONLY_AFTER_MILLIS, 7_500, 0);
    at(1);
    unheard("a", "c");
    at(10);
    assertRemovalComesAfter(20_000, 7_500);
  }

  @Test
  void removesNobodyJustAfterAPauseThatTheHeartbeatsHaveNotReported() {
    judge = new PartitionJudge(new PeerId("a"), READ_ONLY_AFTER_MILLIS, AGREEMENT_MILLIS, 800);
    at(1);
    unheard("a", "c");
    unheard("b", "c");
    at(10);
    assertRemovalComesAfter(11 + PartitionJudge.PAUSE_MILLIS, PartitionJudge.RETURN_GRACE_MILLIS);
  }

  @Test
  void takesTheRareInputsOfASettledJudgeForNoPause() {
    at(1);
    unheard("a", "c");
    unheard("b", "c");
    assertEquals(List.of(new Effect.RemoveMembers(peers("c"))), at(3001));
  }

  @Test
  void keepsANewcomerUntilHeartbeatsObserveIt() {
    members = peers("a", "b", "c", "f");
    at(1);
    registry = members;
    assertEquals(List.of(), at(5000));
    live = members;
    assertEquals(List.of(), at(5500));
    assertEquals(List.of(), at(9000));
  }

  @Test
  void removesAMemberAtOnceIfNobodyOnItsSideHearsIt() {
    at(1);
    unheard("a", "c");
    assertEquals(List.of(), at(10));
    unheard("b", "c");
    assertEquals(List.of(new Effect.RemoveMembers(peers("c"))), at(20));
  }

  @Test
  void keepsAMemberThatIsHeardAgainBeforeTheRemovalDelayIsOver() {
    judge = new PartitionJudge(new PeerId("a"), READ_ONLY_AFTER_MILLIS, AGREEMENT_MILLIS, 800);
    at(1);
    unheard("a", "c");
    unheard("b", "c");
    assertEquals(List.of(), at(100));
    assertEquals(List.of(), at(899));
    unheard.clear();
    assertEquals(List.of(), at(900));
    unheard("a", "c");
    unheard("b", "c");
    assertEquals(List.of(), at(1000));
    assertEquals(List.of(), at(1799));
    assertEquals(List.of(new Effect.RemoveMembers(peers("c"))), at(1800));
  }

  @Test
  void removesNobodyJustAfterItsReturnToTheMajoritySide() {
    unheard("a", "b", "c");
    unheard("b", "c");
    at(0);
    unheard("a", "c");
    assertEquals(List.of(new Effect.VerdictChanged(Verdict.WRITABLE)), at(1));
    assertRemovalComesAfter(1, PartitionJudge.RETURN_GRACE_MILLIS - 1);
  }

  @Test
  void turnsReadOnlyInAMinorityAndRemovesNobody() {
    at(1);
    unheard("a", "b", "c");
    assertEquals(List.of(), at(50));
    assertEquals(List.of(), at(149));
    assertEquals(1, at(150).size());
    assertReadOnly("only 1 of 3 registered peers are in reach; writes need 2");
    assertEquals(List.of(), at(100_000));
  }

  @Test
  void namesTheCutLinkThatKeepsItOutThoughItHearsAMajority() {
    registry = peers("0", "a", "b");
    unheard("0", "a");
    at(1);
    assertReadOnly("the link between this peer and 0 is cut");
    assertFalse(judge.verdict().leftOut(), "the cut may be short");
    assertEquals(peers("0", "b"), judge.side());
    at(1001);
    assertTrue(judge.verdict().leftOut());
  }

  @Test
  void staysReadOnlyWhileNoMajorityHearsEachOther() {
    registry = peers("a", "b", "c", "d", "e");
    unheard("a", "b");
    unheard("b", "c");
    unheard("c", "d");
    unheard("d", "e");
    unheard("e", "a");
    at(1);
    assertReadOnly("no majority of the 5 registered peers hear each other");
  }

  @Test
  void countsPeersAsSoonAsTheyAreRegistered() {
    registry = peers("a");
    unheard("a", "b", "c");
    at(1);
    assertEquals(Verdict.WRITABLE, judge.verdict());
    registry = peers("a", "b", "c");
    at(2);
    at(200);
    assertReadOnly("1 of 3");
  }

  @Test
  void admitsANewcomerThatHearsTheWholeMajoritySide() {
    registry = peers("b", "c", "d");
    unheard("a", "d");
    at(1);
    assertReadOnly("the link between this peer and d is cut");
    unheard("a");
    at(2);
    assertEquals(Verdict.WRITABLE, judge.verdict());
  }

  @Test
  void isReadOnlyAfterAPauseUntilAMajorityAnswers() {
    at(1);
    inTouch = false;
    at(2);
    assertReadOnly("paused");
    inTouch = true;
    at(3);
    assertEquals(Verdict.WRITABLE, judge.verdict());
  }

  @Test
  void turnsReadOnlyInTimeThoughLinksKeepChanging() {
    registry = peers("a", "b", "c", "d", "e");
    at(10);
    unheard("a", "b", "c", "d");
    at(60);
    unheard("a", "b", "c", "d", "e");
    at(110);
    at(160);
    assertReadOnly("1 of 5");
  }

  @Test
  void removesUnregisteredMembersThatTheClusterHasLost() {
    members = peers("a", "b", "c", "x", "y");
    unreachable = peers("x");
    at(1);
    assertEquals(List.of(new Effect.RemoveMembers(peers("x"))), at(1001));
  }

  /**
   * A member that Pekko's cluster considers unreachable keeps the cluster from admitting new
   * members. Only one member is removed, because often two members accuse each other.
   */
  @Test
  void removesOneMemberThatStaysUnreachableOnlyForPekkosCluster() {
    unreachable = peers("b", "c");
    at(1);
    for (long now = 500; now <= 10_000; now += 500) {
      assertEquals(List.of(), at(now));
    }
    assertEquals(List.of(new Effect.RemoveMembers(peers("c"))), at(10_001));
  }

  private void grade(String by, String other, int grade) {
    Map<PeerId, Integer> next = new HashMap<>(grades.getOrDefault(new PeerId(by), Map.of()));
    next.put(new PeerId(other), grade);
    grades.put(new PeerId(by), next);
  }

  @Test
  void removesTheUnsteadyMemberAndNotTheOneThatItCannotReach() {
    writable = registry;
    grade("a", "b", 3);
    grade("c", "b", 3);
    unreachable = peers("c");
    for (long now = 1; now <= 10_000; now += 500) {
      at(now);
    }
    assertEquals(List.of(new Effect.RemoveMembers(peers("b"))), at(10_001));
  }

  @Test
  void leavesRemovalsToThePeersWithBetterLinks() {
    writable = registry;
    grade("a", "b", 1);
    grade("a", "c", 1);
    unreachable = peers("c");
    at(1);
    for (long now = 500; now <= 20_000; now += 500) {
      assertEquals(List.of(), at(now));
    }
    assertEquals(Verdict.WRITABLE, judge.verdict());
  }

  @Test
  void prefersASoundMajorityToALargerSetWithBadLinks() {
    registry = peers("a", "b", "c", "d", "e");
    writable = registry;
    for (String sound : List.of("a", "b", "c")) {
      grade(sound, "d", 1);
      grade(sound, "e", 1);
    }
    unheard("a", "d", "e");
    at(1);
    assertEquals(peers("a", "b", "c"), judge.side());
  }

  @Test
  void letsAnUnsteadyPeerInWhenTheMajorityNeedsIt() {
    writable = peers("b", "c");
    grade("b", "a", 3);
    grade("c", "a", 3);
    at(1);
    assertReadOnly("the links of this peer lose packets");
    unheard("b", "c");
    at(2);
    assertEquals(Verdict.WRITABLE, judge.verdict());
  }

  @Test
  void keepsNobodyOutIfAllLinksAreBad() {
    writable = peers("b", "c");
    grade("a", "b", 3);
    grade("a", "c", 3);
    grade("b", "c", 2);
    at(1);
    assertEquals(Verdict.WRITABLE, judge.verdict());
  }

  @Test
  void refusesNegativeTimes() {
    assertThrows(
        IllegalArgumentException.class,
        () -> new PartitionJudge(new PeerId("a"), -1, AGREEMENT_MILLIS, 0));
  }
}
