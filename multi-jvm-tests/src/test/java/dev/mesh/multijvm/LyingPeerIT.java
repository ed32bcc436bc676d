package dev.mesh.multijvm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.decision.Decisions;
import dev.mesh.decision.Proposal;
import dev.mesh.decision.Protocol;
import dev.mesh.peer.Peer;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.statemachine.Consensus;
import dev.mesh.statemachine.Replicated;
import dev.mesh.statemachine.ReplicatedMachine;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** Uses the Java API of four peers, of which the last one computes wrong answers. */
@Tag("lane2")
class LyingPeerIT {
  private static final int LIAR = 3;

  private List<Mesh> peers;

  /** Adds up numbers, each multiplied by a factor that should be 1. */
  private record Sum(int factor, AtomicLong total) implements ReplicatedMachine {
    @Override
    public Bytes apply(Bytes command) {
      total.addAndGet(factor * Long.parseLong(command.asUtf8()));
      return query(command);
    }

    @Override
    public Bytes query(Bytes query) {
      return Bytes.utf8(total.toString());
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      new DataOutputStream(out).writeLong(total.get());
    }

    @Override
    public void readSnapshot(InputStream in) throws IOException {
      total.set(new DataInputStream(in).readLong());
    }
  }

  @MeshTest(
      peers = 4,
      pbft = true,
      mode = MeshTest.Mode.ONE_JVM,
      settings = "mesh.replication.call-timeout = 1m")
  void theOthersOutvoteIt(MeshCluster cluster) {
    peers = IntStream.range(0, 4).mapToObj(cluster::mesh).toList();
    inAStateMachine();
    inADecision();
    inAVerifiedTask(cluster.client(0));
  }

  private void inAStateMachine() {
    List<Replicated> sums =
        IntStream.range(0, 4)
            .mapToObj(i ->
                join(
                    peers
                        .get(i)
                        .replicate(
                            "sum",
                            () -> new Sum(i == LIAR ? -1 : 1, new AtomicLong()),
                            Consensus.PBFT)))
            .toList();
    assertFails("NumberFormatException", sums.get(0).propose(Bytes.utf8("not a number")));
    assertFails("pBFT takes up to", sums.get(0).propose(Bytes.wrap(new byte[200_000])));
    List<CompletionStage<Bytes>> answers =
        Stream.generate(() -> sums.get(LIAR).propose(Bytes.utf8("1"))).limit(300).toList();
    assertEquals(
        IntStream.rangeClosed(1, 300).boxed().toList(),
        answers.stream().map(it -> Integer.valueOf(join(it).asUtf8())).sorted().toList());
    await("the next checkpoint repairs the wrong state")
        .atMost(TestPeer.TIMEOUT)
        .pollInterval(Duration.ofMillis(1))
        .until(() ->
            join(sums.get(1).read(Bytes.EMPTY))
                .equals(join(sums.get(LIAR).readStale(Bytes.EMPTY))));
    assertEquals("300", join(sums.get(2).read(Bytes.EMPTY)).asUtf8());
  }

  private void inADecision() {
    Queue<String> handled = new ConcurrentLinkedQueue<>();
    peers.forEach(
        peer -> peer.decisions().onApproved("deploy", motion -> handled.add(motion.body())));
    Decisions decisions = peers.get(LIAR).decisions();
    Proposal proposal = Proposal.of("version 2").type("deploy").protocol(Protocol.PBFT);
    String ignored = join(decisions.propose(proposal.deadline(Instant.now().plusSeconds(2)))).id();
    String id = join(decisions.propose(proposal)).id();
    assertFails("only its own vote", decisions.vote(id, "p0", false));
    IntStream.range(0, LIAR).forEach(i -> join(peers.get(i).decisions().vote(id, true)));
    await()
        .atMost(TestPeer.TIMEOUT)
        .until(() -> join(decisions.get(id)).delivery().isPresent() && !handled.isEmpty());
    assertEquals(
        Decision.Status.EXPIRED, join(decisions.await(ignored, TestPeer.TIMEOUT)).status());
    assertEquals(List.of("version 2"), List.copyOf(handled));
  }

  private void inAVerifiedTask(TestClient client) {
    PeerId liar = peers.get(LIAR).self();
    for (Mesh peer : peers) {
      peer.tasks()
          .handle(
              "name",
              task -> CompletableFuture.completedStage(peer.self().value().getBytes(UTF_8)));
      peer.tasks()
          .handle(
              "copy",
              task ->
                  CompletableFuture.completedStage(
                      peer.self().equals(liar) ? new byte[1] : task.payload()));
    }
    Tasks tasks = peers.get(0).tasks();
    assertFails(
        "no 2 peers have returned the same result", tasks.submit(Task.of("name").agree(3, 2)));
    assertEquals(
        "x",
        join(tasks.submit(Task.of("echo").payload("x").agree(5, 3)))
            .value()
            .asUtf8()); // there are only four peers for the five runs
    assertEquals(List.of(), peers.get(0).evidence());
    await("the liar loses its reputation")
        .atMost(TestPeer.TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> {
          String task =
              "{\"kind\":\"copy\",\"payload\":\"true\",\"agree\":{\"of\":4,\"matching\":3}}";
          String id = client.post("/v1/tasks", task).body().path("id").asText();
          assertEquals(
              Optional.of(Bytes.utf8("true")), join(tasks.await(id, TestPeer.TIMEOUT)).result());
          return peers.stream()
              .anyMatch(peer ->
                  Peer.get(peer.system()).state().reputations().getOrDefault(liar, 1.0) < 0.5);
        });
    for (Mesh peer : peers) {
      await()
          .atMost(TestPeer.TIMEOUT)
          .until(
              () -> peer.evidence().stream().map(it -> it.offence().accused()).toList(),
              List.of(liar)::equals);
    }
  }

  private static void assertFails(String reason, CompletionStage<?> call) {
    String message = assertThrows(CompletionException.class, () -> join(call)).getMessage();
    assertTrue(message.contains(reason), message);
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
