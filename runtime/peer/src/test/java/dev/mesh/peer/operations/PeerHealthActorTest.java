package dev.mesh.peer.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.events.PeerMode;
import dev.mesh.peer.shards.Shards;
import dev.mesh.peer.state.PeerUpdate.ConditionChanged;
import dev.mesh.peer.state.PeerUpdates;
import dev.mesh.persistence.serialization.MeshSerializer;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Diagnosis.PeerCheck;
import dev.mesh.protocols.directory.LedgerStall;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerHealthActorTest {
  private static final PeerId SELF = new PeerId("self");

  @TempDir Path folder;

  private final ActorTestKit kit = ActorTestKit.create();
  private final PeerUpdates updates = new PeerUpdates(SELF, 1, Optional::empty);
  private Store store;

  @BeforeEach
  void open() {
    store = Store.open(folder, StoreSettings.of(ConfigFactory.load()));
  }

  @AfterEach
  void close() {
    kit.shutdownTestKit();
    store.close();
  }

  @Test
  void reportsWhyAPeerTakesNoWork() {
    ActorRef<PeerHealthActor.Ask> actor =
        kit.spawn(
            PeerHealthActor.create(
                updates.state(), store, Optional.empty(), new Shards(), List::of));
    assertTrue(trouble(actor).orElseThrow().what().startsWith("self is starting"));
    updates.publish(
        new ConditionChanged(PeerMode.READ_ONLY, "only 1 of 3 registered peers are in reach"));
    assertTrue(trouble(actor).orElseThrow().what().contains("read-only: only 1 of 3"));
    updates.publish(new ConditionChanged(PeerMode.NORMAL, ""));
    assertEquals(Optional.empty(), trouble(actor));
  }

  @Test
  void answersSurviveSerialization() throws Exception {
    PeerHealthActor.Answer answer =
        new PeerHealthActor.Answer(
            SELF,
            new PeerCheck(
                Optional.of(new Finding("what", "remedy")), List.of(), Map.of("hash", 43)),
            List.of(new LedgerStall(SELF, 0, LedgerStall.Cause.NO_ROOM, 31, "full")));
    Serialization serialization = SerializationExtension.get(Adapter.toClassic(kit.system()));
    MeshSerializer serializer = (MeshSerializer) serialization.serializerFor(answer.getClass());
    byte[] bytes = serializer.toBinary(answer);
    assertEquals(answer, serializer.fromBinary(bytes, serializer.manifest(answer)));
  }

  private Optional<Finding> trouble(ActorRef<PeerHealthActor.Ask> actor) {
    TestProbe<PeerHealthActor.Answer> probe = kit.createTestProbe(PeerHealthActor.Answer.class);
    actor.tell(new PeerHealthActor.Ask(probe.getRef()));
    PeerHealthActor.Answer answer = probe.receiveMessage();
    assertEquals(SELF, answer.peer());
    return answer.check().trouble();
  }
}
