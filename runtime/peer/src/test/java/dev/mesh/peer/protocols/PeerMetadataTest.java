package dev.mesh.peer.protocols;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.persistence.raftlog.HeldReplicas;
import dev.mesh.persistence.raftlog.RaftLogStore;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.Store.Durability;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.FoundingSet;
import dev.mesh.protocols.raft.log.Membership;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerMetadataTest {
  private static final byte[] KEY = {0, 3, 7};

  @TempDir Path folder;

  private Store store;

  @BeforeEach
  void open() {
    store = Store.open(folder, StoreSettings.of(ConfigFactory.load()));
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void keepsTheIdOfAPeerWhenItsNameChanges() {
    PeerId self = PeerMetadata.in(store).self("a");
    assertEquals("a", self.name());
    assertEquals(self, PeerMetadata.in(store).self("b"));
  }

  @Test
  void aPeerThatLostItsPlaceKeepsOnlyItsMeshAndItsApplicationsEvents() {
    PeerMetadata metadata = PeerMetadata.in(store);
    PeerId self = metadata.self("a");
    FoundedMesh mesh = FoundedMesh.by(FoundingSet.of(List.of(self, new PeerId("b"))));
    metadata.save(mesh);
    metadata.saveStamp(9);
    long incarnation = metadata.nextIncarnation();
    new HeldReplicas(store, new RaftLogStore(store, mesh.id()))
        .add(new GroupId(1), Membership.of(List.of(self)));
    for (Keyspace space : List.of(Keyspace.LOGS, Keyspace.MACHINE, Keyspace.EVENTS)) {
      store.write(new Batch().put(space, KEY, KEY), Durability.SYNCED).toCompletableFuture().join();
    }

    metadata.losePlace("its folder is an older copy");
    PeerId next = metadata.self("a");
    assertNotEquals(self, next);
    assertEquals(next, metadata.self("a"));
    assertEquals(0, metadata.stamp());
    assertEquals(Optional.of(mesh), metadata.mesh());
    assertTrue(metadata.nextIncarnation() > incarnation);
    assertEquals(Map.of(), new HeldReplicas(store, new RaftLogStore(store, mesh.id())).all());
    assertNull(store.get(Keyspace.LOGS, KEY));
    assertNull(store.get(Keyspace.MACHINE, KEY));
    assertArrayEquals(KEY, store.get(Keyspace.EVENTS, KEY));
  }

  @Test
  void onlyASurvivorNotesTheTimeOfALoss() {
    PeerMetadata metadata = PeerMetadata.in(store);
    List<PeerId> founders = List.of(new PeerId("a"), new PeerId("b"), new PeerId("c"));
    FoundedMesh joined = FoundedMesh.by(FoundingSet.of(founders)).without(founders.subList(0, 1));
    metadata.save(joined);
    metadata.save(joined);
    assertEquals(Optional.empty(), metadata.lossMillis());

    metadata.save(joined.without(founders.subList(1, 2)));
    assertTrue(metadata.lossMillis().isPresent());
  }

  @Test
  void inANewGenerationAGroupCanStartAgainWhereItsReplicaWasErased() {
    PeerMetadata metadata = PeerMetadata.in(store);
    PeerId self = metadata.self("a");
    PeerId lost = new PeerId("b");
    FoundedMesh mesh = FoundedMesh.by(FoundingSet.of(List.of(self, lost)));
    metadata.save(mesh);
    GroupId group = new GroupId(1);
    Membership founders = Membership.of(List.of(self));
    heldReplicas(mesh).add(group, founders);
    heldReplicas(mesh).erase(group);

    metadata.save(mesh);
    heldReplicas(mesh).add(group, founders);
    assertEquals(Membership.NONE, heldReplicas(mesh).all().get(group).bootstrap());
    heldReplicas(mesh).erase(group);

    metadata.save(mesh.without(List.of(lost)));
    heldReplicas(mesh).add(group, founders);
    assertEquals(
        new HeldReplicas.Held(Membership.FIRST_INCARNATION, founders),
        heldReplicas(mesh).all().get(group));
  }

  private HeldReplicas heldReplicas(FoundedMesh mesh) {
    return new HeldReplicas(store, new RaftLogStore(store, mesh.origin()));
  }
}
