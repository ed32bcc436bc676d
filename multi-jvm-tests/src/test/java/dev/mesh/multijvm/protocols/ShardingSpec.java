package dev.mesh.multijvm.protocols;

import static dev.mesh.multijvm.protocols.Node.eventually;
import static dev.mesh.multijvm.protocols.Node.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.peer.Peer;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A task with hash placement runs at the host of its shard, and the ledger's entity lives at its
 * leader. When a host dies, its tasks run at the other peers, and its shards move there. By now,
 * "c" runs in its fourth actor system.
 */
final class ShardingSpec implements Spec {
  private static final String KIND = "spec-hashed";
  private static final int TASKS = 100;

  @Override
  public void run(Node node) {
    Peer peer = Peer.get(node.mesh().system());
    node.mesh()
        .tasks()
        .handle(
            KIND,
            task -> {
              Set<Integer> hosted = peer.shards().hosted().get("hash");
              boolean isHost = hosted.contains(HashPlacement.shardOf(task.id()));
              return CompletableFuture.completedStage(Bytes.utf8("" + isHost).toArray());
            });
    if (node.is("a")) {
      awaitHosts(node, Set.of(node.id("a"), node.id("b"), node.id("c")));
    }
    awaitLedgerAtItsLeader(peer);
    node.barrier("spread");

    if (node.is("c")) {
      get(node.mesh().system().getWhenTerminated());
      return;
    } else if (node.is("a")) {
      node.abort("c");
      awaitHosts(node, Set.of(node.id("a"), node.id("b")));
      get(node.mesh().gossip().publish(KIND, new byte[0]));
    }
    // A barrier in which "b" waits would fail when "c" is aborted.
    eventually(() -> assertTrue(node.mesh().gossip().get(KIND).isPresent()));
    awaitLedgerAtItsLeader(peer);
    node.barrier("moved");
  }

  private static void awaitLedgerAtItsLeader(Peer peer) {
    GroupId ledger = peer.state().directory().ledgers().get(0);
    eventually(() ->
        assertEquals(
            peer.state().groupsLed().containsKey(ledger) ? Set.of(0) : Set.of(),
            peer.shards().hosted().get("ledgers")));
  }

  /** Waits until tasks run at all of these peers, and each task at the host of its shard. */
  private static void awaitHosts(Node node, Set<PeerId> hosts) {
    eventually(() -> {
      List<TaskResult> results = runTasks(node);
      assertEquals(hosts, workers(results));
      results.forEach(result -> assertEquals("true", result.value().asUtf8(), result.id()));
    });
  }

  private static List<TaskResult> runTasks(Node node) {
    Task task = Task.of(KIND).placement(Task.Placement.HASH);
    List<CompletionStage<TaskResult>> submitted =
        IntStream.range(0, TASKS).mapToObj(i -> node.submit(task)).toList();
    return submitted.stream().map(Node::get).toList();
  }

  private static Set<PeerId> workers(List<TaskResult> results) {
    return results.stream().map(it -> it.peer().orElseThrow()).collect(Collectors.toSet());
  }
}
