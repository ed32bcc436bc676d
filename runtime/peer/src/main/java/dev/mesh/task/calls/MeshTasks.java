package dev.mesh.task.calls;

import dev.mesh.json.modules.ProcessCompat;
import dev.mesh.lock.service.LockService;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.KeyPage;
import dev.mesh.task.KeySearch;
import dev.mesh.task.KeySpace;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.LimitPage;
import dev.mesh.task.Task;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.Tasks.Submitted;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.calls.WatchedSubmissions.Watched;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.RetentionRule;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.json.HistoryJson;
import dev.mesh.task.json.SignalFields;
import dev.mesh.task.ledger.TaskViews;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.task.service.AwaitedTasks;
import dev.mesh.task.service.Handlers;
import dev.mesh.task.service.RunCalls;
import dev.mesh.task.service.TaskSettings;
import dev.mesh.task.transfer.HeapAccount;
import dev.mesh.workflow.HandledKinds;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Implements {@link Tasks} with calls to the mesh's ledgers. A call about one task goes to the
 * ledger of its id. {@link TaskReads}, {@link KindCounts}, {@link GroupCalls}, {@link PausedKinds}
 * and {@link MeshClaims} have the calls that concern all ledgers. {@link SubmitCalls}, {@link
 * SignalCalls} and {@link RepairCalls} change single tasks, and {@link CallValues} hides their
 * large values.
 */
public final class MeshTasks
    implements ActivityReads,
        BriefReads,
        HistoryReads,
        ReplyReads,
        RunCalls,
        Tasks,
        WatchedSubmissions {
  private final LedgerClient ledgers;
  private final Handlers handlers;
  private final TaskReads reads;
  private final KindCounts counts;
  private final GroupCalls groups;
  private final PausedKinds pausedKinds;
  private final MeshClaims claims;
  private final CallValues values;
  private final SubmitCalls submissions;
  private final SignalCalls signals;
  private final RepairCalls repairs;
  private final MeshTasks withReferences;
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
    this.values = CallValues.of(ledgers);
    this.repairs = new RepairCalls(values);
    this.submissions = new SubmitCalls(values, settings);
    this.signals = new SignalCalls(values, settings);
    this.claims = new MeshClaims(values, sessions, settings);
    this.withReferences = new MeshTasks(this);
  }

  /** Creates the form of {@link #withReferences}. */
  private MeshTasks(MeshTasks plain) {
    this.ledgers = plain.ledgers;
    this.handlers = plain.handlers;
    this.reads = plain.reads;
    this.counts = plain.counts;
    this.groups = plain.groups;
    this.pausedKinds = plain.pausedKinds;
    this.settings = plain.settings;
    this.values = plain.values.withReferences();
    this.repairs = new RepairCalls(values);
    this.submissions = new SubmitCalls(values, settings);
    this.signals = new SignalCalls(values, settings);
    this.claims = new MeshClaims(values, plain.claims.sessions, settings);
    this.withReferences = this;
  }

  @Override
  public void handle(String kind, TaskHandler handler) {
    HandledKinds.add(Task.checkKind(kind), handler);
    register(kind, handler, handlers::put);
    if (handler instanceof KindHandler<?, ?> typed && typed.kind().isExact()) {
      declareExact(kind); // for the signals before its first run, which declares it again
    }
  }

  /** Registers a handler of the mesh itself. */
  public void handleBuiltIn(String kind, TaskHandler handler) {
    register(kind, handler, handlers::putBuiltIn);
  }

  private void register(String kind, TaskHandler handler, HandlerRegistry registry) {
    boolean needsSticky = settings.isCancelSticky() && !(handler instanceof KindHandler);
    (needsSticky ? registry.stickyCancel() : registry).handle(kind, handler);
  }

  // ---- submitting

  @Override
  public CompletionStage<TaskResult> submit(Task task) {
    return submissions.submit(task);
  }

  @Override
  public CompletionStage<Submitted> enqueue(Task task) {
    return submissions.enqueue(task);
  }

  @Override
  public CompletionStage<Watched> enqueueAndWatch(
      Task task, Duration wait, Consumer<Supplier<TaskView>> onAccepted) {
    return submissions.enqueueAndWatch(task, wait, onAccepted);
  }

  @Override
  public CompletionStage<List<Outcome>> enqueueAll(List<Task> tasks) {
    return submissions.enqueueAll(tasks);
  }

  // ---- asking

  @Override
  public CompletionStage<TaskView> get(String id) {
    return reads.get(id, Duration.ZERO).thenCompose(values::shown);
  }

  @Override
  public CompletionStage<TaskView> glance(String id) {
    return reads.glance(id).thenCompose(values::shown);
  }

  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    return AwaitedTasks.awaiting(id, reads.get(id, wait).thenCompose(values::shown));
  }

  @Override
  public CompletionStage<List<TaskView>> list(Query query) {
    return reads.list(query);
  }

  @Override
  public CompletionStage<TaskDetails> describe(String id, Duration wait) {
    return AwaitedTasks.awaiting(id, reads.describe(id, wait).thenCompose(values::shown));
  }

  @Override
  public CompletionStage<TaskPage> search(TaskSearch search) {
    return reads.search(search);
  }

  @Override
  public CompletionStage<TaskPage> searchStuck(TaskSearch search) {
    return reads.searchStuck(search);
  }

  @Override
  public CompletionStage<TaskCounts> counts() {
    return counts.get();
  }

  @Override
  public CompletionStage<List<KindActivity>> activity(List<String> kinds) {
    return counts.activity(kinds);
  }

  @Override
  public CompletionStage<StreamPage> stream(String id, long after, Duration wait) {
    return AwaitedTasks.awaiting(id, reads.stream(id, after, LedgerClient.bounded(wait)));
  }

  @Override
  public CompletionStage<TaskHistory> history(String id, int from) {
    return repairs.history(id, from);
  }

  @Override
  public CompletionStage<HistoryJson> timedHistory(String id, int from) {
    return repairs.timedHistory(id, from);
  }

  // ---- changing

  @Override
  public CompletionStage<TaskView> cancel(String id) {
    return change(id, number -> new Call.Cancel(number, id));
  }

  @Override
  public CompletionStage<TaskView> cancelIfOpen(String id) {
    int level = ledgers.level();
    if (Behaviour.CANCEL_IF_OPEN.isAt(level)) {
      return change(id, number -> new Call.CancelIfOpen(number, id));
    } else if (!Behaviour.CANCEL_OF_FAILED.isAt(level)) {
      // There, every cancel spares a failed task. The read covers a rise that is not known here
      // yet.
      return get(id)
          .thenCompose(
              it -> it.status().terminal() ? CompletableFuture.completedStage(it) : cancel(id));
    }
    return CompletableFuture.failedStage(
        new InvalidTaskException(
            "peers of 0.4 cannot cancel task '%s' only if it is open; finish the upgrade first, so that all peers have 0.5"
                .formatted(id)));
  }

  @Override
  public CompletionStage<TaskView> retry(String id) {
    return change(id, number -> new Call.Retry(number, id));
  }

  @Override
  public CompletionStage<TaskView> skip(String id) {
    return ledgers.needing(
        Behaviour.KEYS, "keys", () -> change(id, number -> new KeyCall.Skip(number, id)));
  }

  @Override
  public CompletionStage<KeyStatus> key(String name) {
    int ledger = ledgers.ledgerOf(Task.checkKey(name));
    return ledgers.needing(
        Behaviour.KEYS,
        "keys",
        () ->
            ledgers
                .call(ledger, number -> new KeyCall.GetKey(number, name), Duration.ZERO)
                .thenApply(TaskViews::key));
  }

  @Override
  public CompletionStage<Optional<KeySpace>> keySpace() {
    return new KeySpaceCalls(ledgers).space();
  }

  @Override
  public CompletionStage<KeyPage> keys(KeySearch search) {
    return new KeySpaceCalls(ledgers).list(search);
  }

  @Override
  public CompletionStage<Void> deleteKeyState(String key, long version) {
    return new KeySpaceCalls(ledgers).deleteState(key, version);
  }

  @Override
  public CompletionStage<TaskView> assign(String id, PeerId peer) {
    return change(id, number -> new WorkerCall.Assign(number, id, peer));
  }

  @Override
  public CompletionStage<Signalled> send(OutgoingSignal signal, boolean isBrief) {
    return signals.send(signal, isBrief);
  }

  @Override
  public CompletionStage<Signalled> sendOrStart(Task task, OutgoingSignal signal, boolean isBrief) {
    return signals.sendOrStart(task, signal, isBrief);
  }

  @Override
  public CompletionStage<TaskView> signal(String id, String name, byte[] value) {
    return send(OutgoingSignal.copyOf(id, name, value), false)
        .thenApply(sent -> {
          if (sent.isRepeat()) {
            SignalFields.logRepeat(id, name);
          }
          return sent.view();
        });
  }

  @Override
  public CompletionStage<TaskView> queueSignal(
      String id, String name, String signalId, byte[] value) {
    return send(queued(id, name, signalId, value), false).thenApply(Signalled::view);
  }

  private static OutgoingSignal queued(String id, String name, String signalId, byte[] value) {
    return OutgoingSignal.copyOf(id, name, value).id(Task.checkSignalId(signalId));
  }

  @Override
  public CompletionStage<Optional<Bytes>> request(
      String id, String name, String requestId, byte[] value, Duration wait) {
    return ask(queued(id, name, requestId, value), wait);
  }

  @Override
  public CompletionStage<Optional<Bytes>> ask(OutgoingSignal request, Duration wait) {
    Compat compat = ProcessCompat.isRelease04() ? Compat.RELEASE_04 : Compat.RELEASE_05;
    return AwaitedTasks.awaiting(
        request.taskId(), signals.request(request, LedgerClient.bounded(wait), compat));
  }

  @Override
  public CompletionStage<Signalled> sendRequest(OutgoingSignal request) {
    return signals.sendRequest(request);
  }

  @Override
  public CompletionStage<Optional<Bytes>> awaitReply(OutgoingSignal request, Duration wait) {
    return signals.readReply(request.taskId(), request.name(), request.id().orElseThrow(), wait);
  }

  @Override
  public CompletionStage<Submitted> signalOrStart(
      Task task, String name, String signalId, byte[] value) {
    return sendOrStart(task, queued(task.id(), name, signalId, value), false)
        .thenApply(it -> new Submitted(it.view(), it.existing()));
  }

  @Override
  public CompletionStage<Void> postSignal(String id, String name, String signalId, byte[] value) {
    return send(queued(id, name, signalId, value), true).thenRun(() -> {});
  }

  @Override
  public CompletionStage<Boolean> postSignalOrStart(
      Task task, String name, String signalId, byte[] value) {
    return sendOrStart(task, queued(task.id(), name, signalId, value), true)
        .thenApply(Signalled::existing);
  }

  @Override
  public CompletionStage<TaskRepair.Plan> planRepair(String id, TaskRepair repair) {
    return repairs.plan(id, repair);
  }

  @Override
  public CompletionStage<TaskRepair.Plan> repair(String id, TaskRepair repair) {
    return repairs.repair(id, repair);
  }

  CompletionStage<TaskView> change(String id, Function<Long, Call> make) {
    return ledgers
        .call(ledgers.ledgerOf(Task.checkId(id)), make, Duration.ZERO)
        .thenApply(TaskViews::found)
        .thenCompose(values::shown);
  }

  @Override
  public StepClaims claims() {
    return claims;
  }

  /** Returns the lists that only the HTTP routes offer. */
  public WorkLists lists() {
    return new WorkLists(ledgers);
  }

  // ---- large values

  @Override
  public int level() {
    return ledgers.level();
  }

  @Override
  public int firstLevel() {
    return ledgers.firstLevel();
  }

  @Override
  public Tasks withReferences() {
    return withReferences;
  }

  @Override
  public CompletionStage<LargeValue> storeValue(String id, String kind, Bytes content) {
    return values.transfers().store(id, kind, content);
  }

  @Override
  public CompletionStage<LargeValue> storeValue(
      String id, String kind, LargeValue value, IntFunction<Bytes> pieceAt) {
    return values.transfers().store(id, kind, value, pieceAt);
  }

  @Override
  public CompletionStage<Bytes> readPiece(String id, LargeValue value, int index) {
    return values.transfers().readPiece(id, value, index);
  }

  @Override
  public CompletionStage<?> findValue(String id, LargeValue value) {
    return ledgers.call(
        ledgers.ledgerOf(Task.checkId(id)),
        number -> new ContentCall.FindValue(number, id, value),
        Duration.ZERO);
  }

  @Override
  public CompletionStage<Bytes> resolve(String id, Bytes value) {
    return values.resolve(id, value);
  }

  @Override
  public <T> CompletionStage<T> withRoom(String id, long bytes, Supplier<CompletionStage<T>> work) {
    return values
        .transfers()
        .inTurn(values.doors(), id, bytes, () -> HeapAccount.OF_JVM.whileUnstored(bytes, work));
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
    return cancelGroup(name, number -> new Call.CancelGroup(number, name));
  }

  CompletionStage<TaskGroup> cancelGroup(String name, Function<Long, Call> make) {
    return groups.cancel(Task.checkGroup(name), make);
  }

  // ---- limits

  @Override
  public CompletionStage<LimitPage> listLimits(String prefix, String after) {
    return new LimitCalls(ledgers).list(prefix, after);
  }

  @Override
  public CompletionStage<LimitPage> setLimit(Task.Limit limit) {
    return new LimitCalls(ledgers).set(limit);
  }

  @Override
  public CompletionStage<LimitPage> resetLimit(String key) {
    return new LimitCalls(ledgers).reset(key);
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

  @Override
  public CompletionStage<List<RetentionRule>> setRetention(
      String kind, Optional<Duration> retention) {
    return new RetentionCalls(ledgers).set(kind, retention);
  }

  @Override
  public CompletionStage<Void> storeCompat(String kind, Compat compat) {
    return new CompatCalls(ledgers).store(kind, compat);
  }

  @Override
  public CompletionStage<Void> declareExact(String kind) {
    return new CompatCalls(ledgers).declareExact(kind);
  }

  @Override
  public CompletionStage<List<String>> compatKinds() {
    return new CompatCalls(ledgers).kinds();
  }

  @Override
  public CompletionStage<Void> storeRetention(KindRetention retention) {
    return new RetentionCalls(ledgers).store(retention);
  }

  @Override
  public CompletionStage<List<RetentionRule>> retentions() {
    return new RetentionCalls(ledgers).get();
  }

  /** Returns the calls that set and list the teams. */
  public TeamAdmin teams() {
    return new TeamAdmin(ledgers);
  }

  /** Returns the calls that show and drain workers. */
  public WorkerAdmin workers() {
    return new WorkerAdmin(ledgers);
  }
}
