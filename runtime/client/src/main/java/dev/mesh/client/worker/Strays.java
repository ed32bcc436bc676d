package dev.mesh.client.worker;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.lock.RemoteSession;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the tasks that a claim without an answer has got. They would otherwise wait until the
 * longest run of their retired session has ended, see {@link Sessions}. Used by one thread.
 */
final class Strays {
  private static final long INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  /** A task that the session may hold without a run. */
  record Stray(TaskView task, RemoteSession session) {}

  private final RemoteMesh mesh;
  private final Sessions sessions;
  private final Slots slots;
  private long lastNanos = System.nanoTime() - INTERVAL_NANOS;

  Strays(RemoteMesh mesh, Sessions sessions, Slots slots) {
    this.mesh = mesh;
    this.sessions = sessions;
    this.slots = slots;
  }

  /** Searches every few seconds, and only while a retired session has runs. */
  List<Stray> find() {
    if (sessions.retired().isEmpty() || System.nanoTime() - lastNanos < INTERVAL_NANOS) {
      return List.of();
    }
    lastNanos = System.nanoTime();
    List<RemoteSession> busy =
        sessions.retired().stream()
            .filter(it -> it.isAlive() && !sessions.runsOf(it).isEmpty())
            .toList();
    if (busy.isEmpty()) {
      return List.of();
    }
    List<RemoteRun> runs = slots.unreported();
    Set<String> known = runs.stream().map(RemoteRun::id).collect(Collectors.toSet());
    List<TaskView> held = held();
    // An access token may have chosen the worker's name, so the name is read from its tasks.
    Set<Optional<PeerId>> names =
        held.stream()
            .filter(it -> known.contains(it.id()))
            .map(TaskView::peer)
            .collect(Collectors.toSet());
    return held.stream()
        .filter(task -> names.contains(task.peer()) && !known.contains(task.id()))
        .flatMap(task -> busy.stream().map(session -> new Stray(task, session)))
        .toList();
  }

  private List<TaskView> held() {
    List<TaskView> held = new ArrayList<>();
    for (TaskStatus status : List.of(TaskStatus.AWARDED, TaskStatus.RUNNING)) {
      TaskSearch first = TaskSearch.all().status(status).limit(Tasks.MAX_LIST);
      Optional<TaskSearch> next = Optional.of(first);
      while (next.isPresent()) {
        TaskPage page = mesh.search(next.get());
        page.tasks().stream().map(TaskDetails::view).forEach(held::add);
        next = page.next().map(first::after);
      }
    }
    return held;
  }
}
