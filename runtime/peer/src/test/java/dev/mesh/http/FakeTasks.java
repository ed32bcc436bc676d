package dev.mesh.http;

import dev.mesh.groups.admin.GroupOperations.Outcome;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.KeySpace;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.OutgoingSignal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Tasks in memory, for tests of the routes and commands. Runs a task at once by the function of its
 * kind; a task of an unknown kind stays queued. {@link #failWith} makes calls fail.
 */
public final class FakeTasks implements Tasks {
  private static final TaskCounts.Period DAY =
      new TaskCounts.Period(Duration.ofDays(1), Duration.ofDays(1));
  public static final TaskCounts.Retention RETENTION = new TaskCounts.Retention(DAY, DAY, DAY);

  private final Map<String, Function<Task, Bytes>> kinds;
  private final Map<String, Task> tasks = new ConcurrentSkipListMap<>();
  private final Map<String, TaskView> views = new ConcurrentSkipListMap<>();
  private final Set<String> paused = new ConcurrentSkipListSet<>();
  private final Map<String, byte[]> signals = new ConcurrentHashMap<>();
  private final Set<String> lost = ConcurrentHashMap.newKeySet();
  private final AtomicInteger failures = new AtomicInteger();
  private volatile TasksException failure;
  private volatile boolean stale;
  private volatile boolean holdsWaits;
  private volatile CompletionStage<TaskCounts> counts =
      CompletableFuture.completedStage(new TaskCounts(List.of(), RETENTION));
  private volatile Duration waited = Duration.ZERO;

  /**
   * @param kinds the function for each kind of task; a task fails if it throws a {@link
   *     RuntimeException}
   */
  public FakeTasks(Map<String, Function<Task, Bytes>> kinds) {
    this.kinds = Map.copyOf(kinds);
  }

  public void failWith(TasksException exception) {
    failWith(exception, Integer.MAX_VALUE);
  }

  /** Makes the next {@code times} calls fail; each task of a batch counts as a call. */
  public void failWith(TasksException exception, int times) {
    failure = exception;
    failures.set(times);
  }

  /** Makes this task unknown from now on. */
  public void lose(String id) {
    lost.add(id);
  }

  public void answerStale() {
    stale = true;
  }

  /** Leaves waits unanswered, as if the leader were out of reach. */
  public void holdWaits() {
    holdsWaits = true;
  }

  /** Returns all submitted tasks in the order of their ids. */
  public List<Task> submitted() {
    return List.copyOf(tasks.values());
  }

  public Duration waited() {
    return waited;
  }

  @Override
  public void handle(String kind, TaskHandler handler) {
    throw new UnsupportedOperationException(
        "a fake runs only the kinds that its constructor was given, not " + kind);
  }

  @Override
  public CompletionStage<TaskResult> submit(Task task) {
    return enqueue(task)
        .thenApply(Submitted::view)
        .thenApply(view ->
            new TaskResult(view.id(), view.result().orElseThrow(), view.peer(), view.attempt()));
  }

  @Override
  public CompletionStage<Submitted> enqueue(Task task) {
    return call(() -> accept(task));
  }

  private Submitted accept(Task task) {
    if (task.kind().equals("nonsense")) {
      throw new TasksException(
          TasksException.Code.INVALID, "kind 'nonsense' is known to no peer; echo is");
    }
    Task before = tasks.putIfAbsent(task.id(), task);
    if (before != null && !before.equals(task)) {
      throw new TasksException(
          TasksException.Code.CONFLICT, "id '" + task.id() + "' names another task");
    }
    if (before == null) {
      views.put(task.id(), run(task));
    }
    return new Submitted(views.get(task.id()), before != null);
  }

  private TaskView run(Task task) {
    Function<Task, Bytes> handler = kinds.get(task.kind());
    if (handler == null) {
      return view(task, TaskStatus.QUEUED, Optional.empty(), Optional.empty());
    }
    try {
      return view(task, TaskStatus.COMPLETED, Optional.of(handler.apply(task)), Optional.empty());
    } catch (RuntimeException e) {
      return view(task, TaskStatus.FAILED, Optional.empty(), Optional.of(e.getMessage()));
    }
  }

  private static TaskView view(
      Task task, TaskStatus status, Optional<Bytes> result, Optional<String> error) {
    boolean ran = status != TaskStatus.QUEUED;
    Optional<PeerId> peer = ran ? Optional.of(new PeerId("fake")) : Optional.empty();
    return new TaskView(
        task.id(),
        task.kind(),
        status,
        new TaskView.Attempt(peer, ran ? 1 : 0, ran ? 1 : 0, Optional.empty()),
        new TaskView.Output(result, error, List.of()),
        ran ? Optional.empty() : Optional.of("no peer runs this kind"),
        List.of(new TaskView.Entry(Instant.EPOCH, status, peer, ran ? 1 : 0, "")),
        false);
  }

  @Override
  public CompletionStage<List<Outcome>> enqueueAll(List<Task> batch) {
    List<Outcome> outcomes = new ArrayList<>();
    for (Task task : batch) {
      try {
        refuse();
        outcomes.add(Outcome.of(accept(task)));
      } catch (TasksException e) {
        outcomes.add(Outcome.refused(e));
      }
    }
    return CompletableFuture.completedFuture(outcomes);
  }

  @Override
  public CompletionStage<TaskView> get(String id) {
    return call(() -> find(id));
  }

  private TaskView find(String id) {
    TaskView view = views.get(id);
    if (view == null || lost.contains(id)) {
      throw new TasksException(
          TasksException.Code.NOT_FOUND, "no task '" + id + "' was ever submitted");
    }
    return stale ? view.asStale() : view;
  }

  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    waited = wait;
    return holdsWaits ? new CompletableFuture<>() : get(id);
  }

  /** Reads a stream that never has an event. */
  @Override
  public CompletionStage<StreamPage> stream(String id, long after, Duration wait) {
    return holdsWaits && !wait.isZero()
        ? new CompletableFuture<>()
        : get(id).thenApply(task -> new StreamPage(List.of(), after, false, Optional.empty()));
  }

  @Override
  public CompletionStage<TaskView> retry(String id) {
    return call(() -> {
      if (find(id).status() == TaskStatus.FAILED) {
        views.put(id, run(tasks.get(id)));
      }
      return find(id);
    });
  }

  @Override
  public CompletionStage<TaskView> signal(String id, String name, byte[] value) {
    return call(() -> {
      signals.put(id + "/" + name, value);
      return find(id);
    });
  }

  @Override
  public CompletionStage<Signalled> send(OutgoingSignal signal, boolean isBrief) {
    return signal(signal.taskId(), signal.name(), signal.value().toArray())
        .thenApply(task -> new Signalled(task, true, false));
  }

  /** Returns the value of a signal, or null. */
  public byte[] signal(String id, String name) {
    return signals.get(id + "/" + name);
  }

  @Override
  public CompletionStage<TaskView> assign(String id, PeerId peer) {
    throw new AssertionError("no route assigns tasks");
  }

  @Override
  public TaskClaims claims() {
    throw new UnsupportedOperationException("a fake has no tasks that wait for a program");
  }

  @Override
  public CompletionStage<TaskView> cancel(String id) {
    return call(() -> {
      TaskView view = find(id);
      if (!view.status().terminal()) {
        views.put(
            id, view(tasks.get(id), TaskStatus.CANCELLED, Optional.empty(), Optional.empty()));
      }
      return find(id);
    });
  }

  @Override
  public CompletionStage<List<TaskView>> list(Query query) {
    return call(() -> matching(query).limit(query.limit()).toList());
  }

  private Stream<TaskView> matching(Query query) {
    return query
        .group()
        .map(this::inGroup)
        .orElseGet(() -> views.values().stream())
        .filter(view -> query.status().map(view.status()::equals).orElse(true))
        .filter(view -> query.after().map(id -> view.id().compareTo(id) > 0).orElse(true));
  }

  @Override
  public CompletionStage<TaskDetails> describe(String id, Duration wait) {
    return (wait.isZero() ? get(id) : await(id, wait))
        .thenApply(view -> details(view, Optional.of(tasks.get(id).payload())));
  }

  /** Lists in the order of the ids, whatever the search asks for. */
  @Override
  public CompletionStage<TaskPage> search(TaskSearch search) {
    return call(() -> {
      List<TaskDetails> all =
          matching(new Query(search.status(), search.limit(), search.after(), search.group()))
              .filter(view -> search.kind().map(view.kind()::equals).orElse(true))
              .filter(view -> view.id().startsWith(search.idPrefix().orElse("")))
              .map(view -> details(view, Optional.empty()))
              .toList();
      int limit = search.limit();
      return all.size() <= limit
          ? new TaskPage(all, Optional.empty())
          : new TaskPage(all.subList(0, limit), Optional.of(all.get(limit - 1).view().id()));
    });
  }

  private TaskDetails details(TaskView view, Optional<Bytes> payload) {
    Task task = tasks.get(view.id());
    Optional<Instant> end = Optional.of(Instant.EPOCH).filter(any -> view.status().terminal());
    TaskDetails.Times times =
        new TaskDetails.Times(
            Instant.EPOCH, task.timing().notBefore(), task.timing().deadline(), end, end);
    return new TaskDetails(
        view, times, task.relations().group(), task.relations().after(), payload, false, List.of());
  }

  /** Sets the answer of {@link #counts()}, which does not follow from the submitted tasks. */
  public void answerCounts(CompletionStage<TaskCounts> answer) {
    counts = answer;
  }

  @Override
  public CompletionStage<TaskCounts> counts() {
    return counts;
  }

  @Override
  public CompletionStage<TaskGroup> group(String name) {
    return call(() ->
        new TaskGroup(
            name,
            count(name, TaskStatus.QUEUED),
            count(name, TaskStatus.COMPLETED),
            count(name, TaskStatus.FAILED),
            count(name, TaskStatus.CANCELLED),
            0));
  }

  private int count(String group, TaskStatus status) {
    return (int) inGroup(group).filter(view -> view.status() == status).count();
  }

  private Stream<TaskView> inGroup(String name) {
    return views.values().stream()
        .filter(view -> tasks.get(view.id()).relations().group().equals(Optional.of(name)));
  }

  @Override
  public CompletionStage<TaskGroup> awaitGroup(String name, Duration wait) {
    waited = wait;
    return group(name);
  }

  @Override
  public CompletionStage<TaskGroup> cancelGroup(String name) {
    inGroup(name).map(TaskView::id).toList().forEach(this::cancel);
    return group(name);
  }

  @Override
  public CompletionStage<List<String>> pause(String kind) {
    paused.add(kind);
    return paused();
  }

  @Override
  public CompletionStage<List<String>> resume(String kind) {
    paused.remove(kind);
    return paused();
  }

  @Override
  public CompletionStage<List<String>> paused() {
    return call(() -> List.copyOf(paused));
  }

  private void refuse() {
    if (failures.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
      throw failure;
    }
  }

  private <T> CompletionStage<T> call(Supplier<T> answer) {
    try {
      refuse();
      return CompletableFuture.completedFuture(answer.get());
    } catch (TasksException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public CompletionStage<Optional<KeySpace>> keySpace() {
    return CompletableFuture.completedStage(Optional.empty());
  }
}
