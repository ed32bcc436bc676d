package dev.mesh.peer.protocols;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.events.MeshEvent;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.state.HealthReport;
import dev.mesh.peer.state.PeerUpdate.DirectoryChanged;
import dev.mesh.peer.state.PeerUpdate.PeersStopping;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.HealthUpdate;
import dev.mesh.protocols.heartbeat.Heartbeat;
import dev.mesh.protocols.heartbeat.Incarnation;
import dev.mesh.protocols.heartbeat.PeerObservation;
import dev.mesh.protocols.reputation.ReputationEvent;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three peers' heartbeats in one actor system. */
class HeartbeatActorTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");

  /** Longer than any pause that is expected on a busy machine. */
  private static final Duration TIMEOUT = scaledSeconds(2);

  private static final Config CONFIG =
      ConfigFactory.parseString(
              "mesh.heartbeat { interval = 100ms, timeout = %dms }".formatted(TIMEOUT.toMillis()))
          .withFallback(ConfigFactory.load());

  private record Life(PeerId peer, long incarnation) {}

  private record Seen(PeerId at, PeerId subject, ReputationEvent event) {}

  private final ActorTestKit kit = ActorTestKit.create();
  private final Map<PeerId, Contact> contacts = new ConcurrentHashMap<>();
  private final Map<PeerId, PeerContext> peers = new ConcurrentHashMap<>();
  private final Map<PeerId, ActorRef<HeartbeatActor.Command>> actors = new ConcurrentHashMap<>();
  private final Map<PeerId, List<Life>> lost = new ConcurrentHashMap<>();

  private final List<Seen> witnessed = new CopyOnWriteArrayList<>();

  /** Peers that neither send nor receive. */
  private final Set<PeerId> cutOff = ConcurrentHashMap.newKeySet();

  @BeforeEach
  void start() {
    for (PeerId peer : List.of(A, B, C)) {
      lost.put(peer, new CopyOnWriteArrayList<>());
      start(peer, 1);
    }
    for (PeerId peer : List.of(A, B, C)) {
      await().until(() -> others(peer).allMatch(other -> healthAt(peer, other) == Health.UP));
    }
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private void start(PeerId peer, long incarnation) {
    PeerContext context =
        TestPeer.context(CONFIG, peer, incarnation, new PeerRefs(kit.system()), peer + ":1");
    peers.put(peer, context);
    register(peer, A, B, C);
    actors.put(
        peer,
        kit.spawn(
            HeartbeatActor.create(
                new HeartbeatActor.Environment(
                    context,
                    contacts::values,
                    to -> path(peer, to),
                    (subject, event, times) -> witnessed.add(new Seen(peer, subject, event)),
                    (failed, life) -> lost.get(peer).add(new Life(failed, life))))));
    contacts.put(peer, new Contact(peer, incarnation, peer + ":1"));
  }

  private Optional<ActorRef<HeartbeatActor.Command>> path(PeerId from, PeerId to) {
    return cutOff.contains(from) || cutOff.contains(to)
        ? Optional.empty()
        : Optional.ofNullable(actors.get(to));
  }

  private static Stream<PeerId> others(PeerId than) {
    return Stream.of(A, B, C).filter(peer -> !peer.equals(than));
  }

  private Health healthAt(PeerId at, PeerId of) {
    return peers.get(at).state().health().get(of);
  }

  private PeerObservation seenAt(PeerId at, PeerId of) {
    return peers.get(at).state().healthReport().observation(of).orElseThrow();
  }

  private void register(PeerId at, PeerId... registered) {
    TreeMap<PeerId, Directory.PeerEntry> registry = new TreeMap<>();
    for (PeerId peer : registered) {
      registry.put(peer, new Directory.PeerEntry(peer + ":1", "z", Directory.PeerStatus.ACTIVE));
    }
    peers
        .get(at)
        .updates()
        .publish(new DirectoryChanged(new Directory(1, 1, registry, new TreeMap<>())));
  }

  @Test
  void declaresASilentPeerFailed() {
    kit.stop(actors.get(C));
    await().until(() -> healthAt(A, C) == Health.FAILED && healthAt(B, C) == Health.FAILED);
    for (PeerId peer : List.of(A, B)) {
      assertTrue(lost.get(peer).contains(new Life(C, 1)), lost.toString());
      assertEquals(Map.of(C, 1L), report(peer).failedIncarnations());
      assertTrue(report(peer).unheard().get(peer).contains(C));
      assertTrue(Set.of(A, B).contains(seenAt(peer, C).by()));
    }
  }

  @Test
  void measuresHowLongAnswersTake() {
    await().until(() -> seenAt(A, B).latency().isPresent());
    assertTrue(seenAt(A, B).latency().get().compareTo(Duration.ZERO) > 0);
  }

  @Test
  void aPeerThatWasCutOffLearnsThatItWasDeclaredFailedAndRefutesIt() {
    cutOff.add(C);
    await().until(() -> healthAt(A, C) == Health.FAILED && healthAt(B, C) == Health.FAILED);
    cutOff.clear();
    await().until(() -> healthAt(A, C) == Health.UP && healthAt(B, C) == Health.UP);
    assertTrue(hasEvent(C, MeshEvent.FailureRefuted.class::isInstance));
    assertEquals(1, seenAt(A, C).incarnation().life());
    assertTrue(seenAt(A, C).incarnation().compareTo(Incarnation.first(1)) > 0);
    assertFalse(hasEvent(A, MeshEvent.FailureRefuted.class::isInstance));
  }

  @Test
  void reportsFalseAccusationsAndInvalidMessages() {
    HealthUpdate accusation = new HealthUpdate(C, Incarnation.first(1), Health.SUSPECT, B);
    fromB(accusation);
    await().until(() -> witnessed.contains(new Seen(A, B, ReputationEvent.FALSE_ACCUSATION)));
    assertFalse(refusedAtA());
    fromB(new HealthUpdate(C, Incarnation.first(9), Health.UP, B));
    await().until(() -> witnessed.contains(new Seen(A, B, ReputationEvent.REFUSED_MESSAGE)));
    await().until(this::refusedAtA);
    assertEquals(1, seenAt(A, C).incarnation().life(), "the message was ignored");
  }

  private void fromB(HealthUpdate update) {
    Heartbeat.Ping ping =
        new Heartbeat.Ping(B, Incarnation.first(1), 0, List.of(update), List.of());
    actors.get(A).tell(HeartbeatWire.of(ping));
  }

  private boolean refusedAtA() {
    return hasEvent(A, MeshEvent.PeerRefused.class::isInstance);
  }

  private boolean hasEvent(PeerId at, Predicate<MeshEvent.What> kind) {
    return peers.get(at).events().recent().events().stream()
        .anyMatch(event -> kind.test(event.what()));
  }

  private HealthReport report(PeerId at) {
    return peers.get(at).state().healthReport();
  }

  @Test
  void aNewIncarnationEndsTheEarlierOne() {
    kit.stop(actors.get(C));
    start(C, 2);
    await().until(() -> lost.get(A).contains(new Life(C, 1)));
    await().until(() -> healthAt(A, C) == Health.UP && seenAt(A, C).incarnation().life() == 2);
    assertEquals(Map.of(), report(A).failedIncarnations());
  }

  @Test
  void doesNotSuspectAPeerThatHasAnnouncedItsStopUntilItStartsAgain() {
    for (PeerId peer : List.of(A, B)) {
      peers.get(peer).updates().publish(new PeersStopping(Map.of(C, 1L)));
      await().until(() -> !report(peer).health().containsKey(C));
    }
    kit.stop(actors.get(C));
    await().during(TIMEOUT.plusMillis(500)).until(() -> !isSuspectedAtA(C));
    start(C, 2);
    await().until(() -> healthAt(A, C) == Health.UP && seenAt(A, C).incarnation().life() == 2);
  }

  private boolean isSuspectedAtA(PeerId peer) {
    return hasEvent(
        A, what -> what instanceof MeshEvent.PeerSuspected it && it.peer().equals(peer));
  }

  @Test
  void observesAPeerWhileItIsRegistered() {
    register(A, A, B);
    await().until(() -> !report(A).health().containsKey(C));
    register(A, A, B, C);
    await().until(() -> healthAt(A, C) == Health.UP);
    assertFalse(lost.get(A).contains(new Life(C, 1)), lost.toString());
  }
}
