package dev.mesh.task.calls;

import dev.mesh.lock.service.LockService;
import dev.mesh.persistence.Failures;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Refused;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.json.RefusedKeys;
import dev.mesh.task.json.TransactionWarning;
import dev.mesh.task.service.AwaitedTasks;
import dev.mesh.task.service.Handlers;
import dev.mesh.task.service.Notification;
import dev.mesh.task.service.TaskContents;
import dev.mesh.task.service.TaskSettings;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Implements {@link Tasks} with calls to the mesh's ledgers. A call about one task goes to the
 * ledger of its id. {@link TaskReads}, {@link KindCounts}, {@link GroupCalls}, {@link PausedKinds}
 * and {@link MeshClaims} have the calls that concern all ledgers.
 */
public final class MeshTasks implements ActivityReads, Tasks {
  /** The most tasks that {@link #enqueueAll} submits at once. */
  private static final int CHUNK = 1_000;

  /** A chunk of {@link #enqueueAll} ends when its payloads have this size. */
  private static final int CHUNK_BYTES = 8 << 20;

  /**
   * With several ledgers, a chunk has at most this many tasks with predecessors. They may form a
   * chain, and each link of a chain waits for a commit.
   */
  private static final int CHUNK_SUCCESSORS = 100;

  private final LedgerClient ledgers;
  private final Handlers handlers;
  private final TaskReads reads;
  private final KindCounts counts;
  private final GroupCalls groups;
  private final PausedKinds pausedKinds;
  private final TaskClaims claims;
  private final TaskSettings settings;

  /**
   * @param nearestReplica sends a query to the nearest replica of the ledger with a given number
   */
  public MeshTasks(
      LedgerClient ledgers,
      BiFunction<Integer, Bytes, CompletionStage<Bytes>> nearestReplica,
      LockService sessions,
      Handlers handlers,
      TaskSettings settings) {
    this.ledgers = ledgers;
    this.handlers = handlers;
    this.reads = new TaskReads(ledgers, nearestReplica);
    this.counts = new KindCounts(ledgers, settings.ledger());
    this.groups = new GroupCalls(ledgers);
    this.pausedKinds = new PausedKinds(ledgers);
    this.settings = settings;
    this.claims = new MeshClaims(ledgers, sessions, settings);
  }

  @Override
  public void handle(String kind, TaskHandler handler) {
    HandlerRegistry registry = handlers::put;
    boolean needsSticky = settings.isCancelSticky() && !(handler instanceof KindHandler);
    (needsSticky ? registry.stickyCancel() : registry).handle(kind, handler);
  }

  // ---- submitting

  @Override
  public CompletionStage<TaskResult> submit(Task task) {
    Optional<TasksException> refusal = refusal(task);
    if (refusal.isPresent()) {
      return CompletableFuture.failedStage(refusal.get());
    }
    return AwaitedTasks.awaiting(
        task.id(),
        notification(task).isEmpty()
            ? awaitEnd(task)
            : enqueue(task).thenCompose(submitted -> awaitEnd(task)));
  }

  /** Submits a task, unless the mesh has it already, and waits for its result. */
  private CompletionStage<TaskResult> awaitEnd(Task task) {
    return open(task, true, Optional.empty())
        .thenApply(answer -> TaskViews.result(TaskViews.found(answer)));
  }

  /**
   * Returns the notification task that calls the {@code notifyUrl} after {@code task} has ended;
   * empty if there is no such URL.
   */
  private static Optional<Task> notification(Task task) {
    return task.relations().notifyUrl().map(url -> Notification.after(task, url));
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
    return enqueueFrom(0, tasks, outcomes, new RefusedKeys()).thenApply(done -> outcomes);
  }

  /**
   * Submits the tasks in chunks. Each chunk waits until all tasks of the previous chunk are
   * accepted or refused. A task that has found no room keeps the later ones of its key out.
   */
  private CompletionStage<Void> enqueueFrom(
      int first, List<Task> tasks, List<Outcome> outcomes, RefusedKeys refused) {
    if (first >= tasks.size()) {
      return CompletableFuture.completedStage(null);
    }
    List<Task> chunk = tasks.subList(first, endOfChunk(first, tasks));
    return Stages.each(chunk, task -> enqueueInOrder(task, refused))
        .thenCompose(
            done -> {
              outcomes.addAll(done);
              for (int i = 0; i < chunk.size(); i++) {
                if (done.get(i).refusal().filter(TasksException::isTemporary).isPresent()) {
                  refused.add(chunk.get(i));
                }
              }
              return enqueueFrom(first + chunk.size(), tasks, outcomes, refused);
            });
  }

  private CompletionStage<Outcome> enqueueInOrder(Task task, RefusedKeys refused) {
    return refused
        .refusal(task)
        .map(it -> CompletableFuture.completedStage(Outcome.refused(it)))
        .orElseGet(() -> enqueueOne(task));
  }

  private int endOfChunk(int first, List<Task> tasks) {
    int end = first;
    int last = Math.min(first + CHUNK, tasks.size());
    long bytes = 0;
    int successors = 0;
    while (end < last && bytes < CHUNK_BYTES && successors < CHUNK_SUCCESSORS) {
      Task task = tasks.get(end++);
      bytes += task.payload().length();
      successors += ledgers.count() > 1 && !task.relations().after().isEmpty() ? 1 : 0;
    }
    return end;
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
                        ? Outcome.refused((TasksException) Failures.unwrap(failure))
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
      return Outcome.of(new Submitted(TaskViews.of(found.task(), false), found.existing()));
    }
    return Outcome.of(new Submitted(TaskView.submitted(task.id(), task.kind()), false));
  }

  private Optional<TasksException> refusal(Task task) {
    TransactionWarning.check(task.kind());
    return ledgers.refusal().or(() -> settings.refusal(task, ledgers.level()));
  }

  private CompletionStage<Answer> open(Task task, boolean untilEnd, Optional<Duration> limit) {
    return send(task.id(), TaskContents.of(task), untilEnd, limit)
        .thenCompose(
            answer ->
                answer instanceof Refused it && it.reason() == Answer.Reason.CONFLICT
                    ? OldPayloads.find(ledgers, task)
                        .thenCompose(
                            old ->
                                old.map(same -> send(task.id(), same, untilEnd, limit))
                                    .orElse(CompletableFuture.completedStage(answer)))
                    : CompletableFuture.completedStage(answer));
  }

  private CompletionStage<Answer> send(
      String id, TaskContent content, boolean untilEnd, Optional<Duration> limit) {
    return ledgers.open(
        ledgers.ledgerOf(id), number -> new Call.Submit(number, id, content, untilEnd), limit);
  }

  // ---- asking

  @Override
  public CompletionStage<TaskView> get(String id) {
    return reads.get(id, Duration.ZERO);
  }

  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    return AwaitedTasks.awaiting(id, reads.get(id, wait));
  }

  @Override
  public CompletionStage<List<TaskView>> list(Query query) {
    return reads.list(query);
  }

  @Override
  public CompletionStage<TaskDetails> describe(String id, Duration wait) {
    return AwaitedTasks.awaiting(id, reads.describe(id, wait));
  }

  @Override
  public CompletionStage<TaskPage> search(TaskSearch search) {
    return reads.search(search);
  }

  @Override
  public CompletionStage<TaskCounts> counts() {
    return counts.get();
  }

  @Override
  public CompletionStage<List<KindActivity>> activity(List<String> kinds) {
    return counts.activity(kinds);
  }

  // ---- changing

  @Override
  public CompletionStage<TaskView> cancel(String id) {
    return change(id, number -> new Call.Cancel(number, id));
  }

  @Override
  public CompletionStage<TaskView> retry(String id) {
    return change(id, number -> new Call.Retry(number, id));
  }

  @Override
  public CompletionStage<TaskView> skip(String id) {
    return needingKeys(() -> change(id, number -> new Call.Skip(number, id)));
  }

  @Override
  public CompletionStage<KeyStatus> key(String name) {
    int ledger = ledgers.ledgerOf(Task.checkKey(name));
    return needingKeys(
        () ->
            ledgers
                .call(ledger, number -> new Call.GetKey(number, name), Duration.ZERO)
                .thenApply(TaskViews::key));
  }

  private <T> CompletionStage<T> needingKeys(Supplier<CompletionStage<T>> call) {
    return ledgers.level() >= Build.LEVEL_2
        ? call.get()
        : CompletableFuture.failedStage(
            new InvalidTaskException("peers of 0.3 know no keys; finish the upgrade first"));
  }

  @Override
  public CompletionStage<TaskView> assign(String id, PeerId peer) {
    return change(id, number -> new Call.Assign(number, id, peer));
  }

  @Override
  public CompletionStage<TaskView> signal(String id, String name, byte[] value) {
    return send(id, name, Optional.empty(), value);
  }

  @Override
  public CompletionStage<TaskView> queueSignal(
      String id, String name, String signalId, byte[] value) {
    return send(id, name, Optional.of(Task.checkSignalId(signalId)), value);
  }

  private CompletionStage<TaskView> send(
      String id, String name, Optional<String> signalId, byte[] value) {
    int maxPayload = settings.maxPayload();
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
    return ledgers
        .call(
            ledgers.ledgerOf(id),
            number -> new Call.Signal(number, id, name, signalId, copy),
            Duration.ZERO)
        .thenApply(answer -> TaskViews.signalled((Answer.Found) answer, name, signalId));
  }

  private CompletionStage<TaskView> change(String id, Function<Long, Call> make) {
    return ledgers
        .call(ledgers.ledgerOf(Task.checkId(id)), make, Duration.ZERO)
        .thenApply(TaskViews::found);
  }

  @Override
  public TaskClaims claims() {
    return claims;
  }

  /** Returns the lists that only the HTTP routes offer. */
  public WorkLists lists() {
    return new WorkLists(ledgers);
  }

  // ---- groups

  @Override
  public CompletionStage<TaskGroup> group(String name) {
    return awaitGroup(name, Duration.ZERO);
  }

  @Override
  public CompletionStage<TaskGroup> awaitGroup(String name, Duration wait) {
    return groups.await(Task.checkGroup(name), wait);
  }

  @Override
  public CompletionStage<TaskGroup> cancelGroup(String name) {
    return groups.cancel(Task.checkGroup(name));
  }

  // ---- kinds

  @Override
  public CompletionStage<List<String>> pause(String kind) {
    return pausedKinds.set(Task.checkKind(kind), true);
  }

  @Override
  public CompletionStage<List<String>> resume(String kind) {
    return pausedKinds.set(Task.checkKind(kind), false);
  }

  @Override
  public CompletionStage<List<String>> paused() {
    return pausedKinds.get();
  }
}
