package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.json.MeshJson;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.cache.RunCache;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.When;
import dev.mesh.workflow.Steps;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Runs a program on the real ledger and the real engine, and disturbs it at chosen points. There is
 * a point inside each step, after each call, and before and after each report.
 *
 * <p>The disturbances are in {@link Disturber}, the work of steps is in {@link Witness}, and the
 * reports and ends of runs are in {@link RunTracker}.
 */
final class Play extends KitLedger {
  static final String TASK = "t";

  private static final long START_MILLIS = 1_000_000_000_000L;
  private static final Duration DEADLINE = Duration.ofDays(365 * 500);
  static final long DEADLINE_MILLIS = START_MILLIS + DEADLINE.toMillis();
  private static final int MAX_ROUNDS = 100;

  final Story story = new Story();

  /** The history with which each run has begun. */
  final Map<Run, History> histories = new HashMap<>();

  /** The large values in these histories, by name and without their padding. */
  final Map<String, String> values = new HashMap<>();

  final Plan plan;
  final Replays replays;
  final Audience audience = new Audience(this);
  final RunTracker tracker = new RunTracker(this);
  final Disturber disturber;
  final Caching caching;
  private final SplittableRandom random;
  final Optional<Interception> interception;
  private final WorkflowKit kit;
  private long order;

  Play(Plan plan) {
    super(START_MILLIS, plan.isForgetful() ? 2_000 : Duration.ofDays(365_000).toMillis());
    this.plan = plan;
    this.caching = new Caching(plan);
    this.replays = new Replays(this, plan.seed());
    this.random = new SplittableRandom(plan.seed());
    this.kit = new WorkflowKit(this, plan.replaysEveryStep(), 1_000_000);
    this.disturber = new Disturber(this, kit, random);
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

  @Override
  void resumes(long token) {
    tracker.resumes(token);
  }

  @Override
  Answer answer(Call call) {
    if (call instanceof WorkerCall.Finish finish) {
      return tracker.report(finish, super::answer);
    }
    Answer answer = super.answer(call);
    if (answer instanceof Answer.Claimed claimed) {
      claimed.tasks().forEach(tracker::noteAward);
    }
    return answer;
  }

  /** Returns the number of the latest event. */
  long order() {
    return order;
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
      if (round == MAX_ROUNDS && hasStuckChild()) {
        break; // only the plays of sagas have an operator for that
      }
      assertTrue(round < MAX_ROUNDS, "the tasks do not end");
      kit.runFor(Duration.ZERO);
      audience.vote(kit, random);
      // Half a minute keeps the signals apart from the ends of timers.
      kit.runFor(
          Duration.ofSeconds(
              30 + 60L * random.nextInt(random.nextBoolean() ? 100 : 2 * Programs.MAX_MINUTES)));
      disturber.point(false);
      Optional<String> failed =
          Stream.of(TASK, TASK + ":cleanup")
              .filter(it -> statusOf(it).equals(Optional.of(TaskStatus.FAILED)))
              .filter(it -> !story.unwinding.contains(TASK) || kit.view(it).isStuck())
              .reduce((one, later) -> later);
      if (failed.isPresent() && (disturber.rollBack() || retries-- > 0)) {
        story.retries.add(now());
        if (nowMillis() > DEADLINE_MILLIS && story.cancel.isEmpty()) {
          story.cancel = Optional.of(now());
        }
        kit.retry(failed.get());
      }
      disturber.signal();
      disturber.rerun();
      caching.perhapsEvict();
    }
    state().checkInvariants();
    interception.ifPresent(Interception::check);
    replays.check();
    return story;
  }

  private boolean hasStuckChild() {
    return story.runs.stream()
        .map(Run::id)
        .distinct()
        .filter(it -> !it.equals(TASK))
        .flatMap(it -> state().findBrief(it).stream())
        .anyMatch(it -> it.record().isStuck());
  }

  private Stream<String> kinds() {
    List<Op> all = new ArrayList<>(plan.program());
    plan.deploy().ifPresent(it -> all.addAll(it.program()));
    return Stream.concat(Stream.of(Interpreter.KIND), Op.all(all).map(Api::kindOf)).distinct();
  }

  private boolean keepsHistories() {
    return plan.disturbances().containsValue(Disturbance.RERUN);
  }

  private void deploy(Api.Policy policy) {
    kinds()
        .map(policy::kind)
        .map(caching::keeping)
        .map(
            it -> keepsHistories() ? it.retention(Duration.ofMillis(KindRetention.MAX_MILLIS)) : it)
        .forEach(kind ->
            kit.workflows()
                .handle(kind, (part, steps) -> handle(new Api.Typed(steps, policy), part)));
  }

  private void begin() {
    Instant deadline = kit.now().plus(DEADLINE);
    if (plan.typed().isPresent()) {
      Api.Policy policy = plan.typed().get();
      deploy(plan.exactness() == Exactness.LATER ? policy.beforeExact() : policy);
      kit.workflows()
          .start(
              policy
                  .task(Interpreter.KIND, Interpreter.ROOT)
                  .id(TASK)
                  .with(it -> it.deadline(deadline)));
      return;
    }
    HandlerRegistry registry = plan.isSticky() ? kit.stickyCancel() : kit;
    kinds().forEach(kind -> registry.handle(kind, this::handle));
    kit.submit(Api.Untyped.task(Interpreter.KIND, Interpreter.ROOT).id(TASK).deadline(deadline));
    if (keepsHistories()) {
      declare(
          new KindRetention(Interpreter.KIND, KindRetention.Source.CODE, KindRetention.MAX_MILLIS));
    }
  }

  /** Like any call of the kit, this lets lingering results leave, and stops a revoked run. */
  Optional<TaskStatus> statusOf(String id) {
    try {
      return Optional.of(kit.view(id).status());
    } catch (TasksException unknown) {
      return Optional.empty();
    }
  }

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
            disturber.isDeployed() && part.equals(Interpreter.ROOT));
    story.runs.add(run);
    run.isExact = ((Steps) task).isExact();
    if (plan.exactness() == Exactness.LATER && story.runs.size() == 1 + plan.seed() % 3) {
      deploy(plan.typed().orElseThrow());
    }
    interception.ifPresent(it -> it.sawHandler(task));
    histories.put(run, held.history());
    replays.before(run, held);
    SuiteRun.largeValuesIn(held.history())
        .forEach(it ->
            values.computeIfAbsent(
                it.name(), any -> getValue(it).asUtf8().replace(Interpreter.PADDING, "*")));
    tracker.noteStart(run, task.token());
    if (plan.typed().isPresent() && plan.disturbances().containsValue(Disturbance.TIME_OUT)) {
      statusOf(TASK); // a run that takes hours has long told the mesh its kind's time-out
    }
    try {
      return new Interpreter(api, new Witness(this, run, task)).run(programOf(run), part);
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
}
