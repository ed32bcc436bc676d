package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mesh.Mesh;
import dev.mesh.decision.Decisions;
import dev.mesh.decision.Proposal;
import dev.mesh.decision.Protocol;
import dev.mesh.lock.Election;
import dev.mesh.lock.Lease;
import dev.mesh.lock.Session;
import dev.mesh.memory.WriteOptions;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.Decision.Status;
import dev.mesh.testkit.MeshApplication;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestPeer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Uses sessions, elections and decisions at three peers in one JVM, while peers are killed and cut
 * off.
 */
@Tag("lane2")
@MeshTest(
    mode = MeshTest.Mode.ONE_JVM,
    application = CoordinationIT.Deployer.class,
    settings =
        """
        mesh.gossip.interval = 500ms
        mesh.heartbeat { interval = 1s, timeout = 6s }
        """)
class CoordinationIT {
  private static final Duration TIMEOUT = TestPeer.TIMEOUT;

  /** The peers at which a handler has got a decision. */
  private static final BlockingQueue<PeerId> HANDLERS = new LinkedBlockingQueue<>();

  private static final CountDownLatch MAY_CONFIRM = new CountDownLatch(1);

  static final class Deployer implements MeshApplication {
    @Override
    public void start(Mesh mesh) {
      mesh.decisions()
          .onApproved(
              "deploy",
              motion -> {
                HANDLERS.add(mesh.self());
                MAY_CONFIRM.await();
              });
    }
  }

  private static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }

  /** Repeats a call that may fail while a group elects its leader. */
  private static <T> T eventually(Supplier<CompletionStage<T>> call) {
    return await()
        .atMost(TIMEOUT)
        .ignoreException(CompletionException.class)
        .until(() -> get(call.get()), any -> true);
  }

  @Test
  void aLeaderThatIsCutOffLosesItsSessionAndStillDecidesByGossip(MeshCluster cluster) {
    Session first = eventually(() -> cluster.mesh(0).session());
    Lease leadership = get(first.election("scheduler").campaign());
    CountDownLatch lost = new CountDownLatch(1);
    leadership.onLost(lost::countDown);
    get(
        cluster
            .mesh(0)
            .memory("live")
            .write("first", new byte[0], WriteOptions.ALWAYS.boundTo(first.id())));
    Election election =
        eventually(() -> cluster.mesh(1).openSession("second", TIMEOUT)).election("scheduler");
    CompletionStage<Boolean> overlap = election.campaign().thenApply(next -> leadership.isHeld());

    cluster.isolate(0);

    assertFalse(get(overlap), "two candidates lead");
    await().until(() -> lost.getCount() == 0);
    assertEquals("second", eventually(election::leader).orElseThrow().candidate());
    await().until(() -> eventually(() -> cluster.mesh(2).memory("live").get("first")).isEmpty());

    cluster.peer(0).awaitHealth("read-only");
    Decisions alone = cluster.mesh(0).decisions();
    String id =
        get(alone.propose(Proposal.of("go on").protocol(Protocol.GOSSIP).threshold(0.33))).id();
    assertEquals(Status.APPROVED, get(alone.vote(id, true)).status());

    cluster.heal();
    cluster.awaitHealthy();
    assertEquals(
        Status.APPROVED, eventually(() -> cluster.mesh(2).decisions().await(id, TIMEOUT)).status());
  }

  @Test
  void anApprovedDecisionReachesAnotherHandlerAfterTheFirstOneIsKilled(MeshCluster cluster)
      throws InterruptedException {
    Proposal proposal = Proposal.of("version 2").voters(List.of("ada", "bob", "eve"));
    for (Proposal next :
        List.of(proposal.protocol(Protocol.GOSSIP), proposal.id("v2").type("deploy"))) {
      String id = eventually(() -> cluster.mesh(0).decisions().propose(next)).id();
      eventually(() -> cluster.mesh(1).decisions().vote(id, "ada", true));
      eventually(() -> cluster.mesh(2).decisions().vote(id, "bob", true));
      assertEquals(
          Status.APPROVED,
          eventually(() -> cluster.mesh(0).decisions().await(id, TIMEOUT)).status());
    }

    PeerId first = HANDLERS.take();
    int victim = cluster.peers().stream().map(TestPeer::name).toList().indexOf(first.name());
    cluster.kill(victim);
    assertNotEquals(first, HANDLERS.take());
    MAY_CONFIRM.countDown();

    cluster.restart(victim);
    cluster.awaitHealthy();
    List<Decision> kept = eventually(() -> cluster.mesh(victim).decisions().list());
    assertEquals(2, kept.size());
    assertEquals(Status.APPROVED, kept.get(0).status());
  }
}
