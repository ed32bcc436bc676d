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
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds the tasks that a claim without an answer has got. They would otherwise wait until the
 * longest run of their retired session has ended, see {@link Sessions}. One search serves all
 * kinds. Thread-safe.
 */
final class Strays {
  private static final long INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  /** A task that the session may hold without a run. */
  record Stray(TaskView task, RemoteSession session) {}

  private final RemoteMesh mesh;
  private final PeerId name;
  private final Sessions sessions;
  private final Supplier<List<RemoteRun>> unreported;

  // Guarded by this object.
  private final List<TaskView> found = new ArrayList<>();
  private long lastNanos = System.nanoTime() - INTERVAL_NANOS;

  Strays(RemoteMesh mesh, String name, Sessions sessions, Supplier<List<RemoteRun>> unreported) {
    this.mesh = mesh;
    this.name = new PeerId(name);
    this.sessions = sessions;
    this.unreported = unreported;
  }

  /**
   * Returns the strays of some kinds. Searches every few seconds, and only while a session that may
   * hold some is in use.
   */
  List<Stray> take(Set<String> kinds) {
    List<RemoteSession> doubted = sessions.doubtedFor(kinds);
    if (doubted.isEmpty()) {
      return List.of();
    }
    synchronized (this) {
      if (System.nanoTime() - lastNanos >= INTERVAL_NANOS
          && doubted.stream().anyMatch(sessions::isInUse)) {
        search();
      }
      List<Stray> strays =
          found.stream()
              .filter(it -> kinds.contains(it.kind()))
              .flatMap(
                  task -> doubted.stream().filter(sessions::isInUse).map(it -> new Stray(task, it)))
              .toList();
      found.removeIf(it -> kinds.contains(it.kind()));
      return strays;
    }
  }

  private void search() {
    Set<String> known = unreported.get().stream().map(RemoteRun::id).collect(Collectors.toSet());
    found.clear();
    try {
      List<TaskView> held = held();
      // An access token may have chosen the worker's name, so the name is also read from its tasks.
      Set<Optional<PeerId>> names = new HashSet<>(Set.of(Optional.of(name)));
      held.stream().filter(it -> known.contains(it.id())).forEach(it -> names.add(it.peer()));
      held.stream()
          .filter(it -> names.contains(it.peer()) && !known.contains(it.id()))
          .forEach(found::add);
    } finally {
      lastNanos = System.nanoTime();
    }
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
