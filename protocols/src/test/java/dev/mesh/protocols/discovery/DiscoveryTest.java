package dev.mesh.protocols.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.ClusterView.Standing;
import dev.mesh.protocols.discovery.Discovery.Effect;
import dev.mesh.protocols.discovery.Discovery.Input;
import dev.mesh.protocols.partition.Verdict;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests discovery as peer "a" runs it, unless a test says otherwise. */
class DiscoveryTest {
  private static final long TIMEOUT_MILLIS = 5_000;
  private static final FoundedMesh ABC = mesh("a", "b", "c");
  private static final ClusterReport OUTSIDE =
      new ClusterReport(false, List.of(), false, Optional.empty());

  @Test
  void abstainsWhileOthersMayCountItsOldVote() {
    Discovery core = discovery("c", ABC);
    core.handle(judged(Verdict.WRITABLE));
    core.handle(new Input.HelloReceived(0, hello("b", ABC, OUTSIDE)));
    assertEquals(Optional.of(peer("b")), vote(core.handle(new Input.Tick(10))));
    core.handle(new Input.HelloReceived(100, hello("a", ABC, OUTSIDE)));
    assertEquals(Optional.empty(), vote(core.handle(new Input.Tick(110))));
    core.handle(new Input.HelloReceived(5_050, hello("a", ABC, OUTSIDE)));
    assertEquals(Optional.empty(), vote(core.handle(new Input.Tick(5_060))));
    core.handle(new Input.HelloReceived(5_150, hello("a", ABC, OUTSIDE)));
    assertEquals(Optional.of(peer("a")), vote(core.handle(new Input.Tick(5_160))));
  }

  @Test
  void leavesAMinorityClusterForTheClusterOfTheMajority() {
    Discovery core = discovery("a", ABC);
    core.handle(clusterChanged(peers("a"), peers("a")));
    Hello other = hello("b", ABC, clusterOf(false, "b", "c"));
    assertEquals(0, restarts(core.handle(new Input.HelloReceived(100, other))));
    assertEquals(0, restarts(core.handle(new Input.HelloReceived(5_099, other))));
    assertEquals(1, restarts(core.handle(new Input.HelloReceived(5_100, other))));
    assertEquals(0, restarts(core.handle(new Input.HelloReceived(5_200, other))), "only once");
  }

  @Test
  void leavesForNoClusterOfWhichItHasOnlyAnOldHello() {
    Discovery core = discovery("a", ABC);
    core.handle(clusterChanged(peers("a"), peers("a")));
    Hello last = hello("b", ABC, clusterOf(true, "a", "b"));
    core.handle(new Input.HelloReceived(100, last));
    core.handle(new Input.HelloReceived(2_000, last));
    for (long millis = 2_000; millis < 4 * TIMEOUT_MILLIS; millis += 500) {
      assertEquals(0, restarts(core.handle(new Input.Tick(millis))));
    }
  }

  @Test
  void neitherGreetsNorAnswersWhileItExits() {
    Discovery core = discovery("a", ABC);
    Hello asking = asking("b", "mesh", Hello.PROTOCOL_VERSION);
    assertEquals(1, hellos(core.handle(new Input.HelloReceived(0, asking))));
    core.handle(new Input.Exiting());
    assertEquals(0, hellos(core.handle(new Input.HelloReceived(100, asking))));
    assertEquals(0, hellos(core.handle(new Input.Tick(200))));
  }

  @Test
  void followsARestartedFounderThoughItsEarlierIncarnationIsStillAMember() {
    FoundedMesh foundedByB = mesh("b");
    Discovery core = discovery("a", foundedByB);
    core.handle(clusterChanged(peers("a", "b"), peers("a")));
    Hello restarted = hello("b", foundedByB, clusterOf(false, "b"));
    core.handle(new Input.HelloReceived(100, restarted));
    assertEquals(1, restarts(core.handle(new Input.HelloReceived(5_200, restarted))));
  }

  @Test
  void formsNoSecondClusterWhileTheHellosOfALiveMemberLag() {
    Discovery core = joining();
    assertEquals(Optional.empty(), voteBesideC(core, 20_000));
    assertEquals(Optional.of(peer("a")), voteBesideC(core, 10 * TIMEOUT_MILLIS));
  }

  @Test
  void votesAtOnceWhenTheOnlyMemberIsLost() {
    Discovery core = joining();
    core.handle(new Input.PartitionJudged(0, Verdict.WRITABLE, Set.copyOf(peers("a", "c"))));
    assertEquals(Optional.of(peer("a")), voteBesideC(core, 20_000));
  }

  @Test
  void isPatientWithALostMemberAndWithItsJoinOnceHellosHaveLagged() {
    Discovery core = joining();
    core.handle(new Input.Tick(6_000));
    Hello member = hello("b", ABC, clusterOf(false, "b"));
    assertEquals(0, joins(core.handle(new Input.HelloReceived(6_000, member))));
    assertEquals(1, joins(core.handle(new Input.HelloReceived(20_000, member))));
    core.handle(new Input.PartitionJudged(20_000, Verdict.WRITABLE, Set.copyOf(peers("a", "c"))));
    assertEquals(Optional.empty(), voteBesideC(core, 40_000));
  }

  @Test
  void aNewMemberGivesTheOthersTimeToLearnOfIt() {
    Discovery core = joining();
    core.handle(clusterChanged(peers("a", "b"), peers("a", "b")));
    Hello stale = hello("b", ABC, clusterOf(false, "b", "c"));
    for (long millis : List.of(100, 20_000, 10 * (int) TIMEOUT_MILLIS)) {
      assertEquals(0, restarts(core.handle(new Input.HelloReceived(millis, stale))));
    }
    assertEquals(1, restarts(core.handle(new Input.HelloReceived(11 * TIMEOUT_MILLIS, stale))));
  }

  @Test
  void aNewMemberLeavesSoonIfItWasKnownAndIsRemoved() {
    Discovery core = joining();
    core.handle(clusterChanged(peers("a", "b"), peers("a", "b")));
    core.handle(new Input.HelloReceived(50, hello("b", ABC, clusterOf(true, "a", "b"))));
    Hello without = hello("b", ABC, clusterOf(false, "b", "c"));
    core.handle(new Input.HelloReceived(100, without));
    assertEquals(1, restarts(core.handle(new Input.HelloReceived(5_100, without))));
  }

  @Test
  void answersOnlyWithNewsWhileItGreetsAtEachTick() {
    Discovery core = discovery("a", ABC);
    Input question = new Input.HelloReceived(1, asking("b", "mesh", Hello.PROTOCOL_VERSION));
    assertEquals(1, hellos(core.handle(question)));
    core.handle(new Input.Tick(1));
    assertEquals(0, hellos(core.handle(question)));
    core.handle(clusterChanged(peers("a"), peers("a")));
    assertEquals(1, hellos(core.handle(question)));
  }

  /** Returns a peer that has just begun to join the cluster of "b". */
  private static Discovery joining() {
    Discovery core = discovery("a", ABC);
    core.handle(judged(Verdict.WRITABLE));
    Hello member = hello("b", ABC, clusterOf(false, "b"));
    assertEquals(1, joins(core.handle(new Input.HelloReceived(0, member))));
    return core;
  }

  private static Optional<PeerId> voteBesideC(Discovery core, long nowMillis) {
    core.handle(new Input.Tick(nowMillis));
    core.handle(new Input.HelloReceived(nowMillis, hello("c", ABC, OUTSIDE)));
    return vote(core.handle(new Input.Tick(nowMillis)));
  }

  @Test
  void staysWhileTheOtherClusterStillIncludesIt() {
    Discovery core = discovery("a", ABC);
    core.handle(clusterChanged(peers("a", "b", "c"), peers("a")));
    Hello other = hello("b", ABC, clusterOf(true, "b", "c"));
    core.handle(new Input.HelloReceived(100, other));
    assertEquals(0, restarts(core.handle(new Input.HelloReceived(9_000, other))));
  }

  @Test
  void staysOutsideWhileTheMajorityWouldRemoveItAgain() {
    Discovery core = discovery("a", ABC);
    Hello member = hello("b", ABC, clusterOf(false, "b", "c"));
    core.handle(judged(Verdict.readOnly("the link to c is cut")));
    assertEquals(0, joins(core.handle(new Input.HelloReceived(100, member))));
    assertTrue(core.status().contains("the link to c is cut"), core.status());
    assertEquals(1, joins(core.handle(judged(Verdict.WRITABLE))));
  }

  @Test
  void waitsForAMajorityAfterItsRemoval() {
    Discovery core = discovery("a", ABC);
    ClusterView removed = new ClusterView(Standing.REMOVED, Set.of(), Set.of());
    assertEquals(0, restarts(core.handle(new Input.ClusterChanged(0, removed))));
    assertTrue(core.status().contains("removed"), core.status());
    assertEquals(1, restarts(core.handle(new Input.QuarantinedBy("b:1"))));
  }

  @Test
  void ignoresAQuarantineWhileItHasTheMajority() {
    Discovery core = discovery("a", ABC);
    core.handle(clusterChanged(peers("a", "b"), peers("a", "b")));
    assertEquals(0, restarts(core.handle(new Input.QuarantinedBy("c:1"))));
  }

  @Test
  void restartsOnceIfItMustWaitOutsideAfterItsOwnQuarantine() {
    Discovery core = discovery("a", ABC);
    Verdict cut = Verdict.readOnly("the link to c is cut");
    assertEquals(0, restarts(core.handle(judged(cut))));
    core.handle(new Input.HasQuarantined("c:1"));
    assertEquals(0, restarts(core.handle(judged(Verdict.WRITABLE))));
    assertEquals(1, restarts(core.handle(judged(cut))));
    assertEquals(0, restarts(core.handle(judged(cut))));
  }

  @Test
  void staysInItsClusterAfterItsOwnQuarantine() {
    Discovery core = discovery("a", ABC);
    core.handle(clusterChanged(peers("a", "b"), peers("a", "b")));
    core.handle(new Input.HasQuarantined("c:1"));
    assertEquals(0, restarts(core.handle(judged(Verdict.readOnly("b is out of reach")))));
    // Pekko shows a removed member like one that has not joined, until its cluster has stopped.
    assertEquals(0, restarts(core.handle(new Input.ClusterChanged(0, ClusterView.OUTSIDE))));
  }

  @Test
  void refusesStrangersOnceAndAnswersThem() {
    Discovery core = discovery("a", ABC);
    Hello otherName = asking("b", "other", Hello.PROTOCOL_VERSION);
    List<Effect> effects = core.handle(new Input.HelloReceived(1, otherName));
    assertTrue(refusal(effects).contains("'other'"), refusal(effects));
    assertEquals(1, hellos(effects), "the answer lets the stranger refuse this peer in turn");
    assertEquals("", refusal(core.handle(new Input.HelloReceived(2, otherName))), "only once");
    Hello otherVersion = asking("b", "mesh", 99);
    assertTrue(
        refusal(core.handle(new Input.HelloReceived(3, otherVersion)))
            .contains("protocol version 99"));
    Hello otherMesh = hello("x", mesh("x", "y"), OUTSIDE);
    assertTrue(refusal(core.handle(new Input.HelloReceived(4, otherMesh))).contains("{x, y}"));
    assertEquals(List.of(), core.contacts());
  }

  @Test
  void aMeshFoundedAtLevel2SaysAVersionThatOnlyNewerPeersSpeak() {
    Discovery core = discovery("a", ABC);
    core.handle(new Input.FoundedAt(1));
    assertEquals(4, versionOfAnswer(core, 4));
    core.handle(new Input.FoundedAt(2));
    assertEquals(5, versionOfAnswer(core, 4));
    assertEquals(4, versionOfAnswer(discovery("c", ABC), 5));
  }

  private static int versionOfAnswer(Discovery core, int askedWith) {
    List<Effect> effects = core.handle(new Input.HelloReceived(1, asking("b", "mesh", askedWith)));
    assertEquals("", refusal(effects));
    return ((Effect.SendHello) effects.get(effects.size() - 1)).hello().protocolVersion();
  }

  @Test
  void namesPeersOfAnotherReleaseUntilTheyAreUpgradedOrSilent() {
    Discovery core = discovery("a", ABC);
    core.handle(new Input.HelloReceived(1, asking("b", "mesh", 3)));
    core.handle(new Input.HelloReceived(1, asking("c", "mesh", 3)));
    String status = core.otherReleases().orElseThrow();
    assertTrue(status.contains("[b, c]") && status.contains("stop all peers"), status);
    core.handle(new Input.HelloReceived(2, hello("b", ABC, OUTSIDE)));
    assertTrue(core.otherReleases().orElseThrow().contains("[c]"));
    core.handle(new Input.Tick(2 + TIMEOUT_MILLIS));
    assertEquals(Optional.empty(), core.otherReleases());
  }

  @Test
  void stopsWhenTheOthersHaveForgottenIt() {
    FoundedMesh withoutAAndB = ABC.without(peers("a", "b"));
    List<Effect> effects =
        discovery("a", ABC).handle(new Input.HelloReceived(1, hello("c", withoutAAndB, OUTSIDE)));
    assertInstanceOf(Effect.ForgottenByMesh.class, effects.get(0));
  }

  @Test
  void followsPeersThatHaveForgottenOthers() {
    FoundedMesh withoutB = ABC.without(peers("b"));
    assertEquals(
        List.of(new Effect.FollowGeneration(withoutB)),
        discovery("a", ABC).handle(new Input.HelloReceived(1, hello("c", withoutB, OUTSIDE))));
  }

  @Test
  void keepsItsGenerationWhileItHasTheMajority() {
    Discovery core = discovery("a", ABC);
    core.handle(clusterChanged(peers("a", "b"), peers("a", "b")));
    Hello other = hello("c", ABC.without(peers("a", "b")), OUTSIDE);
    String why = refusal(core.handle(new Input.HelloReceived(1, other)));
    assertTrue(why.contains("a majority of the mesh is here"), why);
  }

  @Test
  void refusesAForgottenPeerAndAnswersSoThatItLearnsWhy() {
    Discovery core = discovery("a", ABC.without(peers("b", "c")));
    List<Effect> effects =
        core.handle(new Input.HelloReceived(1, asking("b", "mesh", Hello.PROTOCOL_VERSION)));
    assertTrue(refusal(effects).contains("has forgotten it"), refusal(effects));
    assertEquals(1, hellos(effects));
  }

  @Test
  void refusesACopyOfItsOwnDataFolder() {
    Contact twin = new Contact(peer("a"), 9, "elsewhere:1");
    List<Effect> effects =
        discovery("a", ABC).handle(new Input.HelloReceived(1, hello(twin, ABC, OUTSIDE)));
    assertTrue(refusal(effects).contains("data folder was copied"), refusal(effects));
  }

  @Test
  void learnsTheLatestContactOfAPeerFromOthers() {
    Discovery core = discovery("a", Optional.empty());
    Contact earlier = new Contact(peer("c"), 5, "c:1");
    Contact later = new Contact(peer("c"), 6, "c:2");
    Hello hello = hello(contact("b"), ABC, OUTSIDE, later, earlier);
    List<Effect> effects = core.handle(new Input.HelloReceived(1, hello));
    assertTrue(effects.contains(new Effect.ContactLearned(later)));
    assertFalse(effects.contains(new Effect.ContactLearned(earlier)));
    assertTrue(core.contacts().contains(later));
  }

  @Test
  void greetsFewContactsOnceItIsSettled() {
    Discovery core = discovery("a", ABC);
    for (int i = 0; i < 20; i++) {
      Hello hello = hello(contact("b"), ABC, OUTSIDE, contact("p" + i));
      core.handle(new Input.HelloReceived(1, hello));
    }
    assertEquals(21, hellos(core.handle(new Input.Tick(2))));
    core.handle(clusterChanged(peers("a", "b", "c"), peers("a", "b", "c")));
    assertEquals(3, hellos(core.handle(new Input.Tick(4))));
  }

  @Test
  void dropsOnlyTheContactsOfPeersThatHaveLeft() {
    Discovery core = discovery("a", ABC);
    Contact[] others = {contact("c"), contact("joining"), contact("left")};
    core.handle(new Input.HelloReceived(0, hello(contact("b"), ABC, OUTSIDE, others)));
    core.handle(new Input.RegistryChanged(Set.copyOf(peers("a", "b", "c"))));
    core.handle(new Input.Tick(10_000));
    assertEquals(4, core.contacts().size(), "an unsettled peer may have an old registry");
    core.handle(clusterChanged(peers("a", "b", "joining"), peers("a", "b")));
    core.handle(new Input.HelloReceived(20_000, hello("new", ABC, OUTSIDE)));
    List<Effect> effects = core.handle(new Input.Tick(20_000));
    assertEquals(new Effect.ContactDropped(contact("left")), effects.get(0));
    assertEquals(
        peers("b", "c", "joining", "new"), core.contacts().stream().map(Contact::peer).toList());
  }

  @Test
  void greetsAVacantSeedEverMoreRarelyAndAFormerMemberNever() {
    Discovery core =
        new Discovery(
            contact("a"),
            new DiscoverySettings("mesh", List.of("seed:1"), List.of("member:1"), 3_000, false),
            new Random(1)::nextInt,
            announcement(peer("a"), ABC),
            List.of());
    assertEquals(2, hellos(core.handle(new Input.Tick(0))));
    core.handle(clusterChanged(peers("a", "b"), peers("a", "b")));
    List<Integer> seconds =
        IntStream.range(0, 2_000)
            .filter(second -> hellos(core.handle(new Input.Tick(1_000L * second))) > 0)
            .boxed()
            .toList();
    assertEquals(List.of(0, 3, 9, 21, 45, 93, 189, 381, 765, 1365, 1965), seconds);
  }

  @Test
  void doesNotTalkToItself() {
    Discovery core = discovery("a", Optional.of(ABC), "a:1", "alias-of-a:1");
    Hello own = asking("a", "mesh", Hello.PROTOCOL_VERSION);
    assertEquals(List.of(), core.handle(new Input.HelloReceived(1, own)));
    assertEquals(1, hellos(core.handle(new Input.Tick(2))), "to the alias, which may be a peer");
  }

  private static Discovery discovery(String self, FoundedMesh mesh) {
    return discovery(self, Optional.of(mesh));
  }

  private static Discovery discovery(String self, Optional<FoundedMesh> mesh, String... seeds) {
    return new Discovery(
        new Contact(peer(self), 7, self + ":1"),
        new DiscoverySettings("mesh", List.of(seeds), TIMEOUT_MILLIS),
        new Random(1)::nextInt,
        new Announcement(peer(self), 3, Optional.empty(), Optional.empty(), mesh),
        List.of());
  }

  private static Hello hello(String sender, FoundedMesh mesh, ClusterReport report) {
    return hello(contact(sender), mesh, report);
  }

  private static Hello hello(
      Contact sender, FoundedMesh mesh, ClusterReport report, Contact... contacts) {
    return new Hello(
        "mesh",
        Hello.PROTOCOL_VERSION,
        sender,
        false,
        announcement(sender.peer(), mesh),
        report,
        List.of(contacts));
  }

  /** Returns a hello that wants an answer. */
  private static Hello asking(String sender, String meshName, int version) {
    return new Hello(
        meshName,
        version,
        contact(sender),
        true,
        announcement(peer(sender), ABC),
        OUTSIDE,
        List.of());
  }

  private static Announcement announcement(PeerId peer, FoundedMesh mesh) {
    return new Announcement(peer, 3, Optional.empty(), Optional.empty(), Optional.of(mesh));
  }

  private static ClusterReport clusterOf(boolean includesReceiver, String... members) {
    return new ClusterReport(true, peers(members), includesReceiver, Optional.empty());
  }

  private static Input clusterChanged(List<PeerId> members, List<PeerId> reachable) {
    return new Input.ClusterChanged(
        0, new ClusterView(Standing.MEMBER, Set.copyOf(members), Set.copyOf(reachable)));
  }

  private static Input judged(Verdict verdict) {
    return new Input.PartitionJudged(0, verdict, Set.copyOf(peers("a", "b", "c")));
  }

  private static Optional<PeerId> vote(List<Effect> effects) {
    return effects.stream()
        .filter(Effect.SendHello.class::isInstance)
        .map(effect -> ((Effect.SendHello) effect).hello().cluster().vote())
        .findFirst()
        .orElseThrow();
  }

  private static long restarts(List<Effect> effects) {
    return count(effects, Effect.RestartSystem.class);
  }

  private static long joins(List<Effect> effects) {
    return count(effects, Effect.JoinCluster.class);
  }

  private static long hellos(List<Effect> effects) {
    return count(effects, Effect.SendHello.class);
  }

  private static long count(List<Effect> effects, Class<? extends Effect> type) {
    return effects.stream().filter(type::isInstance).count();
  }

  private static String refusal(List<Effect> effects) {
    return effects.stream()
        .filter(Effect.PeerRefused.class::isInstance)
        .map(effect -> ((Effect.PeerRefused) effect).message())
        .findFirst()
        .orElse("");
  }

  private static FoundedMesh mesh(String... ids) {
    return FoundedMesh.by(FoundingSet.of(peers(ids)));
  }

  private static List<PeerId> peers(String... ids) {
    return Stream.of(ids).map(PeerId::new).toList();
  }

  private static PeerId peer(String id) {
    return new PeerId(id);
  }

  private static Contact contact(String id) {
    return new Contact(peer(id), 1, id + ":1");
  }
}
