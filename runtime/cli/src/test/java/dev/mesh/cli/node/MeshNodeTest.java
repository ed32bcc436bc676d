package dev.mesh.cli.node;

import static dev.mesh.testing.Patience.SOON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.Ports;
import dev.mesh.client.operator.Done;
import dev.mesh.client.operator.GroupInfo;
import dev.mesh.client.operator.Health;
import dev.mesh.client.operator.Leaders;
import dev.mesh.events.PeerMode;
import dev.mesh.http.api.Problem;
import dev.mesh.operator.Operator;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.protocols.GroupId;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MeshNodeTest {
  @TempDir Path folder;

  private final List<MeshNode> nodes = new ArrayList<>();

  @AfterEach
  void stop() {
    nodes.forEach(MeshNode::close);
  }

  @Test
  void foundsAMeshAloneAndKeepsItsIdAfterARestart() {
    int port = Ports.free();
    MeshNode first = start("solo", port, List.of(), 1);
    awaitOk(first);
    String self = health(first).peer();
    assertTrue(self.startsWith("solo-"), self);
    first.close();
    MeshNode second = start("solo", port, List.of(), 1);
    awaitOk(second);
    assertEquals(self, health(second).peer());
  }

  @Test
  void foundsOneMeshWithThreePeersThatAgreeOnALeader() {
    List<Integer> ports = List.of(Ports.free(), Ports.free(), Ports.free());
    List<String> seeds = ports.stream().map(port -> "127.0.0.1:" + port).toList();
    for (int i = 0; i < 3; i++) {
      start("p" + i, ports.get(i), seeds, 3);
    }
    nodes.forEach(MeshNodeTest::awaitOk);
    await().until(() -> nodes.stream().map(node -> health(node).leader()).distinct().count() == 1);
    for (MeshNode node : nodes) {
      long index =
          ReplicatedLogExtension.get(node.mesh().orElseThrow().system())
              .log()
              .readIndex(GroupId.META)
              .toCompletableFuture()
              .join();
      assertTrue(index >= 1);
    }
    for (MeshNode node : nodes) {
      TaskResult result =
          node.mesh()
              .orElseThrow()
              .tasks()
              .submit(Task.of("echo").payload("hello".getBytes(UTF_8)))
              .toCompletableFuture()
              .orTimeout(SOON.toSeconds(), TimeUnit.SECONDS)
              .join();
      assertEquals("hello", result.value().asUtf8());
    }
    await().until(() -> nodes.stream().allMatch(node -> node.api().peers().size() == 3));
    assertThatAnyPeerChangesGroups(nodes.get(2).api());
  }

  private static void assertThatAnyPeerChangesGroups(ServedPeer peer) {
    await()
        .until(() ->
            groups(peer).stream()
                .allMatch(group ->
                    group.leader().isPresent()
                        && group.lag().orElse(1L) == 0
                        && group.members().stream().allMatch(GroupInfo.Member::reachable)));
    // Retry, because the balancer also moves leaders and may act before this test does.
    await().ignoreExceptions().untilAsserted(() -> movesALeaderAwayAndBack(peer));
    CompletionException refusal =
        assertThrows(
            CompletionException.class,
            () ->
                peer.operate(it -> it.remove("nonsense", peer.health().peer()))
                    .toCompletableFuture()
                    .join());
    assertEquals(404, ((Problem) refusal.getCause()).status());
  }

  private static void movesALeaderAwayAndBack(ServedPeer peer) {
    GroupInfo group = groups(peer).get(1);
    String follower =
        group.members().stream()
            .map(GroupInfo.Member::id)
            .filter(member -> !member.equals(group.leader().orElseThrow()))
            .findFirst()
            .orElseThrow();
    Done.GroupChange change =
        peer.operate(it -> it.transfer(group.group(), follower)).toCompletableFuture().join();
    assertEquals("leader", change.outcome());
    await()
        .pollInterval(Duration.ofMillis(10))
        .until(() -> groups(peer).get(1).leader(), Optional.of(follower)::equals);
    assertEquals(
        List.of(new Leaders.Pin(group.group(), follower, false)),
        peer.operate(it -> it.leaders()).toCompletableFuture().join().pinned());
    peer.operate(Operator::optimize).toCompletableFuture().join();
    assertEquals(Optional.of(follower), groups(peer).get(1).leader());
    peer.operate(it -> it.unpin(group.group())).toCompletableFuture().join();
    TestNode.assertHas(
        "Raft group 1 moves from " + follower,
        peer.operate(Operator::optimize).toCompletableFuture().join());
  }

  private static List<GroupInfo> groups(ServedPeer peer) {
    return peer.operate(it -> it.groups()).toCompletableFuture().join();
  }

  @Test
  void namesAPortThatIsInUse() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      NodeException refusal =
          assertThrows(
              NodeException.class, () -> start("solo", taken.getLocalPort(), List.of(), 1));
      assertTrue(refusal.getMessage().contains(":" + taken.getLocalPort()), refusal.getMessage());
      assertTrue(refusal.getMessage().contains("--port"), refusal.getMessage());
    }
  }

  @Test
  void namesAnInvalidSeed() {
    NodeException refusal =
        assertThrows(
            NodeException.class,
            () -> MeshNode.start(config("solo", Ports.free(), List.of("nonsense"), 1)));
    assertTrue(refusal.getMessage().contains("nonsense"), refusal.getMessage());
  }

  @Test
  void endsWithAReasonIfAnEssentialPartFails() {
    MeshNode node =
        MeshNode.start(
            ConfigFactory.parseMap(Map.of("mesh.tasks.execution-log", folder.toString()))
                .withFallback(config("solo", Ports.free(), List.of(), 1)));
    nodes.add(node);
    var ended = node.ended().toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS);
    var failure = assertThrows(CompletionException.class, ended::join);
    assertTrue(failure.getMessage().contains("mesh.tasks.execution-log"), failure.getMessage());
  }

  private MeshNode start(String name, int port, List<String> seeds, int expect) {
    MeshNode node = MeshNode.start(config(name, port, seeds, expect));
    nodes.add(node);
    return node;
  }

  private Config config(String name, int port, List<String> seeds, int expect) {
    return MeshNode.configuration(
        ConfigFactory.parseMap(
            Map.of(
                "mesh.peer-name", name,
                "mesh.data-dir", folder.resolve(name).toString(),
                "mesh.seeds", seeds,
                "mesh.expect", expect,
                "mesh.http.port", 0,
                "pekko.remote.artery.canonical.port", port)));
  }

  private static void awaitOk(MeshNode node) {
    await().until(() -> node.api().mode() == PeerMode.NORMAL);
  }

  private static Health health(MeshNode node) {
    return node.api().health();
  }
}
