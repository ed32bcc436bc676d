package dev.mesh.peer.shards;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import dev.mesh.MeshOfOne;
import dev.mesh.peer.Peer;
import dev.mesh.peer.shards.LedgerFinder.Locate;
import dev.mesh.peer.shards.LedgerFinder.Location;
import dev.mesh.peer.state.PeerState;
import java.nio.file.Path;
import java.util.Set;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LedgerFinderTest {

  /** A phase of the shutdown that waits in vain for sharding outlasts the test. */
  private static final String SETTINGS =
      """
      mesh.replication.ledgers = 2
      pekko.coordinated-shutdown.phases {
        cluster-sharding-shutdown-region.timeout = 1h
        cluster-exiting.timeout = 1h
      }
      """;

  @TempDir Path folder;

  @Test
  void theEntityOfALedgerNamesItsLeaderAndDelaysNoStop() {
    try (MeshOfOne app = MeshOfOne.start(folder, SETTINGS)) {
      Peer peer = Peer.get(app.mesh().system());
      await().until(() -> Set.of(0, 1).equals(peer.shards().hosted().get("ledgers")));

      Location found =
          ClusterSharding.get(app.system())
              .entityRefFor(EntityTypeKey.create(Locate.class, "dev.mesh.ledgers"), "1")
              .<Location>ask(Locate::new, SOON)
              .toCompletableFuture()
              .join();

      PeerState state = peer.state();
      long term = state.group(state.directory().ledgers().get(1)).orElseThrow().term();
      assertEquals(new Location(1, state.self(), term), found);
      Serialization wire = SerializationExtension.get(app.system());
      assertEquals(
          found,
          wire.deserialize(
                  wire.serialize(found).get(),
                  wire.findSerializerFor(found).identifier(),
                  Location.class.getName())
              .get());
      assertTimeout(SOON, app::close);
    }
  }
}
