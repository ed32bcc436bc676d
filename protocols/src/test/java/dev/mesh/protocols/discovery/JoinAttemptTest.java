package dev.mesh.protocols.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.Discovery.Effect;
import dev.mesh.protocols.discovery.Discovery.Input;
import dev.mesh.protocols.partition.Verdict;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** When the peer a, with the seeds a, b and c, gives up and when it waits. */
class JoinAttemptTest {
  private static final long TIMEOUT = 3_000;
  private static final Optional<FoundedMesh> NEW = Optional.empty();
  private static final Optional<FoundedMesh> ABC = mesh("a", "b", "c");
  private static final int VERSION = Hello.PROTOCOL_VERSION;

  @Test
  void waitsForASilentSeedAndNamesIt() {
    Discovery core = discovery(NEW, false);
    core.handle(refused("b", false));
    assertFalse(givesUp(core, TIMEOUT));
    assertTrue(core.obstacles().startsWith("; b differs; no answer from c:1 ("), core.obstacles());
  }

  @Test
  void givesUpOnceWhenAllSeedsHaveRefusedForAContactTimeout() {
    Discovery core = discovery(NEW, false);
    core.handle(refused("b", false));
    core.handle(new Input.HelloReceived(0, hello("c", "other", VERSION, NEW, false)));
    assertFalse(givesUp(core, TIMEOUT - 1));
    assertTrue(givesUp(core, TIMEOUT));
    assertFalse(givesUp(core, TIMEOUT + 1));
  }

  @Test
  void givesUpWhenTheRunningClusterRefusesAlthoughASeedIsSilent() {
    Discovery core = discovery(ABC, false);
    core.handle(refused("b", true));
    assertTrue(givesUp(core, TIMEOUT));
  }

  @Test
  void waitsWhileAnotherMemberOfTheClusterAccepts() {
    Discovery core = discovery(ABC, false);
    core.handle(refused("b", true));
    core.handle(new Input.HelloReceived(1, hello("c", "mesh", VERSION, ABC, true)));
    assertFalse(givesUp(core, TIMEOUT));
  }

  @Test
  void forgetsARefusalThatIsNotRepeated() {
    Discovery core = discovery(NEW, false);
    core.handle(refused("b", true));
    assertFalse(givesUp(core, 10 * TIMEOUT));
  }

  @Test
  void ignoresTheRefusalOfAStranger() {
    Discovery core = discovery(NEW, false);
    core.handle(refused("x", true));
    assertFalse(givesUp(core, TIMEOUT));
  }

  @Test
  void neitherAMemberNorAMeshOfOneGivesUp() {
    Discovery member = discovery(ABC, false);
    member.handle(aloneInCluster());
    for (Discovery core : List.of(member, discovery(mesh("a"), false))) {
      core.handle(refused("b", true));
      core.handle(refused("c", true));
      assertFalse(givesUp(core, TIMEOUT));
    }
  }

  @Test
  void onlyANewPeerGivesUpOnAnotherRelease() {
    for (Optional<FoundedMesh> own : List.of(NEW, ABC)) {
      Discovery core = discovery(own, false);
      core.handle(new Input.HelloReceived(0, hello("b", "mesh", VERSION - 1, ABC, true)));
      core.handle(new Input.HelloReceived(0, hello("c", "mesh", VERSION - 1, ABC, true)));
      assertEquals(own.isEmpty(), givesUp(core, TIMEOUT));
    }
  }

  @Test
  void aFollowerFormsNoCluster() {
    for (boolean isFollower : List.of(false, true)) {
      Discovery core = discovery(mesh("a"), isFollower);
      core.handle(new Input.PartitionJudged(0, Verdict.WRITABLE, Set.of(new PeerId("a"))));
      assertEquals(
          !isFollower, has(core.handle(new Input.Tick(TIMEOUT)), Effect.FormCluster.class));
    }
  }

  @Test
  void aLoneFollowerYieldsToTheClusterOfARestartedApplication() {
    Discovery core = discovery(ABC, true);
    core.handle(aloneInCluster());
    Hello restarted = hello("b", "mesh", VERSION, ABC, true);
    core.handle(new Input.HelloReceived(0, restarted));
    Effect.SendHello sent = (Effect.SendHello) core.handle(new Input.Tick(1)).get(0);
    assertEquals(List.of(), sent.hello().cluster().registered());
    List<Effect> later = core.handle(new Input.HelloReceived(TIMEOUT, restarted));
    assertTrue(has(later, Effect.RestartSystem.class));
  }

  private static Discovery discovery(Optional<FoundedMesh> mesh, boolean isFollower) {
    Discovery core =
        new Discovery(
            contact("a"),
            new DiscoverySettings(
                "mesh", List.of("a:1", "b:1", "c:1"), List.of(), TIMEOUT, isFollower),
            new Random(1)::nextInt,
            announcement("a", mesh),
            List.of());
    core.handle(new Input.Tick(0));
    return core;
  }

  private static boolean givesUp(Discovery core, long nowMillis) {
    return has(core.handle(new Input.Tick(nowMillis)), Effect.GiveUp.class);
  }

  private static boolean has(List<Effect> effects, Class<? extends Effect> type) {
    return effects.stream().anyMatch(type::isInstance);
  }

  private static Input refused(String by, boolean isFinal) {
    return new Input.Refused(0, new Refusal(by + ":1", by + " differs", isFinal), false);
  }

  private static Input aloneInCluster() {
    Set<PeerId> self = Set.of(new PeerId("a"));
    return new Input.ClusterChanged(0, new ClusterView(ClusterView.Standing.MEMBER, self, self));
  }

  private static Hello hello(
      String sender, String name, int version, Optional<FoundedMesh> mesh, boolean isMember) {
    ClusterReport cluster =
        new ClusterReport(isMember, List.of(new PeerId(sender)), false, Optional.empty());
    return new Hello(
        name, version, contact(sender), false, announcement(sender, mesh), cluster, List.of());
  }

  private static Announcement announcement(String peer, Optional<FoundedMesh> mesh) {
    return new Announcement(new PeerId(peer), 3, Optional.empty(), Optional.empty(), mesh);
  }

  private static Contact contact(String peer) {
    return new Contact(new PeerId(peer), 1, peer + ":1");
  }

  private static Optional<FoundedMesh> mesh(String... founders) {
    return Optional.of(
        FoundedMesh.by(FoundingSet.of(Stream.of(founders).map(PeerId::new).toList())));
  }
}
