package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.json.MeshJson;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.history.CachedPart;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.cache.RunCache;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.testkit.workflow.Programs.Deploy;
import dev.mesh.testkit.workflow.Story.End;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.When;
import dev.mesh.testkit.workflow.Story.Work;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs a program on the real ledger and the real engine, and disturbs it at chosen points. There is
 * a point inside each step, after each call, and before and after each report.
 */
final class Play extends KitLedger {
  static final String TASK = "t";

  enum Disturbance {
    CRASH,
    NEW_LEADER,
    STOP,
    TIME_OUT,
    CANCEL,
    DEADLINE,
    SIGNAL,
    DEPLOY,
    CRASH_AND_DEPLOY,
    /** An operator runs the task again from a finished step: now, or as soon as there is one. */
    RERUN
  }

  /**
   * Everything that decides a play.
   *
   * @param typed present if the handlers have typed kinds
   * @param isSticky whether handlers without a typed kind ask for a sticky cancel
   * @param level 1 for a mesh that still has peers of 0.3
   * @param isForgetful whether the ledger keeps ended tasks for seconds only
   */
  record Plan(
      long seed,
      List<Op> program,
      Optional<Deploy> deploy,
      Map<Integer, Disturbance> disturbances,
      Optional<Api.Policy> typed,
      boolean isSticky,
      int level,
      Compat compat,
      boolean isForgetful,
      boolean replaysEveryStep) {}

  private static final long START_MILLIS = 1_000_000_000_000L;
  private static final Duration DEADLINE = Duration.ofDays(365 * 500);
  private static final int MAX_ROUNDS = 100;

  final Story story = new Story();

  /** The history with which each run has begun. */
  final Map<Run, History> histories = new HashMap<>();

  /** The large values in these histories, by name and without their padding. */
  final Map<String, String> values = new HashMap<>();

  final Plan plan;
  final Replays replays;
  private final Audience audience = new Audience(this);

  /** How many turns have resumed a kept run, and how many awards were for a cached history. */
  int resumed;

  int cached;

  private final Caching caching;
  private final SplittableRandom random;
  private final Optional<Interception> interception;
  private final WorkflowKit kit;
  private final Map<Long, Run> byToken = new HashMap<>();

  /** The run that has cached the history, by the token of the next award. */
  private final Map<Long, Run> resumable = new HashMap<>();

  /** The runs whose end has not reached the ledger. */
  private final Set<Run> active = new HashSet<>();

  /** The runs whose worker has failed the attempt for an invalid report. */
  private final Set<Run> invalid = new HashSet<>();

  private final Set<Run> crashed = new HashSet<>();
  private boolean isDeployed;
  private boolean isRolledBack;
  private boolean isDisturbing;
  private boolean wantsRerun;
  private long order;
  private int points;
  private int sent;

  Play(Plan plan) {
    super(START_MILLIS, plan.isForgetful() ? 2_000 : Duration.ofDays(365_000).toMillis());
    this.plan = plan;
    this.caching = new Caching(plan);
    this.replays = new Replays(this, plan.seed());
    this.random = new SplittableRandom(plan.seed());
    this.kit = new WorkflowKit(this, plan.replaysEveryStep(), 1_000_000);
    this.interception =
        Optional.of(new Interception()).filter(any -> plan.level() >= 3 && plan.seed() % 2 == 0);
    interception.ifPresent(kit::intercept);
  }

  @Override
  int level() {
    return plan.level();
  }

  @Override
  Compat compat() {
    return plan.compat();
  }

  @Override
  RunCache workerCache() {
    return caching.cache;
  }

  int points() {
    return points;
  }

  When now() {
    return new When(++order, nowMillis());
  }

  /**
   * Sends signals from time to time, and repairs and retries a failed task, until all has ended.
   */
  Story play() {
    try {
      return playRounds();
    } finally {
      caching.cache.close();
    }
  }

  private Story playRounds() {
    begin();
    int retries = random.nextInt(3);
    for (int round = 0; round == 0 || state().kinds().openTasks() > 0; round++) {
      assertTrue(round < MAX_ROUNDS, "the tasks do not end");
      kit.runFor(Duration.ZERO);
      audience.vote(kit, random);
      // Half a minute keeps the signals apart from the ends of timers.
      kit.runFor(
          Duration.ofSeconds(
              30 + 60L * random.nextInt(random.nextBoolean() ? 100 : 2 * Programs.MAX_MINUTES)));
      point(false);
      Optional<String> failed =
          Stream.of(TASK, TASK + ":cleanup")
              .filter(it -> statusOf(it).equals(Optional.of(TaskStatus.FAILED)))
              .reduce((one, later) -> later);
      if (failed.isPresent() && (rollBack() || retries-- > 0)) {
        story.retries.add(now());
        if (nowMillis() > START_MILLIS + DEADLINE.toMillis() && story.cancel.isEmpty()) {
          story.cancel = Optional.of(now());
        }
        kit.retry(failed.get());
      }
      signal();
      rerun();
      caching.perhapsEvict();
    }
    state().checkInvariants();
    interception.ifPresent(Interception::check);
    replays.check();
    return story;
  }

  private void begin() {
    List<Op> all = new ArrayList<>(plan.program());
    plan.deploy().ifPresent(it -> all.addAll(it.program()));
    Stream<String> kinds =
        Stream.concat(Stream.of(Interpreter.KIND), Op.all(all).map(Api::kindOf)).distinct();
    Instant deadline = kit.now().plus(DEADLINE);
    boolean keepsHistories = plan.disturbances().containsValue(Disturbance.RERUN);
    if (plan.typed().isPresent()) {
      Api.Policy policy = plan.typed().get();
      kinds
          .map(policy::kind)
          .map(caching::keeping)
          .map(
              it -> keepsHistories ? it.retention(Duration.ofMillis(KindRetention.MAX_MILLIS)) : it)
          .forEach(
              kind ->
                  kit.workflows()
                      .handle(kind, (part, steps) -> handle(new Api.Typed(steps, policy), part)));
      kit.workflows()
          .start(
              policy
                  .task(Interpreter.KIND, Interpreter.ROOT)
                  .id(TASK)
                  .with(it -> it.deadline(deadline)));
      return;
    }
    HandlerRegistry registry = plan.isSticky() ? kit.stickyCancel() : kit;
    kinds.forEach(kind -> registry.handle(kind, this::handle));
    kit.submit(Api.Untyped.task(Interpreter.KIND, Interpreter.ROOT).id(TASK).deadline(deadline));
    if (keepsHistories) {
      declare(
          new KindRetention(Interpreter.KIND, KindRetention.Source.CODE, KindRetention.MAX_MILLIS));
    }
  }

  private TaskHandle<String> handleOf(String id) {
    return kit.workflows().task(Kind.of(Interpreter.KIND, String.class, String.class), id);
  }

  private void rerun() {
    List<Work> finished =
        story.works.stream()
            .filter(it -> it.run.part.equals(Interpreter.ROOT) && it.code == 0)
            .toList();
    if (!wantsRerun || finished.isEmpty() || story.rerun.isPresent() || story.cancel.isPresent()) {
      return;
    }
    Op step = finished.get(random.nextInt(finished.size())).step;
    try {
      TaskRepair.Plan done = handleOf(TASK).repair(TaskRepair.rerunFrom(step.id()));
      story.rerun = Optional.of(new Story.Rerun(step, done.again(), now()));
      audience.read(TASK, TASK);
    } catch (TasksException refused) {
      // The result is still under way, or the task has gone too far.
    }
  }

  private boolean rollBack() {
    boolean isNeeded =
        isDeployed
            && story.runs.stream().anyMatch(it -> it.hasEnded(End.WRONG_VERSION))
            && story.runs.stream().noneMatch(it -> it.isDeployed && Oracle.hasActed(it));
    isRolledBack = isRolledBack || isNeeded;
    isDeployed = isDeployed && !isNeeded;
    if (isNeeded) {
      caching.cache.evictRuns();
    }
    return isNeeded;
  }

  /** Like any call of the kit, this lets lingering results leave, and stops a revoked run. */
  private Optional<TaskStatus> statusOf(String id) {
    try {
      return Optional.of(kit.view(id).status());
    } catch (TasksException unknown) {
      return Optional.empty();
    }
  }

  private void signal() {
    String name = Programs.SIGNALS.get(random.nextInt(3) / 2);
    String value = "s" + sent++;
    // At level 1, a clean-up takes signals only under its own id.
    String id = story.cancel.isPresent() && plan.level() == 1 ? TASK + ":cleanup" : TASK;
    boolean isLarge = sent == 1 && Op.all(plan.program()).anyMatch(Op::large);
    String content = isLarge ? value + Interpreter.PADDING : value;
    try {
      if (plan.typed().isPresent()) {
        handleOf(id).signal(Signal.of(name, String.class), content, value);
      } else {
        kit.queueSignal(id, name, value, MeshJson.write(content));
      }
      story.signals.add(new Story.Signal(name, value, now()));
    } catch (TasksException ended) {
      // The sender knows that this signal does not count.
    }
  }

  // ---- handlers

  private CompletionStage<byte[]> handle(TaskContext task) throws Exception {
    return CompletableFuture.completedStage(
        MeshJson.write(handle(new Api.Untyped(task), task.payloadAs(String.class))));
  }

  private String handle(Api api, String payload) throws Exception {
    TaskContext task = api.steps();
    TaskRecord held =
        state().heldTasks().stream()
            .filter(it -> it.accepts(task.token()))
            .findFirst()
            .orElseThrow();
    String part = payload.stripTrailing();
    Run run =
        new Run(
            task.id(),
            part,
            !held.id().equals(task.id()),
            isDeployed && part.equals(Interpreter.ROOT));
    story.runs.add(run);
    interception.ifPresent(it -> it.sawHandler(task));
    histories.put(run, held.history());
    replays.before(run, held);
    SuiteRun.largeValuesIn(held.history())
        .forEach(
            it ->
                values.computeIfAbsent(
                    it.name(), any -> getValue(it).asUtf8().replace(Interpreter.PADDING, "*")));
    active.remove(byToken.put(task.token(), run));
    active.add(run);
    if (plan.typed().isPresent() && plan.disturbances().containsValue(Disturbance.TIME_OUT)) {
      statusOf(TASK); // a run that takes hours has long told the mesh its kind's time-out
    }
    try {
      return new Interpreter(api, new Witness(run)).run(programOf(run), part);
    } catch (Exception e) {
      run.thrown = Interpreter.textOfFailure(e);
      throw e;
    }
  }

  /** A child that a deploy has added is only in the new program. */
  List<Op> programOf(Run run) {
    boolean isOld =
        run.part.equals(Interpreter.ROOT)
            ? !run.isDeployed
            : Op.all(plan.program()).anyMatch(it -> it.id().equals(run.part));
    return isOld ? plan.program() : plan.deploy().orElseThrow().program();
  }

  private final class Witness implements Interpreter.World {
    /** A checkpoint has the number of its try, plus so much for each chunk before it. */
    private static final int PER_CHUNK = 1_000;

    private final Run run;

    Witness(Run run) {
      this.run = run;
    }

    @Override
    public int work(Op step, Consumer<String> stream) {
      return finish(begin(step), 0, stream);
    }

    @Override
    public int resume(Op step, Consumer<String> stream, Checkpoint checkpoint)
        throws InterruptedException {
      Work work = begin(step);
      List<Work> tries = story.worksOf(run.part, step);
      int loaded = checkpoint.load(Integer.class).orElse(0);
      int emitted = loaded / PER_CHUNK;
      work.resumesFrom = loaded % PER_CHUNK;
      if (emitted > 0) {
        work.resume(tries.get(work.resumesFrom - 1), emitted);
      }
      int number = tries.size();
      try {
        checkpoint.save(emitted * PER_CHUNK + number);
        work.hasSaved = true;
        if (new Promises(plan).hasExactStreams() && emitted < work.chunks.size()) {
          stream.accept(work.chunks.get(emitted++));
          point(true);
          checkpoint.save(emitted * PER_CHUNK + number);
        }
      } catch (CancellationException stopped) {
        work.end = Optional.of(now()); // the step has had its effect all the same
        return work.code;
      }
      return finish(work, emitted, stream);
    }

    private Work begin(Op step) {
      int number = story.worksOf(run.part, step).size() + 1;
      Work work = new Work(run, step, now(), number <= step.fails() ? number : 0);
      story.works.add(work);
      interception.ifPresent(it -> it.sawWork(run.task));
      run.events.add(work);
      if (!run.isStopped()) {
        audience.list(run);
      }
      IntStream.range(0, step.emits())
          .forEach(it -> work.chunks.add(step.id() + "#" + number + "." + it));
      return work;
    }

    private int finish(Work work, int emitted, Consumer<String> stream) {
      point(true);
      try {
        for (String chunk : work.chunks.subList(emitted, work.chunks.size())) {
          stream.accept(chunk);
          point(true);
        }
      } catch (CancellationException stopped) {
        // The step has had its effect all the same.
      }
      work.end = Optional.of(now());
      return work.code;
    }

    @Override
    public void enters(Op op, boolean isShielded) {
      run.events.add(new Story.Entered(op, isShielded, now()));
    }

    @Override
    public void started(Op op) {
      run.events.add(new Story.Started(op, now()));
    }

    @Override
    public void saw(String call, Op op, List<Op> awaited, String outcome) {
      run.events.add(new Story.Saw(call, op, awaited, outcome, now()));
      point(true);
    }
  }

  // ---- reports

  private void noteAward(AwardedTask award) {
    Optional<CachedPart> part = CachedPart.in(award.entries());
    cached += part.isPresent() ? 1 : 0;
    part.map(it -> byToken.get(it.token())).ifPresent(it -> resumable.put(award.token(), it));
  }

  /** A kept run goes on as the same run, under the token of its new award. */
  @Override
  void resumes(long token) {
    Run run = resumable.get(token);
    if (run != null && run.thread.equals(Thread.currentThread())) {
      resumed++;
      run.end = Optional.empty();
      byToken.put(token, run);
      active.add(run);
    }
  }

  @Override
  Answer answer(Call call) {
    if (!(call instanceof WorkerCall.Finish finish)) {
      Answer answer = super.answer(call);
      if (answer instanceof Answer.Claimed claimed) {
        claimed.tasks().forEach(this::noteAward);
      }
      return answer;
    }
    Result result = finish.result();
    Run run = byToken.get(result.token());
    if (run == null) {
      if (!result.id().endsWith(":cleanup")) {
        audience.followVote(
            state().find(result.id()).orElseThrow().record(), result.outcome() == Outcome.SUCCESS);
      }
      return super.answer(call);
    }
    point(false);
    if (!crashed.contains(run)) {
      boolean counts =
          state().find(result.id()).filter(it -> it.record().accepts(result.token())).isPresent();
      Optional<Map<String, String>> replies =
          result.commands().stream()
              .filter(StepCommand::isReply)
              .findAny()
              .map(any -> audience.replies(run.id()));
      Answer answer = super.answer(call);
      if (answer instanceof Answer.Refused refused && refused.reason() == Answer.Reason.INVALID) {
        Oracle.require(refused.message().contains("large value"), "a report is invalid", refused);
        noteStop(run, false); // a jump of the clock has outlasted an upload
        invalid.add(run);
      } else if (counts && !invalid.contains(run)) {
        confirm(run, result);
        watch(run, replies);
      }
      point(false);
      if (!crashed.contains(run)) {
        return answer;
      }
    }
    return new Answer.Refused(call.number(), Answer.Reason.CONFLICT, "the worker has crashed");
  }

  /**
   * @param earlier what the callers had before a report with a reply
   */
  private void watch(Run run, Optional<Map<String, String>> earlier) {
    if (earlier.isPresent()) {
      Map<String, String> replies = audience.replies(run.id());
      replies.entrySet().removeAll(earlier.get().entrySet());
      Oracle.require(replies.size() == 1, "a reply has not reached one new caller", replies);
      replies.forEach((signal, reply) -> run.events.add(new Story.Replied(signal, reply, now())));
    }
    if (plan.level() > 1) {
      audience.read(run.id(), run.stream());
      if (run.all(Work.class).anyMatch(it -> !it.beforeCleanup.isEmpty())) {
        audience.read(run.task, run.streamOfTask());
      }
    }
    if (run.hasEnded(End.WAITS, End.COMPLETED, End.CONTINUED)) {
      audience.list(run);
    }
  }

  private void confirm(Run run, Result result) {
    if (result.outcome() == Outcome.STEP
        && run.all(Work.class).findAny().isEmpty()
        && result.commands().stream()
            .allMatch(
                it ->
                    it.isChunk()
                        || it.equals(StepCommand.Store.WORKING)
                        || Set.of(EntryKind.POLICY.entry(), EntryKind.TYPES.entry())
                            .contains(it.name()))) {
      return; // text outside steps, and notes about the code, leave no trace of the run
    }
    run.confirmed = Optional.of(now());
    if (result.outcome() == Outcome.STEP) {
      return;
    }
    active.remove(run);
    boolean isWithdrawn =
        state()
            .find(result.id())
            .map(it -> it.record())
            .filter(TaskRecord::isOpen)
            .flatMap(TaskRecord::award)
            .filter(it -> it.state() == TaskRecord.Award.State.SUSPENDED)
            .isPresent();
    run.isLast = state().find(result.id()).filter(it -> it.record().isOpen()).isEmpty();
    run.result = result.outcome().isAnsweredWithTask() ? result.output().asUtf8() : "";
    run.end =
        switch (result.outcome()) {
          case SUSPENDED -> Optional.of(End.WAITS);
          case CONTINUED -> Optional.of(End.CONTINUED);
          case WRONG_VERSION -> Optional.of(End.WRONG_VERSION);
          case SUCCESS -> Optional.of(End.COMPLETED).filter(any -> !isWithdrawn);
          case FAILURE -> Optional.of(End.FAILED).filter(any -> !isWithdrawn);
          default -> Optional.of(End.FAILED_FOR_GOOD).filter(any -> !isWithdrawn);
        };
  }

  // ---- disturbances

  /**
   * @param isInHandler whether the handler's own code runs now, and so may take its time
   */
  private void point(boolean isInHandler) {
    replays.atPoint();
    Disturbance next = isDisturbing ? null : plan.disturbances().get(points++);
    if (next == null) {
      return;
    }
    isDisturbing = true;
    if (isInHandler) {
      statusOf(TASK);
    }
    disturb(next);
    noteStops(isInHandler);
    if (next == Disturbance.TIME_OUT && isInHandler && new Promises(plan).hasTimeOut()) {
      Oracle.require(active.isEmpty(), "a run has outlasted its time-out");
    }
    story.disturbances.add(next + "@" + order);
    statusOf(TASK);
    Thread.interrupted(); // the step ignores its interrupt
    isDisturbing = false;
    if (next == Disturbance.CANCEL && isInHandler) {
      kit.runFor(Duration.ofSeconds(5));
      noteStops(true);
      Thread.interrupted();
    }
  }

  private void disturb(Disturbance disturbance) {
    switch (disturbance) {
      case NEW_LEADER -> changeLeader();
      case SIGNAL -> signal();
      case RERUN -> {
        wantsRerun = true;
        rerun();
      }
      case DEPLOY -> deploy();
      case CRASH, CRASH_AND_DEPLOY, STOP -> {
        crashed.addAll(disturbance == Disturbance.STOP ? Set.of() : active);
        desk().sessionsEnded(Set.of(KitWorker.SESSION));
        commit();
        if (disturbance == Disturbance.CRASH_AND_DEPLOY) {
          deploy();
        }
      }
      case TIME_OUT -> {
        skipTo(nowMillis() + 2 * Api.TIME_OUT.toMillis());
      }
      case CANCEL, DEADLINE -> cancel(disturbance == Disturbance.DEADLINE);
    }
  }

  private void deploy() {
    isDeployed = plan.deploy().isPresent() && !isRolledBack;
    caching.cache.evictRuns();
  }

  private void cancel(boolean isDeadline) {
    boolean isOpen = state().find(TASK).filter(it -> it.record().isOpen()).isPresent();
    if (story.cancel.isPresent()
        || !(isOpen
            || (!isDeadline
                && plan.level() > 1
                && statusOf(TASK).equals(Optional.of(TaskStatus.FAILED))))) {
      return;
    }
    if (isDeadline) {
      skipTo(START_MILLIS + DEADLINE.toMillis() + 1);
    } else {
      try {
        kit.cancel(TASK);
      } catch (TasksException hasNoSteps) {
        return;
      }
    }
    if (statusOf(TASK).filter(it -> it == TaskStatus.FAILED).isEmpty()) {
      story.cancel = Optional.of(now());
    }
    if (statusOf(TASK + ":cleanup").isEmpty()
        && story.runs.stream().noneMatch(it -> it.confirmed.isPresent())) {
      story.signals.clear(); // they have ended with a task that had not begun
    }
  }

  /** Notes that runs were stopped. A result that has had a moment to leave is in no doubt. */
  private void noteStops(boolean hasHadTime) {
    List<Run> held =
        state().heldTasks().stream()
            .map(it -> byToken.get(it.award().orElseThrow().token()))
            .toList();
    for (Run run : List.copyOf(active)) {
      if (!held.contains(run)) {
        noteStop(run, hasHadTime);
      }
    }
  }

  private void noteStop(Run run, boolean hasHadTime) {
    run.stopped = Optional.of(now());
    active.remove(run);
    run.all(Work.class)
        .forEach(
            it ->
                it.isInDoubt =
                    it.end.isEmpty()
                        || (!hasHadTime && run.confirmed.filter(it.end.get()::isBefore).isEmpty()));
  }
}
