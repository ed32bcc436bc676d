package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.time.Duration;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;

/** Checks that leaders leave a peer that answers late, and a drained one, but follow a transfer. */
@Tag("long")
@Isolated("beside another mesh, all peers are slow")
class LeadersIT {
  private static final int GROUP = 1;

  /** The length of each freeze of the slow peer. */
  private static final Duration STUTTER = Duration.ofMillis(1700);

  @MeshTest(peers = 3)
  void leadersAvoidASlowAndADrainedPeerUnlessTheyArePinned(MeshCluster mesh) {
    TestClient client = mesh.peer(0).client();
    String sound = client.id();
    String drained = mesh.peer(1).client().id();
    String slow = mesh.peer(2).client().id();

    stutterUntilAvoided(mesh.peer(2), client);
    assertEquals(slow, client.get("/v1/consensus/leaders").body().at("/avoided/0/peer").asText());
    await("the status warns")
        .atMost(TestPeer.TIMEOUT)
        .until(
            () -> client.get("/v1/status").body().path("warnings").toString(),
            it -> it.contains(slow + " is "));
    assertEquals(200, client.post("/v1/peers/" + drained + "/drain", "{}").status());
    awaitLeaders(client, leaders -> leaders.values().stream().allMatch(sound::equals));

    String transfer = "/v1/consensus/" + GROUP + "/transfer";
    assertEquals(200, client.post(transfer, "{\"to\":\"" + drained + "\"}").status());
    awaitLeaders(client, leaders -> drained.equals(leaders.get(GROUP)));
    mesh.peer(1).kill();
    awaitLeaders(client, leaders -> leaders.containsKey(GROUP) && !leaders.containsValue(drained));
    mesh.peer(1).start();
    awaitLeaders(client, leaders -> drained.equals(leaders.get(GROUP)));
  }

  /** Lets a peer run only for moments, so that each of its answers is late. */
  private static void stutterUntilAvoided(TestPeer peer, TestClient observer) {
    await("leaders avoid " + peer.name())
        .atMost(TestPeer.TIMEOUT)
        .pollInterval(STUTTER)
        .until(() -> {
          peer.resume();
          peer.client().health(); // returns once the peer has run
          boolean isAvoided =
              !observer.get("/v1/consensus/leaders").body().path("avoided").isEmpty();
          if (!isAvoided) {
            peer.freeze();
          }
          return isAvoided;
        });
  }

  private static void awaitLeaders(TestClient client, Predicate<Map<Integer, String>> wanted) {
    await()
        .atMost(TestPeer.TIMEOUT)
        .until(client::leaders, leaders -> !leaders.isEmpty() && wanted.test(leaders));
  }
}
