package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Folders;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/**
 * Four replicas keep decisions through faults. Every acknowledged decision must still be there
 * afterwards.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("long")
class PbftIT {
  private static final String GROUP = "mesh/pbft-decisions";

  private final List<String> acknowledged = new ArrayList<>();
  private MeshCluster cluster;

  @BeforeEach
  void remember(MeshCluster started) {
    cluster = started;
  }

  @MeshTest(peers = 4, pbft = true)
  void goesOnWhileThePrimaryIsKilledFrozenOrCutOff() {
    decideAt(0);
    withoutPrimary(cluster::kill, cluster::restart);
    withoutPrimary(cluster::freeze, cluster::resume);
    withoutPrimary(cluster::isolate, primary -> cluster.heal());
  }

  private void withoutPrimary(IntConsumer fault, IntConsumer repair) {
    int primary =
        awaitGroup(0, "a view has begun", group -> group.has("primary")).path("view").asInt() % 4;
    fault.accept(primary);
    decideAt((primary + 2) % 4);
    repair.accept(primary);
    checkEverywhere();
  }

  @MeshTest(peers = 4, pbft = true)
  void losesNothingWhenTwoOrAllAreKilledOrADiskIsLost() {
    IntStream.range(0, 140).forEach(any -> decideAt(2)); // passes a checkpoint
    IntStream.of(0, 1).forEach(cluster::kill);
    assertEquals(503, propose(2).status());
    IntStream.of(0, 1).forEach(cluster::restart);
    decideAt(3);
    IntStream.range(0, 4).forEach(cluster::kill);
    IntStream.range(0, 4).forEach(cluster::restart);
    checkEverywhere();

    long before = awaitGroup(3, "it answers", group -> true).path("checkpoint").asLong();
    cluster.kill(3);
    Folders.delete(Path.of(cluster.settings(3).getString("mesh.data-dir"), "db"));
    cluster.restart(3);
    JsonNode recovered =
        awaitGroup(3, "it votes again", group -> group.path("tolerates").asInt() == 1);
    assertTrue(
        recovered.path("checkpoint").asLong() >= before + Limits.USUAL.window(),
        recovered::toString);
    cluster.peer(3).awaitHealth("ok");
    cluster.kill(1);
    decideAt(0);
    checkAllAt(3);
  }

  private TestClient.Reply propose(int peer) {
    return cluster
        .client(peer)
        .post("/v1/decisions", "{\"body\":\"b\",\"protocol\":\"pbft\",\"deadline\":\"1h\"}");
  }

  private void decideAt(int peer) {
    acknowledged.add(answer(201, () -> propose(peer)).path("id").asText());
  }

  private void checkAllAt(int peer) {
    acknowledged.forEach(id -> answer(200, () -> cluster.client(peer).get("/v1/decisions/" + id)));
  }

  private void checkEverywhere() {
    checkAllAt(0);
    long applied = awaitGroup(0, "it answers", group -> true).path("applied").asLong();
    for (int peer = 0; peer < 4; peer++) {
      awaitGroup(
          peer,
          "it has caught up",
          group ->
              group.path("applied").asLong() >= applied && group.path("tolerates").asInt() == 1);
    }
  }

  /** Repeats a request while its peer is unavailable. */
  private static JsonNode answer(int status, Callable<TestClient.Reply> request) {
    TestClient.Reply reply = patiently("an answer").until(request, it -> it.status() != 503);
    assertEquals(status, reply.status(), reply::toString);
    return reply.body();
  }

  private JsonNode awaitGroup(int peer, String what, Predicate<JsonNode> condition) {
    return patiently("peer %d: %s".formatted(peer, what))
        .until(
            () ->
                cluster
                    .client(peer)
                    .get("/v1/consensus")
                    .body()
                    .valueStream()
                    .filter(it -> it.path("name").asText().equals(GROUP))
                    .findAny(),
            group -> group.filter(condition).isPresent())
        .orElseThrow();
  }

  private static ConditionFactory patiently(String what) {
    return await(what)
        .atMost(TestPeer.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .ignoreException(UncheckedIOException.class);
  }
}
