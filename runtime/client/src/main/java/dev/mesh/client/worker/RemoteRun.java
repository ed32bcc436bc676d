package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.ClientException.Reason;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Reply;
import dev.mesh.client.TaskWaits;
import dev.mesh.client.ValueCalls;
import dev.mesh.client.lock.HeldLocks;
import dev.mesh.client.lock.RemoteSession;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TasksException;
import dev.mesh.task.cache.RunCache;
import dev.mesh.task.cache.Turn;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.json.runs.NewSteps;
import dev.mesh.task.json.runs.ResultJson;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.telemetry.TaskSpans;
import dev.mesh.task.telemetry.TraceHeaders;
import dev.mesh.task.transfer.RunRoom;
import dev.mesh.task.usercode.HandlerCalls;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.Wire;
import dev.mesh.workflow.Door;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** Hosts one {@link Turn}, and sends its steps and its end to the mesh. Thread-safe. */
final class RemoteRun implements RunHost, RunRoom.Host {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());
  private static final long PAUSE_MILLIS = 200;
  private static final long NO_ROOM_PAUSE_MILLIS = 5_000;

  /** How long a request is repeated at most. After that, the worker gives the task back. */
  private static final long RETRY_NANOS = Duration.ofMinutes(1).toNanos();

  /** How long a request is repeated that a gateway refuses, as with a brief 403. */
  private static final long GATEWAY_NANOS = Duration.ofSeconds(10).toNanos();

  /** The largest report that may travel with a claim. */
  private static final int MAX_CARRIED_BYTES = 8 * 1024;

  private final RunInput task;
  private final int level;
  private final RemoteSession session;
  private final MeshClient client;
  private final Reports reports;
  private final Declarations declarations;
  private final Slots slots;
  private final Executor pool;
  private final Instruments instruments;
  private final Optional<RunRoom> room;
  private final Turn turn;
  private final long startNanos = System.nanoTime();
  private final HeldLocks locks = new HeldLocks();
  private final TaskWaits waits = new TaskWaits();
  private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
  private final AtomicReference<String> unsentProgress = new AtomicReference<>();

  private volatile TaskSpans spans = TaskSpans.NONE;

  /** Whether a thread has taken on the report. */
  private final AtomicBoolean isEnded = new AtomicBoolean();

  /** The failure that replaces the handler's end, because the mesh has refused a step. */
  private volatile Optional<RunOutput> refusal = Optional.empty();

  /** Whether the mesh may still count the task as held, although this run will send no result. */
  private volatile boolean isDropped;

  /** Whether the run was stopped, and has sent what it had. */
  private volatile boolean isStopReported;

  RemoteRun(
      RunInput task,
      int level,
      RemoteSession session,
      MeshClient client,
      Reports reports,
      Declarations declarations,
      Slots slots,
      RunCache cache,
      Executor pool,
      Instruments instruments) {
    this.task = task;
    this.level = level;
    this.session = session;
    this.client = client;
    this.reports = reports;
    this.declarations = declarations;
    this.slots = slots;
    this.pool = pool;
    this.instruments = instruments;
    this.room =
        Optional.of(new RunRoom(slots.windowsOf(task.kind()).forPayload(task.payload()), this));
    this.turn = new Turn(task, this, cache);
  }

  String id() {
    return task.id();
  }

  long token() {
    return task.token();
  }

  RemoteSession session() {
    return session;
  }

  long ageNanos() {
    return System.nanoTime() - startNanos;
  }

  /** Returns the threads that are inside the handler or one of its steps. */
  Set<Thread> threads() {
    return threads;
  }

  /** Returns whether the handler has returned, or should have. */
  boolean isOver() {
    return isEnded.get() || turn.isStopped();
  }

  void stop() {
    turn.stop();
  }

  void noticeCancel() {
    turn.noticeCancel();
  }

  void handOver() {
    turn.handOver();
  }

  /** See {@link Turn#waitsForLock}. */
  boolean waitsForLock() {
    return turn.waitsForLock();
  }

  /** Returns whether none of the handler's threads works. */
  boolean isBlocked() {
    return threads.stream().noneMatch(it -> it.getState() == Thread.State.RUNNABLE);
  }

  /** Returns the tasks that the handler waits for, if it is blocked. */
  List<String> awaitedTasks() {
    return isBlocked() ? waits.ids() : List.of();
  }

  @Override
  public boolean awaitsTask() {
    return !awaitedTasks().isEmpty();
  }

  /** Stops the handler, and fails its task for good. */
  void fail(String why) {
    refusal = Optional.of(failure(why));
    stop();
  }

  // ---- the run and its end

  /** Runs the handler on this thread, and reports its end. */
  void run(TaskHandler handler) {
    AtomicReference<RunOutput> own = new AtomicReference<>();
    try {
      spans = instruments.startSpans(task);
      inHandler(() -> own.set(spans.inAttempt(() -> traced(turn.run(handler)))));
    } finally {
      Thread.interrupted();
      end(
          refusal
              .or(() -> Optional.ofNullable(own.get()))
              .orElseGet(() -> failure("the worker has failed; see its log")));
    }
  }

  private static RunOutput traced(RunOutput report) {
    return new RunOutput(report.outcome(), report.output(), traced(report.requests()));
  }

  /** Makes the current span the parent of the children. */
  private static List<StepRequest> traced(List<StepRequest> requests) {
    List<StepRequest> all = new ArrayList<>(requests);
    all.replaceAll(request ->
        request instanceof StepRequest.Child it
            ? it.with(TraceHeaders.traced(it.task()))
            : request);
    return all;
  }

  private void inHandler(Runnable work) {
    Runnable leave = enterThread();
    try {
      work.run();
    } finally {
      leave.run();
    }
  }

  @Override
  public Runnable enterThread() {
    threads.add(Thread.currentThread());
    locks.enter();
    waits.enter();
    HandlerCalls.enter();
    return this::leaveThread;
  }

  private void leaveThread() {
    locks.leave();
    waits.leave();
    HandlerCalls.leave();
    threads.remove(Thread.currentThread());
    slots.threadLeft(this);
    if (isStopReported && threads.isEmpty()) {
      giveBack();
    }
  }

  /** Ends a stopped run on another thread, without waiting for its handler. */
  void abandon() {
    pool.execute(() -> {
      room.ifPresent(RunRoom::close);
      end(refusal.orElseGet(turn::stoppedReport));
    });
  }

  private void end(RunOutput report) {
    if (isEnded.getAndSet(true)) {
      return;
    }
    spans.end(report.outcome(), report.output(), turn.failure());
    instruments.counts().count(report.outcome(), ageNanos());
    if (!slots.release(this, carriable(report))) {
      deliver(report);
    }
  }

  private Optional<Slots.Result> carriable(RunOutput report) {
    if (report.outcome() == Outcome.STEP
        || bytesOf(report.output(), report.requests()) > MAX_CARRIED_BYTES) {
      return Optional.empty();
    }
    return Optional.of(new Slots.Result(this, report));
  }

  private static long bytesOf(Bytes output, List<StepRequest> requests) {
    long bytes = output.length();
    for (StepRequest request : requests) {
      bytes += request.bytes();
    }
    return bytes;
  }

  void deliverSoon(RunOutput report) {
    pool.execute(() -> deliver(report));
  }

  /** Sends the end of the run, without a claim. */
  private void deliver(RunOutput report) {
    try {
      if (report.outcome() != Outcome.STEP) {
        sendResult(report);
      } else if (!report.requests().isEmpty()) {
        client.post(path("steps"), Wire.write(NewSteps.of(token(), report.requests())));
      }
    } catch (ClientException | InvalidTaskException e) {
      noteFailure(e);
    } catch (InterruptedException e) {
      isDropped = true;
    } finally {
      isStopReported = report.outcome() == Outcome.STEP;
      if (isStopReported && (threads.isEmpty() || slots.isClosed())) {
        giveBack();
      }
      slots.reported(this, isDropped);
    }
  }

  /** Says that the run no longer works, so that its task loses no worker, or may clean up. */
  private void giveBack() {
    Thread.interrupted();
    sendLateResults();
    try {
      client.post(path("return"), Wire.write(new Claiming.Return(token())));
    } catch (ClientException e) {
      // Peers of 0.3 take no task back, and the end of the session does the same a little later.
      LOG.log(Level.DEBUG, "task ''{0}'' is not given back: {1}", id(), e.getMessage());
    }
  }

  private void sendLateResults() {
    List<StepRequest> late = turn.lateResults();
    try {
      if (!late.isEmpty()) {
        client.post(path("steps"), Wire.write(NewSteps.of(token(), late)));
      }
    } catch (ClientException e) {
      // The mesh refuses every report of a stopped run, also while it passes these results on.
      LOG.log(Level.DEBUG, "the late results of task ''{0}'': {1}", id(), e.getMessage());
    }
  }

  private void sendResult(RunOutput report) throws InterruptedException {
    try {
      ResultJson end = ResultJson.of(token(), report);
      long bytes = bytesOf(report.output(), report.requests());
      if (!reports.tryWithOthers(new Claiming.Result(id(), end), bytes, () -> {})) {
        post("result", end);
      }
    } catch (ClientException | InvalidTaskException e) {
      if (!isInvalid(e)) {
        throw e;
      }
      // Finished steps must not run again when somebody retries the task.
      storeIfValid(report.requests());
      post("result", ResultJson.of(token(), failure(e.getMessage())));
    }
  }

  private void storeIfValid(List<StepRequest> requests) throws InterruptedException {
    try {
      if (!requests.isEmpty()) {
        post("steps", NewSteps.of(token(), requests));
      }
    } catch (ClientException | InvalidTaskException e) {
      if (!isInvalid(e)) {
        throw e;
      }
    }
  }

  private RunOutput failure(String why) {
    return new RunOutput(
        turn.waitsForFix() ? Outcome.WRONG_VERSION : Outcome.PERMANENT_FAILURE,
        Bytes.utf8(RunTexts.shortenError(why)),
        List.of());
  }

  private static boolean isInvalid(RuntimeException failure) {
    return !(failure instanceof ClientException it) || it.reason() == Reason.INVALID;
  }

  /** Drops the task, unless the failure says that the mesh has ended the run already. */
  private void noteFailure(RuntimeException failure) {
    boolean isRunOver =
        failure instanceof ClientException it
            && (it.reason() == Reason.NOT_FOUND
                || Set.of("conflict", "gone").contains(it.code().orElse("")));
    if (!isRunOver) {
      isDropped = true;
      LOG.log(Level.WARNING, "task ''{0}'' goes back to the mesh: {1}", id(), failure.getMessage());
    }
  }

  // ---- requests

  private String path(String route) {
    return "/v1/tasks/" + id() + "/" + route;
  }

  private void post(String route, Record body) throws InterruptedException {
    ObjectNode json = Wire.write(body);
    if (repeat(() -> client.post(path(route), json)).path("stopping").asBoolean()) {
      noticeCancel();
    }
  }

  /** Repeats a request while its failure is temporary and the session lives. */
  private <T> T repeat(Supplier<T> request) throws InterruptedException {
    long firstNanos = System.nanoTime();
    while (true) {
      try {
        return request.get();
      } catch (ClientException e) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        long patienceNanos =
            e.isTemporary() || !e.outcomeKnown() ? RETRY_NANOS : isOfGateway(e) ? GATEWAY_NANOS : 0;
        if (!session.isAlive() || System.nanoTime() - firstNanos >= patienceNanos) {
          throw e;
        }
        Thread.sleep(PAUSE_MILLIS);
      }
    }
  }

  /** Every refusal of a peer has a code. */
  private static boolean isOfGateway(ClientException failure) {
    return failure.reason() == Reason.FAILED && failure.code().isEmpty();
  }

  /** Sends the latest note, unless that was done. A note that gets lost is not sent again. */
  void sendProgress() {
    String note = unsentProgress.getAndSet(null);
    if (note != null) {
      client.postBriefly(
          path("progress"), Wire.write(new Claiming.Progress(token(), Optional.of(note))));
    }
  }

  // ---- for the handler's run

  @Override
  public void store(List<StepRequest> requests) throws InterruptedException {
    try {
      NewSteps steps = NewSteps.of(token(), traced(requests));
      long bytes = bytesOf(Bytes.EMPTY, requests);
      if (!reports.tryWithOthers(new Claiming.Running(id(), steps), bytes, this::noticeCancel)) {
        post("steps", steps);
      }
    } catch (ClientException | InvalidTaskException e) {
      throw stopAfter(e);
    }
  }

  @Override
  public HistoryPage read(int from) throws InterruptedException {
    try {
      JsonNode page =
          repeat(() -> client.get(path("steps") + "?token=" + token() + "&from=" + from));
      return Reply.of(page, Claiming.History.class).value().toPage();
    } catch (ClientException e) {
      throw stopAfter(e);
    }
  }

  @Override
  public LargeValue putValue(Bytes content) throws InterruptedException {
    long firstNanos = System.nanoTime();
    while (true) {
      try {
        Bytes reference =
            repeat(() -> new ValueCalls(client).store(id(), Optional.of(task.kind()), content));
        return LargeValue.referredBy(reference).orElseGet(() -> LargeValue.of(content));
      } catch (ClientException e) {
        if (!e.code().equals(Optional.of(Refusal.NO_ROOM))) {
          throw stopAfter(e);
        } else if (System.nanoTime() - firstNanos > RETRY_NANOS) {
          throw new TasksException.NoRoom(e.getMessage());
        }
        Thread.sleep(NO_ROOM_PAUSE_MILLIS);
      }
    }
  }

  @Override
  public Bytes getValue(LargeValue value) throws InterruptedException {
    try {
      return repeat(() -> new ValueCalls(client).read(id(), value));
    } catch (ClientException e) {
      // A missing value does not say that the run is over, so the attempt must fail.
      throw e.isTemporary() ? stopAfter(e) : e;
    }
  }

  @Override
  public Optional<RunRoom> room() {
    return room;
  }

  @Override
  public Compat compat() {
    return declarations.compat();
  }

  @Override
  public void declareCompat(Compat ofKind) {
    declarations.declareCompat(task.kind(), ofKind);
  }

  @Override
  public void declareExact() {
    declarations.declareExact(task.kind());
  }

  @Override
  public void declareRetention(Optional<Duration> retention) {
    declarations.declareRetention(task.kind(), retention);
  }

  /** Stops the run, so that a handler that catches the exception cannot go on without its step. */
  private CancellationException stopAfter(RuntimeException failure) {
    if (isInvalid(failure)) {
      refusal = Optional.of(failure(failure.getMessage()));
    } else {
      noteFailure(failure);
    }
    stop();
    return new CancellationException(failure.getMessage());
  }

  @Override
  public Door door() {
    return RemoteDoor.ofCaller(client);
  }

  @Override
  public Interceptors interceptors() {
    return client.interceptors();
  }

  @Override
  public void execute(Runnable work) {
    pool.execute(() -> inHandler(work));
  }

  @Override
  public void executeKept(Runnable run) {
    pool.execute(spans.withAttempt(run));
  }

  @Override
  public byte[] inStep(String name, Callable<byte[]> work) throws Exception {
    return spans.inStep(name, work, this::describe);
  }

  @Override
  public RunOutput inBatch(RunInput other, Supplier<RunOutput> work) {
    TaskSpans own = instruments.startSpans(other);
    RunOutput end = own.inAttempt(work);
    own.end(end.outcome(), end.output(), Optional.empty());
    return end;
  }

  @Override
  public Optional<String> obstacleToWait() {
    return locks
        .any()
        .map(name ->
            "the handler waits while it holds lock '%s', but a wait ends the run and so loses the lock; release the lock before the wait"
                .formatted(name));
  }

  @Override
  public String describe(Throwable failure) {
    String message = failure.getMessage();
    String type = failure.getClass().getSimpleName();
    if (message == null || message.isBlank()) {
      return "it failed with %s and no message".formatted(type);
    }
    return message.contains(" ") ? message : type + ": " + message;
  }

  @Override
  public int level() {
    return level;
  }

  @Override
  public void warn(String message) {
    LOG.log(Level.WARNING, "task ''{0}'': {1}", id(), message);
  }

  @Override
  public void warn(String message, Throwable failure) {
    LOG.log(Level.WARNING, "task '%s': %s".formatted(id(), message), failure);
  }

  @Override
  public void progress(String note) {
    unsentProgress.set(Bytes.utf8(note).asUtf8()); // replaces a surrogate that the cut has split
  }

  @Override
  public void print(String text) {
    LOG.log(Level.INFO, "task ''{0}'': {1}", id(), text.stripTrailing());
  }
}
