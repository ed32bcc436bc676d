package dev.mesh.cli.demo;

import static dev.mesh.cli.demo.Story.check;
import static dev.mesh.protocols.placement.HashPlacement.SHARDS;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.Mesh;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Table;
import dev.mesh.client.RemoteMesh;
import dev.mesh.peer.Peer;
import dev.mesh.peer.shards.EntityType;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.task.Task;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskResult;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * {@code mesh demo --move}: a peer stops, Cluster Sharding moves its shards, and their tasks
 * follow.
 *
 * <p>While a shard has no host, the hash ring places its tasks. So each handler asks its own peer
 * whether the task's shard lives there, and a round of tasks counts only if all handlers say yes.
 */
final class MoveScene implements Scene {
  static final String KIND = "at-host";

  private static final int PEERS = 3;
  private static final int EXAMPLES = 5;

  /** A shard that has moved, with a task that ran at each of its hosts. */
  record Move(int shard, String from, String taskBefore, String to, String taskAfter) {}

  record Facts(int shards, List<Move> moves) {}

  private int nextTask = 1;

  /** Returns a handler that answers whether its peer hosts the shard of the task. */
  static TaskHandler handler(Mesh mesh) {
    return context -> {
      Set<Integer> hosted = Peer.get(mesh.system()).shards().hosted().get(EntityType.HASH.name());
      boolean isHost = hosted.contains(HashPlacement.shardOf(context.id()));
      return CompletableFuture.completedStage(Boolean.toString(isHost).getBytes(UTF_8));
    };
  }

  @Override
  public LocalMesh prepare(Path folder) {
    return Scene.peers(DemoPeer.command(folder), folder, PEERS, "");
  }

  @Override
  public Facts play(LocalMesh mesh, Story story) {
    RemoteMesh remote = new RemoteMesh(Story.clientOf(mesh.urls().get(0)));
    String leaver = mesh.name(PEERS - 1);
    story.tell(
        """
        With hash placement, a task's id picks one of %d shards, and the task runs at that shard's host.
        One task goes to each shard.\
        """
            .formatted(SHARDS));
    List<TaskResult> before = runAtHosts(remote, PEERS);
    story.tell("Now %s stops, and Cluster Sharding moves its shards.".formatted(leaver));
    Process process = mesh.process(PEERS - 1);
    process.destroy();
    Story.await(leaver + " has stopped", () -> !process.isAlive());
    List<TaskResult> after = runAtHosts(remote, PEERS - 1);
    story.tell("Again one task goes to each shard.");
    List<Move> moves =
        IntStream.range(0, SHARDS)
            .mapToObj(shard -> moveOf(shard, before.get(shard), after.get(shard)))
            .filter(it -> !it.from.equals(it.to))
            .toList();
    check(moves.stream().anyMatch(it -> it.from.equals(leaver)), "no shard has left " + leaver);
    show(story, hostsOf(before), hostsOf(after), moves);
    story.tell("In both rounds, each task found its shard at the peer that ran it.");
    return new Facts(SHARDS, moves);
  }

  /** Runs rounds until the shards have settled at so many peers. Returns the results by shard. */
  private List<TaskResult> runAtHosts(RemoteMesh remote, int peers) {
    return Story.awaitValue(
        "%d peers host the shards, and run their tasks".formatted(peers),
        () ->
            Optional.of(runRound(remote))
                .filter(round -> round.stream().allMatch(it -> it.as(Boolean.class)))
                .filter(round -> Set.copyOf(hostsOf(round)).size() == peers));
  }

  private List<TaskResult> runRound(RemoteMesh remote) {
    List<Task> tasks = IntStream.range(0, SHARDS).mapToObj(this::taskOf).toList();
    Map<String, ?> refused = remote.submitAll(tasks);
    check(refused.isEmpty(), "the mesh has refused " + refused);
    return tasks.stream().map(it -> remote.result(it.id(), Story.PATIENCE)).toList();
  }

  private Task taskOf(int shard) {
    String id =
        Stream.generate(() -> "task-" + nextTask++)
            .filter(it -> HashPlacement.shardOf(it) == shard)
            .findFirst()
            .orElseThrow();
    return Task.of(KIND).id(id).placement(Task.Placement.HASH);
  }

  private static Move moveOf(int shard, TaskResult before, TaskResult after) {
    return new Move(shard, hostOf(before), before.id(), hostOf(after), after.id());
  }

  private static List<String> hostsOf(List<TaskResult> round) {
    return round.stream().map(MoveScene::hostOf).toList();
  }

  private static String hostOf(TaskResult result) {
    return Story.nameOf(result.peer().orElseThrow().value());
  }

  private static void show(Story story, List<String> before, List<String> after, List<Move> moves) {
    Table peers = new Table("peer", "shards before", "shards after");
    for (String peer : new TreeSet<>(before)) {
      peers.row(peer, Collections.frequency(before, peer), Collections.frequency(after, peer));
    }
    story.show(peers);
    story.tell(
        "%d shards have moved with their tasks, and %d have stayed. For example:"
            .formatted(moves.size(), SHARDS - moves.size()));
    Table examples = new Table("shard", "before", "after");
    for (Move it : moves.stream().limit(EXAMPLES).toList()) {
      examples.row(
          it.shard, it.taskBefore + " ran at " + it.from, it.taskAfter + " ran at " + it.to);
    }
    story.show(examples);
  }
}
