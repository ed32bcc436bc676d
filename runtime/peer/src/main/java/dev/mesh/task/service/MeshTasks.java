package dev.mesh.task.service;

import dev.mesh.lock.service.LockService;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Refused;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.TaskCodec;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** Implements {@link Tasks} with calls to the mesh's ledger. */
public final class MeshTasks implements Tasks {
  /** The number of tasks that {@link #enqueueAll} submits at once. */
  private static final int CHUNK = 1_000;

  /**
   * The services of the peer that this class uses. All of them are thread-safe.
   *
   * @param ledger returns the group that keeps the ledger
   * @param log reads from the nearest replicas while this peer reaches no majority
   * @param readOnly returns the reason why this peer refuses writes now, if it does
   */
  public record Environment(
      Supplier<GroupId> ledger,
      Supplier<ReplicatedLog> log,
      Supplier<Optional<String>> readOnly,
      LockService sessions) {}

  private final Environment mesh;
  private final LedgerClient ledger;
  private final Handlers handlers;
  private final TaskClaims claims;
  private final int maxPayload;
  private final NotifySettings notifications;

  public MeshTasks(
      Environment mesh, TaskNode node, Handlers handlers, OpenCalls calls, TaskSettings settings) {
    this.mesh = mesh;
    this.ledger = new LedgerClient(mesh.readOnly(), node, calls);
    this.handlers = handlers;
    this.maxPayload = settings.maxPayload();
    this.claims =
        new MeshClaims(
            ledger,
            new ClaimLeases<>(
                new ClaimLeases.Environment<>(
                    mesh.sessions()::keep,
                    mesh.sessions()::renew,
                    calls::runAfter,
                    System::nanoTime)),
            maxPayload);
    this.notifications = settings.notifications();
  }

  @Override
  public void handle(String kind, TaskHandler handler) {
    handlers.put(kind, handler);
  }

  // ---- submitting

  @Override
  public CompletionStage<TaskResult> submit(Task task) {
    Optional<TasksException> refusal = refusal(task);
    if (refusal.isPresent()) {
      return CompletableFuture.failedStage(refusal.get());
    }
    return notification(task).isEmpty()
        ? awaitEnd(task)
        : enqueue(task).thenCompose(submitted -> awaitEnd(task));
  }

  /** Submits a task, unless the mesh has it already, and waits for its result. */
  private CompletionStage<TaskResult> awaitEnd(Task task) {
    return open(task, true, Optional.empty()).thenApply(answer -> result(found(answer)));
  }

  /**
   * Returns the notification task that calls the {@code notifyUrl} after {@code task} has ended;
   * empty if there is no such URL.
   */
  private static Optional<Task> notification(Task task) {
    return task.relations().notifyUrl().map(url -> Notification.after(task, url));
  }

  private static TaskResult result(TaskView task) {
    if (task.result().isEmpty()) {
      throw new TasksException(
          Code.NOT_COMPLETED,
          "task '%s' %s%s%s"
              .formatted(
                  task.id(),
                  task.status() == TaskStatus.CANCELLED ? "was " : "",
                  task.status().text(),
                  task.error().map(error -> ": " + error).orElse("")));
    }
    return new TaskResult(task.id(), task.result().get(), task.peer(), task.attempt());
  }

  @Override
  public CompletionStage<Submitted> enqueue(Task task) {
    return enqueueOne(task)
        .thenApply(
            outcome -> outcome.submitted().orElseThrow(() -> outcome.refusal().orElseThrow()));
  }

  @Override
  public CompletionStage<List<Outcome>> enqueueAll(List<Task> tasks) {
    List<Outcome> outcomes = new ArrayList<>(tasks.size());
    return enqueueFrom(0, tasks, outcomes).thenApply(done -> outcomes);
  }

  /**
   * Submits the tasks in chunks. Each chunk waits until all tasks of the previous chunk are
   * accepted or refused.
   */
  private CompletionStage<Void> enqueueFrom(int first, List<Task> tasks, List<Outcome> outcomes) {
    if (first >= tasks.size()) {
      return CompletableFuture.completedStage(null);
    }
    List<Task> chunk = tasks.subList(first, Math.min(first + CHUNK, tasks.size()));
    return Stages.each(chunk, this::enqueueOne)
        .thenCompose(
            done -> {
              outcomes.addAll(done);
              return enqueueFrom(first + CHUNK, tasks, outcomes);
            });
  }

  private CompletionStage<Outcome> enqueueOne(Task task) {
    Optional<TasksException> refusal = refusal(task);
    if (refusal.isPresent()) {
      return CompletableFuture.completedStage(Outcome.refused(refusal.get()));
    }
    CompletionStage<Outcome> outcome =
        open(task, false, Optional.of(LedgerClient.ANSWER_TIMEOUT))
            .handle(
                (answer, failure) ->
                    failure != null
                        ? Outcome.refused((TasksException) failure)
                        : outcome(task, answer));
    return notification(task)
        .map(it -> outcome.thenCompose(accepted -> enqueueAfter(accepted, it)))
        .orElse(outcome);
  }

  /** Submits the notification of a task that was accepted. */
  private CompletionStage<Outcome> enqueueAfter(Outcome task, Task notification) {
    return task.refusal().isPresent()
        ? CompletableFuture.completedStage(task)
        : enqueueOne(notification)
            .thenApply(outcome -> outcome.refusal().map(Outcome::refused).orElse(task));
  }

  private static Outcome outcome(Task task, Answer answer) {
    if (answer instanceof Refused refused) {
      return Outcome.refused(LedgerClient.exception(refused));
    } else if (answer instanceof Answer.Found found) {
      return Outcome.of(new Submitted(TaskViews.of(found.task(), false), true));
    }
    return Outcome.of(new Submitted(TaskView.submitted(task.id(), task.kind()), false));
  }

  private Optional<TasksException> refusal(Task task) {
    Optional<TasksException> readOnly = ledger.refusal();
    if (readOnly.isPresent()) {
      return readOnly;
    } else if (task.payload().length() > maxPayload) {
      return Optional.of(
          new TasksException(
              Code.TOO_LARGE,
              "the payload of task '%s' has %d bytes, more than mesh.tasks.max-payload = %d; store it elsewhere and submit its name"
                  .formatted(task.id(), task.payload().length(), maxPayload)));
    }
    return task.relations().notifyUrl().flatMap(notifications::refusal);
  }

  private CompletionStage<Answer> open(Task task, boolean untilEnd, Optional<Duration> limit) {
    TaskContent content = TaskContents.of(task);
    return ledger.open(number -> new Call.Submit(number, task.id(), content, untilEnd), limit);
  }

  // ---- asking

  @Override
  public CompletionStage<TaskView> get(String id) {
    return ask(id, number -> new Call.Get(number, Task.checkId(id), 0), Duration.ZERO);
  }

  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    return ask(id, number -> new Call.Get(number, Task.checkId(id), wait.toMillis()), wait);
  }

  private CompletionStage<TaskView> ask(String id, Function<Long, Call> make, Duration wait) {
    Optional<String> readOnly = mesh.readOnly().get();
    return readOnly.isPresent()
        ? getStale(id, readOnly.get())
        : ledger
            .open(make, Optional.of(wait.plus(LedgerClient.ANSWER_TIMEOUT)))
            .thenApply(MeshTasks::found);
  }

  @Override
  public CompletionStage<TaskView> cancel(String id) {
    return change(number -> new Call.Cancel(number, Task.checkId(id)));
  }

  @Override
  public CompletionStage<TaskView> retry(String id) {
    return change(number -> new Call.Retry(number, Task.checkId(id)));
  }

  @Override
  public CompletionStage<TaskView> assign(String id, PeerId peer) {
    return change(number -> new Call.Assign(number, Task.checkId(id), peer));
  }

  @Override
  public CompletionStage<TaskView> signal(String id, String name, byte[] value) {
    Task.checkId(id);
    Task.checkStep(name);
    if (value.length > maxPayload) {
      return CompletableFuture.failedStage(
          new TasksException(
              Code.TOO_LARGE,
              "the signal '%s' has %d bytes, more than mesh.tasks.max-payload = %d; store it elsewhere and send its name"
                  .formatted(name, value.length, maxPayload)));
    }
    Bytes copy = Bytes.wrap(value.clone());
    return ledger
        .call(number -> new Call.Signal(number, id, name, copy), Duration.ZERO)
        .thenApply(answer -> signalled((Answer.Found) answer, name));
  }

  private static TaskView signalled(Answer.Found answer, String name) {
    TaskView task = TaskViews.of(answer.task(), true);
    if (answer.task().record().steps().find(Step.signalName(name)).isEmpty()) {
      throw new TasksException(
          Code.CONFLICT,
          "task '%s' ended as %s before the signal '%s' came"
              .formatted(task.id(), task.status().text(), name));
    }
    return task;
  }

  private CompletionStage<TaskView> change(Function<Long, Call> make) {
    return ledger.call(make, Duration.ZERO).thenApply(MeshTasks::found);
  }

  @Override
  public TaskClaims claims() {
    return claims;
  }

  // ---- groups

  @Override
  public CompletionStage<TaskGroup> group(String name) {
    return awaitGroup(name, Duration.ZERO);
  }

  @Override
  public CompletionStage<TaskGroup> awaitGroup(String name, Duration wait) {
    Task.checkGroup(name);
    return ledger
        .call(number -> new Call.GetGroup(number, name, wait.toMillis()), wait)
        .thenApply(answer -> TaskViews.group(name, answer));
  }

  @Override
  public CompletionStage<TaskGroup> cancelGroup(String name) {
    Task.checkGroup(name);
    return ledger
        .call(number -> new Call.CancelGroup(number, name), Duration.ZERO)
        .thenApply(answer -> TaskViews.group(name, answer));
  }

  // ---- kinds

  @Override
  public CompletionStage<List<String>> pause(String kind) {
    Task.checkKind(kind);
    return paused(number -> new Call.SetPaused(number, kind, true));
  }

  @Override
  public CompletionStage<List<String>> resume(String kind) {
    Task.checkKind(kind);
    return paused(number -> new Call.SetPaused(number, kind, false));
  }

  @Override
  public CompletionStage<List<String>> paused() {
    return paused(Call.GetPaused::new);
  }

  private CompletionStage<List<String>> paused(Function<Long, Call> make) {
    return ledger.call(make, Duration.ZERO).thenApply(answer -> ((Answer.Paused) answer).kinds());
  }

  private static TaskView found(Answer answer) {
    return TaskViews.of(((Answer.Found) LedgerClient.accepted(answer)).task(), true);
  }

  @Override
  public CompletionStage<List<TaskView>> list(Query query) {
    return list(query, new ArrayList<>());
  }

  /** Adds the next tasks to {@code found}. A long list takes several answers. */
  private CompletionStage<List<TaskView>> list(Query query, List<TaskView> found) {
    return ask(query)
        .thenCompose(
            part -> {
              boolean stale = mesh.readOnly().get().isPresent();
              for (Answer.TaskView task : part.tasks()) {
                TaskView view = TaskViews.of(task, false);
                found.add(stale ? view.asStale() : view);
              }
              if (!part.isCut()) {
                return CompletableFuture.completedStage(found);
              }
              Optional<String> last = Optional.of(found.get(found.size() - 1).id());
              int rest = query.limit() - part.tasks().size();
              return list(new Query(query.status(), rest, last, query.group()), found);
            });
  }

  private CompletionStage<Answer.Listed> ask(Query query) {
    Call.Filter filter =
        new Call.Filter(
            query.status().map(TaskViews::phase), query.limit(), query.after(), query.group());
    Function<Long, Call> make = number -> new Call.ListTasks(number, filter);
    return mesh.readOnly().get().isPresent()
        ? askReplica(make.apply(0L))
            .handle(
                (answer, failure) ->
                    failure == null
                        ? (Answer.Listed) answer
                        : new Answer.Listed(0, List.of(), false))
        : ledger
            .open(make, Optional.of(LedgerClient.ANSWER_TIMEOUT))
            .thenApply(answer -> (Answer.Listed) answer);
  }

  // ---- without a majority

  /**
   * Reads a task from the nearest replica. If the replica does not have the task, the task may
   * still exist, because the replica may lag behind.
   */
  private CompletionStage<TaskView> getStale(String id, String why) {
    return askReplica(new Call.Get(0, id, 0))
        .handle(
            (answer, failure) -> {
              if (answer instanceof Refused refused && refused.reason() == Answer.Reason.GONE) {
                throw LedgerClient.exception(refused);
              } else if (answer instanceof Answer.Found found) {
                return TaskViews.of(found.task(), true).asStale();
              }
              throw new TasksException(
                  Code.READ_ONLY,
                  why + "; this peer has no copy of task '" + id + "' either: ask another peer");
            });
  }

  /** Asks the nearest replica of the ledger, which may lag behind. Fails if none can be reached. */
  private CompletionStage<Answer> askReplica(Call call) {
    BinaryWriter out = new BinaryWriter(64);
    TaskCodec.write(call, out);
    Bytes query = out.done();
    return mesh.log()
        .get()
        .query(mesh.ledger().get(), 0, query)
        .thenApply(answer -> TaskCodec.readAnswer(new BinaryReader(answer)));
  }
}
