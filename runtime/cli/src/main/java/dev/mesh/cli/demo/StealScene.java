package dev.mesh.cli.demo;

import static dev.mesh.cli.demo.Story.await;
import static dev.mesh.cli.demo.Story.check;
import static dev.mesh.cli.demo.Story.nameOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Table;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * {@code mesh demo --steal}: an idle peer takes the tasks that wait at a busy one.
 *
 * <p>A new peer queues as many tasks as it has slots, but only until its slots have been busy for a
 * moment. So the kind is paused until all tasks are stored, and the ledger awards them at once.
 */
final class StealScene implements Scene {
  static final String KIND = "square";

  private static final int PEERS = 2;
  private static final int SLOTS = 4;
  private static final int TASKS = PEERS * 2 * SLOTS;
  private static final String MOVED_METRIC = "mesh_tasks_moved_total";

  /** A task that one peer has given back, and that another has run. */
  record Steal(String task, String from, String to, String reason) {}

  record Facts(int tasks, List<Steal> steals) {}

  /** Returns a handler that squares a number once {@code delay} has returned. */
  static TaskHandler handler(Runnable delay) {
    return context -> {
      delay.run();
      int number = Integer.parseInt(new String(context.payload(), UTF_8));
      return CompletableFuture.completedStage(Integer.toString(number * number).getBytes(UTF_8));
    };
  }

  @Override
  public LocalMesh prepare(Path folder) {
    return Scene.peers(DemoPeer.command(folder), folder, PEERS, "mesh.tasks.slots = " + SLOTS);
  }

  @Override
  public Facts play(LocalMesh mesh, Story story) {
    String busy = mesh.name(0);
    RemoteMesh remote = new RemoteMesh(Story.clientOf(mesh.urls().get(0)));
    Path hold = DemoPeer.holdMarker(mesh.folder(), busy);
    Folders.create(hold);
    story.tell(
        """
        %d tasks square a number each. A peer runs %d tasks at once, and queues a few more.
        The handlers of %s hang, so the tasks in its queue cannot start.\
        """
            .formatted(TASKS, SLOTS, busy));
    List<String> ids = submitAtOnce(remote);
    await(
        "only the running tasks of %s are left".formatted(busy),
        () -> ids.stream().filter(id -> remote.task(id).result().isEmpty()).count() <= SLOTS);
    Folders.delete(hold);
    List<TaskView> tasks = ids.stream().map(id -> remote.await(id, Story.PATIENCE)).toList();
    List<Steal> steals = tasks.stream().flatMap(it -> stealOf(it, busy).stream()).toList();
    check(!steals.isEmpty(), "no task has left " + busy);
    story.tell(
        "%s has run out of work, and steals. The tasks' histories say:".formatted(mesh.name(1)));
    Table table = new Table("task", "waited at", "ran at", "why it moved");
    steals.forEach(it -> table.row(it.task, it.from, it.to, it.reason));
    story.show(table);
    await(
        "%s of %s counts %d tasks".formatted(MOVED_METRIC, busy, steals.size()),
        () -> movedAt(remote.client()) >= steals.size());
    checkRuns(tasks, ExecutionLogs.starts(mesh.executionLogs()));
    story.tell(
        """
        Then the handlers of %s go on. Its metric %s is %d.
        All %d results are right, and the peers' logs show that each task started exactly once.\
        """
            .formatted(busy, MOVED_METRIC, movedAt(remote.client()), TASKS));
    return new Facts(TASKS, steals);
  }

  private static List<String> submitAtOnce(RemoteMesh remote) {
    await("all peers bid", () -> bidders(remote.client()) == PEERS);
    remote.pause(KIND);
    List<String> ids =
        IntStream.rangeClosed(1, TASKS)
            .mapToObj(n -> remote.submit(Task.of(KIND).id(KIND + "-" + n).payload("" + n)))
            .toList();
    remote.resume(KIND);
    return ids;
  }

  private static long bidders(MeshClient client) {
    return new RemoteOperator(client)
        .workers().value().workers().stream()
            .filter(worker -> worker.slots() > 0)
            .filter(worker -> worker.kinds().stream().anyMatch(it -> it.kind().equals(KIND)))
            .count();
  }

  private static Optional<Steal> stealOf(TaskView task, String busy) {
    String last = task.peer().map(it -> nameOf(it.value())).orElse(busy);
    return task.history().stream()
        .filter(it -> it.status() == TaskStatus.QUEUED && !last.equals(busy))
        .filter(it -> it.peer().filter(peer -> nameOf(peer.value()).equals(busy)).isPresent())
        .map(it -> new Steal(task.id(), busy, last, it.note()))
        .findFirst();
  }

  private static long movedAt(MeshClient peer) {
    return new String(peer.read("/metrics").body(), UTF_8)
        .lines()
        .filter(line -> line.startsWith(MOVED_METRIC))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  private static void checkRuns(List<TaskView> tasks, Map<String, Integer> starts) {
    for (int n = 1; n <= TASKS; n++) {
      TaskView task = tasks.get(n - 1);
      String result = task.result().map(Bytes::asUtf8).orElse("no result");
      check(result.equals("" + n * n), "%s has %s, not %d".formatted(task.id(), result, n * n));
      int count = starts.getOrDefault(task.id(), 0);
      check(count == 1, "%s has started %d times".formatted(task.id(), count));
    }
  }
}
