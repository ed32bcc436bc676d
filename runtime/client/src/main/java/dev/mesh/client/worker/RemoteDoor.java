package dev.mesh.client.worker;

import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The calls of {@link RemoteWorkflows}. The client blocks, so a call with a stage takes a thread.
 *
 * @param waits runs the waits for ends, which must not hold up the other {@code calls}
 */
record RemoteDoor(
    RemoteMesh mesh,
    Workers workers,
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

  /** The worker of each kind. */
  static final class Workers {
    private record OfKind(RemoteWorker worker, int concurrency) {}

    private final WorkerOptions options;
    private final Map<String, OfKind> byKind = new HashMap<>();
    private volatile boolean isClosed;

    Workers(WorkerOptions options) {
      this.options = options;
    }

    synchronized void handle(RemoteMesh mesh, KindHandler<?, ?> handler) {
      String kind = handler.kind().name();
      int concurrency = handler.kind().concurrency();
      if (isClosed) {
        throw new IllegalStateException(
            "these workflows are closed, and cannot handle '%s'; create others".formatted(kind));
      } else if (byKind.containsKey(kind) && byKind.get(kind).concurrency() != concurrency) {
        byKind.remove(kind).worker().close();
      }
      byKind
          .computeIfAbsent(
              kind,
              any ->
                  new OfKind(RemoteWorker.of(mesh, options.concurrency(concurrency)), concurrency))
          .worker()
          .handle(kind, handler);
    }

    /** Closes all at once, so that they share one grace time. */
    synchronized void close() {
      isClosed = true;
      CompletableFuture.allOf(
              byKind.values().stream()
                  .map(
                      it ->
                          CompletableFuture.runAsync(
                              it.worker()::close,
                              work -> new Thread(work, "mesh-worker-close").start()))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    }
  }

  static RemoteDoor of(RemoteMesh mesh, WorkerOptions options) {
    return new RemoteDoor(
        mesh,
        new Workers(options),
        pool(CALL_THREADS),
        pool(WAIT_THREADS),
        new CallOrder(MAX_QUEUED),
        false);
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
    workers.handle(mesh, handler);
  }

  @Override
  public CompletionStage<?> enqueue(Task task) {
    return inOrder(task.metadata().turns().key().map("key "::concat), () -> mesh.submit(task));
  }

  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    if (workers.isClosed && !wait.isZero()) {
      return CompletableFuture.failedStage(
          new TasksException(
              Code.UNAVAILABLE, "these workflows are closed; task '%s' goes on".formatted(id)));
    }
    return call(wait.isZero() ? calls : waits, () -> mesh.await(id, wait));
  }

  @Override
  public CompletionStage<?> signal(String id, String name, String signalId, byte[] value) {
    return inOrder(Optional.of(id), () -> mesh.queueSignal(id, name, signalId, value));
  }

  /** Makes a call after the earlier ones of the same task or key. */
  private CompletionStage<?> inOrder(Optional<String> subject, Supplier<?> request) {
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
      return CompletableFuture.supplyAsync(translated, threads);
    } catch (RejectedExecutionException full) {
      return CompletableFuture.failedStage(
          new TasksException(
              Code.TOO_MUCH, "%d calls are waiting; wait for some of them".formatted(MAX_QUEUED)));
    }
  }

  /** Gives a failure the form that it has at a peer. */
  private static TasksException translate(ClientException failure) {
    String name = failure.code().orElse("").replace('-', '_').toUpperCase(Locale.ROOT);
    Code code =
        Stream.of(Code.values())
            .filter(it -> it.name().equals(name))
            .findFirst()
            .orElse(
                failure.isTemporary() || !failure.outcomeKnown() ? Code.UNAVAILABLE : Code.INVALID);
    TasksException translated =
        new TasksException(code, failure.getMessage(), failure.outcomeKnown());
    translated.initCause(failure);
    return translated;
  }
}
