package dev.mesh.client.worker;

import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.SignalCalls;
import dev.mesh.client.TaskWaits;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.task.HandlerThreads;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.json.TransactionWarning;
import dev.mesh.task.telemetry.TraceHeaders;
import dev.mesh.task.usercode.HandlerCalls;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.wire.Refusal;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The calls of {@link RemoteWorkflows}. The client blocks, so a call with a stage takes a thread.
 *
 * @param waits runs the waits for ends, which must not hold up the other {@code calls}
 */
record RemoteDoor(
    RemoteMesh mesh,
    RemoteWorkers workers,
    Executor calls,
    Executor waits,
    CallOrder order,
    boolean isBlocking)
    implements Door {
  private static final int CALL_THREADS = 64;
  private static final int WAIT_THREADS = 256;
  private static final int MAX_QUEUED = 100_000;
  private static final long IDLE_SECONDS = 10;

  /** After this time, a wait notices a close, and gives its thread to the next one in the queue. */
  private static final Duration TURN = Duration.ofSeconds(5);

  static RemoteDoor of(RemoteMesh mesh, RemoteWorkers workers) {
    return new RemoteDoor(
        mesh, workers, pool(CALL_THREADS), pool(WAIT_THREADS), new CallOrder(MAX_QUEUED), false);
  }

  /** Returns the calls of a program that registers no handler here, and so needs no closing. */
  static RemoteDoor ofCaller(MeshClient client) {
    RemoteMesh mesh = new RemoteMesh(client);
    return of(
        mesh,
        new RemoteWorkers(mesh, WorkerOptions.DEFAULT, HandlerThreads.PLATFORM, Optional::empty));
  }

  private static Executor pool(int size) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            size,
            size,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MAX_QUEUED),
            RemoteWorker.daemons("mesh-call-"));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  @Override
  public Door blocking() {
    return new RemoteDoor(mesh, workers, Runnable::run, Runnable::run, order, true);
  }

  @Override
  public Duration longestWait() {
    return TURN;
  }

  @Override
  public void handle(KindHandler<?, ?> handler) {
    workers.handle(handler.kind().name(), handler);
  }

  @Override
  public Interceptors interceptors() {
    return mesh.client().interceptors();
  }

  @Override
  public String idOfNew(String id) {
    return mesh.client().team().idOfNew(id);
  }

  @Override
  public CompletionStage<?> enqueue(Task task) {
    return submit(mesh, task);
  }

  @Override
  public CompletionStage<?> offer(Task task) {
    return submit(new RemoteMesh(mesh.client().withoutRetries()), task);
  }

  private CompletionStage<?> submit(RemoteMesh through, Task task) {
    Task traced = TraceHeaders.traced(task); // on the caller's thread
    return inOrder(
        task.metadata().turns().key().map(any -> task.id()),
        () -> through.submitIntercepted(traced));
  }

  @Override
  public CompletionStage<Optional<Bytes>> payloadOf(String id) {
    return call(calls, () -> mesh.describe(id).payload());
  }

  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    return waitAt(id, wait, () -> mesh.await(id, wait));
  }

  @Override
  public CompletionStage<TaskView> awaitEnd(String id) {
    Runnable end = TaskWaits.begin(id);
    return Door.super.awaitEnd(id).whenComplete((task, failure) -> end.run());
  }

  private <T> CompletionStage<T> waitAt(String id, Duration wait, Supplier<T> request) {
    if (workers.isClosed() && !wait.isZero()) {
      return CompletableFuture.failedStage(
          new TasksException(
              Code.UNAVAILABLE, "these workflows are closed; task '%s' goes on".formatted(id)));
    }
    return call(wait.isZero() ? calls : waits, request);
  }

  @Override
  public CompletionStage<Boolean> signal(OutgoingSignal signal) {
    return inOrder(Optional.of(signal.taskId()), () -> signals().post(signal));
  }

  @Override
  public CompletionStage<?> signalOrStart(Task task, OutgoingSignal signal) {
    Task traced = TraceHeaders.traced(task); // on the caller's thread
    return inOrder(
        Optional.of(task.id()),
        () -> {
          TransactionWarning.check(task.kind());
          signals().postOrStart(NewTask.write(traced), signal);
          return task.id();
        });
  }

  @Override
  public CompletionStage<Optional<Bytes>> request(OutgoingSignal request, Duration wait) {
    return begin(request).thenCompose(ask -> waitAt(request.taskId(), wait, () -> ask.apply(wait)));
  }

  @Override
  public CompletionStage<Bytes> awaitReply(OutgoingSignal request) {
    return begin(request).thenCompose(ask -> askUntilReplied(request.taskId(), ask));
  }

  /**
   * Uploads the value of a request once, and returns the wait for its reply. The request of a
   * caller that does not block takes its place among the signals now.
   */
  private CompletionStage<Function<Duration, Optional<Bytes>>> begin(OutgoingSignal request) {
    String id = request.taskId();
    return inOrder(
        Optional.of(id),
        () -> {
          OutgoingSignal stored = signals().stored(request);
          Function<Duration, Optional<Bytes>> ask =
              wait -> replyOf(id, () -> signals().requestStored(stored, wait));
          Optional<Bytes> early = isBlocking ? Optional.empty() : ask.apply(Duration.ZERO);
          return wait -> early.or(() -> ask.apply(wait));
        });
  }

  private SignalCalls signals() {
    return new SignalCalls(mesh.client());
  }

  private static Optional<Bytes> replyOf(String id, Supplier<Optional<Bytes>> call) {
    try {
      return call.get();
    } catch (ClientException e) {
      throw new TasksException.NoReply(
          id,
          Stream.of(TaskStatus.values())
              .filter(it -> e.isAbout(it.text()))
              .findAny()
              .orElseThrow(() -> e));
    }
  }

  private CompletionStage<Bytes> askUntilReplied(
      String id, Function<Duration, Optional<Bytes>> ask) {
    Supplier<Optional<Bytes>> turn =
        () -> {
          Optional<Bytes> reply;
          do {
            reply = ask.apply(TURN);
          } while (reply.isEmpty() && isBlocking && !workers.isClosed());
          return reply;
        };
    return waitAt(id, TURN, turn)
        .thenCompose(it ->
            it.map(CompletableFuture::completedStage).orElseGet(() -> askUntilReplied(id, ask)));
  }

  @Override
  public CompletionStage<Tasks.StreamPage> stream(String id, long after, Duration wait) {
    return waitAt(id, wait, () -> mesh.stream(id, after, wait));
  }

  @Override
  public CompletionStage<TaskHistory> history(String id, int from) {
    return call(calls, () -> mesh.history(id, from));
  }

  @Override
  public CompletionStage<TaskRepair.Plan> planRepair(String id, TaskRepair repair) {
    return call(calls, () -> mesh.planRepair(id, repair));
  }

  @Override
  public CompletionStage<TaskRepair.Plan> repair(String id, TaskRepair repair) {
    return call(calls, () -> mesh.repair(id, repair));
  }

  @Override
  public CompletionStage<TaskPage> search(TaskSearch search) {
    return call(calls, () -> mesh.search(search));
  }

  /** Makes a call after the earlier ones of the same task, or of any task with its key. */
  private <T> CompletionStage<T> inOrder(Optional<String> id, Supplier<T> request) {
    Optional<String> subject = id.map(this::idOfNew).map(Serial::laneOf);
    if (subject.isPresent() && !isBlocking) {
      return order.add(subject.get(), () -> call(calls, request));
    }
    subject.ifPresent(order::awaitEarlier);
    return call(calls, request);
  }

  @Override
  public CompletionStage<KeyStatus> key(String name) {
    return call(calls, () -> mesh.key(name));
  }

  @Override
  public CompletionStage<?> cancel(String id) {
    return call(calls, () -> mesh.cancel(id));
  }

  @Override
  public CompletionStage<TaskView> cancelIfOpen(String id) {
    return call(calls, () -> mesh.cancelIfOpen(id));
  }

  @Override
  public void close() {
    workers.close();
  }

  private static <T> CompletionStage<T> call(Executor threads, Supplier<T> request) {
    Supplier<T> translated =
        () -> {
          try {
            return request.get();
          } catch (ClientException e) {
            throw translate(e);
          }
        };
    try {
      return CompletableFuture.supplyAsync(translated, HandlerCalls.carriedTo(threads));
    } catch (RejectedExecutionException full) {
      return CompletableFuture.failedStage(
          new TasksException(
              Code.TOO_MUCH, "%d calls are waiting; wait for some of them".formatted(MAX_QUEUED)));
    }
  }

  /** Gives a failure the form that it has at a peer. */
  private static TasksException translate(ClientException failure) {
    if (failure.getCause() instanceof TasksException.Rejected it) {
      return it;
    }
    String name = failure.code().orElse("").replace('-', '_').toUpperCase(Locale.ROOT);
    Code code =
        Stream.of(Code.values())
            .filter(it -> it.name().equals(name))
            .findFirst()
            .orElse(
                failure.isTemporary() || !failure.outcomeKnown() ? Code.UNAVAILABLE : Code.INVALID);
    TasksException translated =
        switch (failure.code().orElse("")) {
          case Refusal.NO_ROOM -> new TasksException.NoRoom(failure.getMessage());
          case Refusal.NO_REPLY_YET -> new TasksException.NoReplyYet(failure.getMessage());
          default -> new TasksException(code, failure.getMessage(), failure.outcomeKnown());
        };
    translated.initCause(failure);
    return translated;
  }
}
