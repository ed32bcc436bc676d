package dev.mesh.testkit.workflow;

import dev.mesh.causes.Causes;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.cache.Turn;
import dev.mesh.task.ledger.StepCommands;
import dev.mesh.task.ledger.TaskContents;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Door;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;

/** Hosts one run of a handler. Parallel steps run one after the other, on the handler's thread. */
final class KitRun implements RunHost {
  private final AwardedTask task;
  private final KitLedger ledger;
  private final StepCommands commands;
  private final ReplayCheck check;
  private final Interceptors interceptors;
  private final Door door;
  private final Turn run;
  private final String kind;

  private final Deque<Runnable> lingering = new ArrayDeque<>();

  private final Map<Runnable, Instant> alarms = new ConcurrentHashMap<>();
  private Optional<Throwable> failure = Optional.empty();
  private boolean isCutShort;
  private boolean isHandingOver;

  KitRun(
      AwardedTask task,
      KitLedger ledger,
      StepCommands commands,
      ReplayCheck check,
      Interceptors interceptors,
      KitChecks checks,
      Door door) {
    this.door = door;
    this.interceptors = interceptors;
    this.task = task;
    this.ledger = ledger;
    this.commands = commands;
    this.check = check;
    this.kind = task.content().readKind();
    long deadline = task.content().readSpec().deadline();
    this.run =
        new Turn(
            TaskContents.inputOf(task, kind, deadline, KitWorker.MAX_PAYLOAD),
            this,
            checks.keptRuns.orElseGet(ledger::workerCache),
            KitWorker.isBuiltIn(kind) ? any -> false : checks);
  }

  /** Runs the handler and reports its end. Returns false if it must run again from its top. */
  boolean run(TaskHandler handler) {
    check.beginRun(history());
    RunOutput end = run.run(handler);
    if (!run.isStopped() && end.outcome() != Outcome.STEP && check.replaysBefore(end)) {
      isCutShort = true;
      report(
          new RunOutput(
              Outcome.STEP,
              Bytes.EMPTY,
              end.requests().stream()
                  .filter(it -> !EntryKind.SETTLED.matches(it.entry()))
                  .toList()));
    } else if (!isCutShort && (end.outcome() != Outcome.STEP || !end.requests().isEmpty())) {
      report(end);
    }
    if (isCutShort && history().isExact()) {
      noteThatNoStepWorks();
    }
    if (run.isStopped() && (isHandingOver || held().isEmpty())) {
      ledger.call(number -> new WorkerCall.GiveBack(number, task.id(), task.token()));
    }
    check.throwIfDifferent();
    boolean needsNewRun = isCutShort || (end.outcome() == Outcome.STEP && !run.isStopped());
    return !needsNewRun || held().isEmpty();
  }

  /** Keeps the next run from taking the steps of this one for lost tries. */
  private void noteThatNoStepWorks() {
    history().entries().stream()
        .filter(it -> it.kind() == EntryKind.NOTE)
        .findFirst()
        .map(it -> WaitNote.fromBytes(it.result()))
        .filter(it -> !it.working().isEmpty())
        .map(it ->
            new StepCommand.Store(
                EntryKind.NOTE.entry(), WaitNote.of(List.of(), it.awaited()).toBytes()))
        .ifPresent(it ->
            report(new RunOutput(Outcome.STEP, Bytes.EMPTY, List.of(new StepRequest.Plain(it)))));
  }

  private Answer report(RunOutput output) {
    Result result =
        commands.resultOf(
            task.id(), task.token(), KitVotes.withPlainKinds(check.withChunksOfOneRun(output)));
    Answer answer = ledger.call(number -> new WorkerCall.Finish(number, result));
    if (answer instanceof Answer.Refused refused && refused.reason() == Answer.Reason.INVALID) {
      failAttempt(refused.message());
    }
    return answer;
  }

  /** Ends the attempt as a worker does whose report is invalid. Nothing else would end it. */
  private void failAttempt(String why) {
    RunOutput failed = new RunOutput(Outcome.FAILURE, Bytes.utf8(why), List.of());
    Result result = commands.resultOf(task.id(), task.token(), failed);
    ledger.call(number -> new WorkerCall.Finish(number, result));
    run.stop();
  }

  private Optional<TaskRecord> held() {
    return ledger
        .state()
        .heldTask(task.id())
        .map(TaskRow::record)
        .filter(it -> it.accepts(task.token()));
  }

  History history() {
    return held().map(TaskRecord::history).orElse(History.NONE);
  }

  /** Returns the exception of any failed run, also that of a refusal. */
  Optional<Throwable> thrown() {
    return run.failure();
  }

  Optional<Throwable> failure() {
    return failure;
  }

  void sendLingering() {
    while (!lingering.isEmpty()) {
      lingering.remove().run();
    }
  }

  void handOver() {
    isHandingOver = true;
    run.handOver();
  }

  void stopIfRevoked() {
    if (held().isEmpty()) {
      run.stop();
    } else {
      noticeCancel();
      alarms.entrySet().stream()
          .filter(it -> !it.getValue().isAfter(now()))
          .forEach(it -> it.getKey().run());
    }
  }

  private void noticeCancel() {
    if (held().filter(TaskRecord::isStopping).isPresent()) {
      run.noticeCancel();
    }
  }

  // ---- for the handler's run

  @Override
  public void store(List<StepRequest> requests) {
    check.stores(requests);
    accepted(report(new RunOutput(Outcome.STEP, Bytes.EMPTY, requests)));
    noticeCancel();
  }

  @Override
  public HistoryPage read(int from) {
    Answer answer = ledger.call(it -> new WorkerCall.ReadSteps(it, task.id(), task.token(), from));
    Answer.History page = (Answer.History) accepted(answer);
    return new HistoryPage(page.entries(), page.isCut());
  }

  private static Answer accepted(Answer answer) {
    if (answer instanceof Answer.Refused refused) {
      throw new CancellationException(refused.message());
    }
    return answer;
  }

  @Override
  public LargeValue putValue(Bytes content) {
    return ledger.putValue(task.id(), kind, content);
  }

  @Override
  public Bytes getValue(LargeValue value) {
    return ledger.getValue(value);
  }

  @Override
  public Compat compat() {
    return ledger.compat();
  }

  @Override
  public void declareCompat(Compat ofKind) {
    ledger.declareCompat(kind, ofKind);
  }

  @Override
  public void declareExact() {
    ledger.declareExact(kind);
  }

  @Override
  public void declareRetention(Optional<Duration> retention) {
    ledger.declare(
        new KindRetention(
            kind,
            retention.isPresent() ? KindRetention.Source.CODE : KindRetention.Source.TYPED,
            retention.map(Duration::toMillis).orElse(KindRetention.TYPED_MILLIS)));
  }

  @Override
  public Door door() {
    return door;
  }

  @Override
  public Interceptors interceptors() {
    return interceptors;
  }

  @Override
  public void execute(Runnable work) {
    work.run();
  }

  @Override
  public Runnable enterThread() {
    ledger.resumes(task.token());
    return () -> {};
  }

  @Override
  public void later(long millis, Runnable action) {
    lingering.add(action);
  }

  /** A step that really blocks skips no time, so the real clock counts, too. */
  @Override
  public void after(Duration time, Runnable action) {
    alarms.put(action, now().plus(time));
    RunHost.super.after(time, action);
  }

  @Override
  public boolean storesEachStep() {
    return check.isOn(); // a replay can only follow a stored step
  }

  @Override
  public Instant now() {
    return Instant.ofEpochMilli(ledger.nowMillis());
  }

  @Override
  public int level() {
    return commands.level().getAsInt();
  }

  @Override
  public void warn(String message) {
    KitLog.warn("Task '%s': %s".formatted(task.id(), message));
  }

  @Override
  public void warn(String message, Throwable thrown) {
    KitLog.warn("Task '%s': %s".formatted(task.id(), message), thrown);
  }

  @Override
  public byte[] inStep(String name, Callable<byte[]> work) throws Exception {
    if (check.replaysBefore(name)) {
      isCutShort = true;
      run.stop();
      throw new CancellationException("the handler runs again from its top");
    }
    return work.call();
  }

  @Override
  public String describe(Throwable thrown) {
    failure = Optional.of(thrown);
    return Causes.describeAsPeer(thrown);
  }

  @Override
  public void progress(String note) {
    ledger.call(
        number -> new WorkerCall.Progress(number, task.id(), task.token(), Optional.of(note)));
  }

  @Override
  public void print(String text) {
    System.out.print(text);
  }
}
