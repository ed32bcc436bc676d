package dev.mesh.peer.protocols;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import com.typesafe.config.ConfigFactory;
import dev.mesh.persistence.serialization.MeshSerializer;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.clock.ClockMessage;
import dev.mesh.protocols.discovery.Announcement;
import dev.mesh.protocols.discovery.ClusterReport;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.FoundingSet;
import dev.mesh.protocols.discovery.Hello;
import dev.mesh.protocols.gossip.AppEntry;
import dev.mesh.protocols.gossip.GossipMessage;
import dev.mesh.protocols.gossip.GossipTree;
import dev.mesh.protocols.gossip.HashPrefix;
import dev.mesh.protocols.gossip.Load;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.gossip.Stamp;
import dev.mesh.protocols.gossip.Version;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.HealthUpdate;
import dev.mesh.protocols.heartbeat.Heartbeat;
import dev.mesh.protocols.heartbeat.Incarnation;
import dev.mesh.protocols.heartbeat.LinkReport;
import dev.mesh.protocols.overlay.Candidate;
import dev.mesh.protocols.overlay.OverlayMessage;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Messages between peers survive serialization, and keep to the sizes that the cores assume. */
class WireMessagesTest {
  /** The system of an application that refuses unknown fields in its own messages. */
  static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseString(
              "pekko.serialization.jackson.deserialization-features.FAIL_ON_UNKNOWN_PROPERTIES = on"));

  private static final int ENVELOPE_BYTES = 17;

  /** The fields that are maps, and not records. */
  private static final Set<String> MAPS = Set.of("grades", "opinions", "parts");

  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final Incarnation LIFE = new Incarnation(1_700_000_000_000L, 3);
  private static final HealthUpdate ACCUSED = new HealthUpdate(B, LIFE, Health.SUSPECT, A);
  private static final LinkReport REPORT = new LinkReport(A, 7, 1, Set.of(B), true, Map.of(B, 2));
  private static final Candidate CANDIDATE = new Candidate(A, 7, "host:1", "zone");
  private static final FoundingSet AB = FoundingSet.of(List.of(A, B));

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  static Stream<WireMessage> messages() {
    return Stream.of(
        greeting(Optional.empty(), Optional.empty()),
        greeting(Optional.of(AB), Optional.of(FoundedMesh.by(AB))),
        new HeartbeatWire.Pinged(new Heartbeat.Ping(A, LIFE, 5, List.of(ACCUSED), List.of())),
        new HeartbeatWire.Ponged(new Heartbeat.Pong(A, LIFE, 5, List.of(), List.of(REPORT))),
        new HeartbeatWire.Asked(new Heartbeat.AskConfirmation(A, LIFE, B, LIFE)),
        new HeartbeatWire.Confirmed(new Heartbeat.Confirmation(A, LIFE, B, LIFE, true)),
        ClockWire.of(new ClockMessage.Probe(A, -5)),
        ClockWire.of(new ClockMessage.Reading(A, -5, 1_700_000_000_000L, Optional.of(7L))),
        new OverlayActor.Linked(new OverlayMessage.Link(CANDIDATE, 3)),
        new OverlayActor.Rested(new OverlayMessage.Rest(CANDIDATE, 3)),
        new OverlayActor.Unlinked(new OverlayMessage.Unlink(CANDIDATE, List.of())),
        new OverlayActor.Exchanged(
            new OverlayMessage.Shuffle(
                CANDIDATE, true, List.of(new OverlayMessage.Sighting(CANDIDATE, 5)))),
        new GossipWire.Summarised(new GossipMessage.Summary(A, Long.MIN_VALUE, 7)),
        new GossipWire.Branched(
            new GossipMessage.Branches(A, GossipTree.ENTRIES, List.of(branch(), branch()))),
        new GossipWire.Compared(buckets(2)),
        new GossipWire.Wanted(new GossipMessage.Request(A, GossipTree.PEERS, List.of("b"))),
        new GossipWire.Told(
            new GossipMessage.Updates(
                A,
                true,
                List.of(facts(1, OptionalDouble.empty()), facts(2, OptionalDouble.of(0.5))),
                List.of(entry(Optional.of(Bytes.utf8("v"))), entry(Optional.empty())))),
        new GossipWire.Shared(
            new AggregationMessage.Share(
                A,
                7,
                Long.MAX_VALUE,
                new AggregationMessage.Mass(
                    0.5, Set.of(A, B), Map.of("load", new AggregationMessage.Part(1, 2, 3, 4))))),
        new GossipWire.Acknowledged(new AggregationMessage.Ack(A, 7, 8)),
        new DiscoveryActor.PeerStops(A, 7));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void survivesSerialization(WireMessage message) throws Exception {
    Serialization serialization = serialization();
    MeshSerializer serializer = (MeshSerializer) serialization.serializerFor(message.getClass());
    byte[] bytes = serializer.toBinary(message);
    assertEquals(message, serializer.fromBinary(bytes, serializer.manifest(message)));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void skipsFieldsThatANewerBuildHasAdded(WireMessage message) throws Exception {
    MeshSerializer serializer = (MeshSerializer) serialization().serializerFor(message.getClass());
    byte[] bytes = serializer.toBinary(message);
    CBORMapper cbor = new CBORMapper();
    JsonNode body = cbor.readTree(bytes, ENVELOPE_BYTES, bytes.length - ENVELOPE_BYTES);
    addFields(body, true);
    ByteArrayOutputStream newer = new ByteArrayOutputStream();
    newer.write(bytes, 0, ENVELOPE_BYTES);
    cbor.writeValue(newer, body);
    assertEquals(message, serializer.fromBinary(newer.toByteArray(), serializer.manifest(message)));
  }

  /** Adds a field to each record in {@code node}. */
  private static void addFields(JsonNode node, boolean isRecord) {
    if (node instanceof ObjectNode object) {
      object.forEachEntry((name, field) -> addFields(field, !MAPS.contains(name)));
      if (isRecord) {
        object.putObject("addedLater").put("level", 2);
      }
    } else {
      node.forEach(item -> addFields(item, true));
    }
  }

  @Test
  void comparisonsKeepToTheSizesThatGossipAssumes() {
    assertTrue(
        sizeOf(
                new GossipWire.Branched(
                    new GossipMessage.Branches(
                        A, GossipTree.PEERS, Collections.nCopies(100, branch()))))
            <= 100 * GossipMessage.Branch.WEIGHT);
    GossipMessage.Buckets buckets = buckets(100);
    assertTrue(
        sizeOf(new GossipWire.Compared(buckets))
            <= buckets.buckets().stream().mapToInt(GossipMessage.Bucket::weight).sum());
  }

  @Test
  void entriesKeepToTheSizeThatGossipAssumes() {
    AppEntry entry = entry(Optional.of(Bytes.wrap(new byte[1000])));
    assertTrue(
        sizeOf(
                new GossipWire.Told(
                    new GossipMessage.Updates(A, true, List.of(), Collections.nCopies(20, entry))))
            <= 20 * entry.weight());
  }

  @Test
  void factsKeepToTheSizeThatGossipAssumes() {
    List<PeerFacts> many = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      many.add(facts(i, OptionalDouble.of(0.123)));
    }
    assertTrue(
        sizeOf(new GossipWire.Told(new GossipMessage.Updates(A, false, many, List.of())))
            <= many.stream().mapToInt(PeerFacts::weight).sum());
  }

  @Test
  void readsALinkReportWithoutGrades() throws Exception {
    WireMessage message =
        new HeartbeatWire.Ponged(
            new Heartbeat.Pong(
                A,
                LIFE,
                5,
                List.of(),
                List.of(new LinkReport(A, 7, 1, Set.of(B), true, Map.of()))));
    MeshSerializer serializer = (MeshSerializer) serialization().serializerFor(message.getClass());
    byte[] bytes = serializer.toBinary(message);
    CBORMapper cbor = new CBORMapper();
    JsonNode tree = cbor.readTree(bytes, ENVELOPE_BYTES, bytes.length - ENVELOPE_BYTES);
    ((ObjectNode) tree.at("/message/links/0")).remove("grades");
    ByteArrayOutputStream old = new ByteArrayOutputStream();
    old.write(bytes, 0, ENVELOPE_BYTES);
    old.write(cbor.writeValueAsBytes(tree));
    assertEquals(message, serializer.fromBinary(old.toByteArray(), serializer.manifest(message)));
  }

  @Test
  void aHeartbeatIsSmall() {
    List<HealthUpdate> most = Collections.nCopies(Heartbeat.MAX_UPDATES, ACCUSED);
    WireSizes sizes = new WireSizes(KIT.system());
    assertTrue(sizes.bytesOf(new Heartbeat.Ping(A, LIFE, 5, List.of(), List.of())) <= 128);
    assertTrue(sizes.bytesOf(new Heartbeat.Ping(A, LIFE, 5, most, List.of())) <= 1024);
  }

  private static int sizeOf(WireMessage message) {
    return serialization().serialize(message).get().length;
  }

  private static Serialization serialization() {
    return SerializationExtension.get(Adapter.toClassic(KIT.system()));
  }

  private static DiscoveryActor.Greeting greeting(
      Optional<FoundingSet> promise, Optional<FoundedMesh> mesh) {
    return new DiscoveryActor.Greeting(
        new Hello(
            "mesh",
            1,
            new Contact(A, 7, "host:1"),
            true,
            new Announcement(A, 2, Optional.of(AB), promise, mesh),
            new ClusterReport(true, List.of(A, B), false, promise.map(set -> A)),
            List.of(new Contact(B, 9, "host:2"))));
  }

  private static GossipMessage.Branch branch() {
    return new GossipMessage.Branch(
        new HashPrefix(16, Long.MIN_VALUE), Collections.nCopies(16, Long.MAX_VALUE));
  }

  private static GossipMessage.Buckets buckets(int count) {
    PeerId longest = new PeerId("%0100d".formatted(1));
    Stamp stamp = new Stamp(new Version(Long.MAX_VALUE, Long.MAX_VALUE), longest);
    GossipMessage.Digest held = new GossipMessage.Digest("\u20ac".repeat(80), stamp);
    return new GossipMessage.Buckets(
        A,
        GossipTree.PEERS,
        Collections.nCopies(
            count,
            new GossipMessage.Bucket(new HashPrefix(3, Long.MIN_VALUE), List.of(held, held))));
  }

  private static AppEntry entry(Optional<Bytes> value) {
    return new AppEntry("\u20ac", new Stamp(new Version(0, Long.MAX_VALUE), A), value);
  }

  private static PeerFacts facts(int index, OptionalDouble cpu) {
    return new PeerFacts(
        new PeerId("p" + index),
        new Version(Long.MAX_VALUE, index),
        "host.of.some.length.example.org:7600",
        "default",
        Set.of("gpu"),
        new Load(1, 2, 4, cpu, 3),
        List.of(A, B),
        Map.of(B, 0.93));
  }
}
