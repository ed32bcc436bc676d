package dev.mesh.multijvm.judge.world;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Place;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Runs one program on a stage until all its tasks are over, or nothing helps them any more. */
public final class Play {
  private static final int MAX_ROUNDS = 20_000;

  public final Log log;
  private final Stage stage;
  private final RootTask root;
  private final Callers callers;
  private final Partner partner;
  private final Operator operator;
  private final Deploys deploys;
  private final Fixer fixer;

  /** The children that were seen open before a cancel of their parents. */
  private final Set<String> startedInTime = new HashSet<>();

  private List<Stage.View> lastViews = List.of();

  public Play(String name, Node program, Dialect dialect, Stage stage) {
    this.stage = stage;
    log = new Log(name, program, stage.pace().skipsTime());
    root = new RootTask(name, program, dialect, stage);
    deploys = new Deploys(log, stage);
    callers = new Callers(log, stage, root, deploys);
    partner = new Partner(log, stage, callers);
    operator = new Operator(log, stage, root, partner, deploys);
    fixer = new Fixer(log, stage, callers, operator);
  }

  /** Answers a step's request to the partner. */
  public String serve(JsonNode request) {
    return partner.serve(request);
  }

  /** Plays the program, and gives the log of a play that has ended to an oracle. */
  public Log run(Consumer<Log> oracle) {
    try {
      playAndJudge(oracle);
    } catch (Stage.Refusal refusal) {
      log.require(false, "the stage refuses the program", refusal.getMessage());
    }
    return log;
  }

  private void playAndJudge(Consumer<Log> oracle) {
    deploys.begin();
    root.start();
    callers.fire(log.program, Option.DURING, root.id());
    if (!awaitEnd()) {
      return;
    }
    callers.collectReplies();
    for (Run run : log.lastRuns()) {
      if (!run.entriesOf(Call.KEY_STATE).isEmpty()) {
        log.keyStates.computeIfAbsent(log.play + log.node(run.frame).keyOfBody(), stage::keyState);
      }
    }
    synchronized (log) {
      oracle.accept(log);
    }
    checkPromisedReply();
    if (log.program.words().contains(Event.START_AGAIN.word())) {

      new Restarts(log, stage, root).check(this::awaitEnd);
    }
  }

  private boolean awaitEnd() {
    if (reachEnd()) {
      return true;
    }
    List<Stage.View> open = log.views.values().stream().filter(it -> !it.isOver()).toList();
    log.require(false, "a task does not end", open);
    open.forEach(it -> operator.attempt("GIVEN UP", () -> stage.terminate(it.id())));
    return false;
  }

  /** Acts only while the tasks stand still, and waits longer each time that nothing happens. */
  private boolean reachEnd() {
    Stage.Pace pace = stage.pace();
    Duration idle = Duration.ZERO;
    boolean mayWaitForFix = log.program.words().contains(Option.POLICY.word());
    for (int round = 0; round < MAX_ROUNDS && idle.compareTo(pace.patience()) < 0; round++) {
      int before = log.now();
      Duration pause = pace.skipsTime() ? idle : pace.tick().plus(idle.dividedBy(8));
      stage.pass(pause);
      partner.catchUp();
      List<Run> runs = log.lastRuns();
      boolean isQuiet = log.now() == before && !partner.isBusy();
      boolean isAtRest = false;
      if (isQuiet || mayWaitForFix) { // many waiting tasks are never quiet
        isAtRest = look() && isQuiet;
        fixer.attend(runs);
      }
      if (isAtRest && log.now() == before) {
        if (log.views.values().stream().allMatch(Stage.View::isOver) && !operator.retryAll()) {
          return true;
        }
        act(idle);
      }
      idle = log.now() == before ? idle.plus(pause.isZero() ? pace.tick() : pause) : Duration.ZERO;
    }
    return false;
  }

  /** Reads all views, and returns whether they show tasks at rest. */
  private boolean look() {
    List<Stage.View> views =
        stage.views(log.play).stream().filter(it -> !log.archives.contains(it.id())).toList();
    synchronized (log) {
      boolean isAtRest = stage.pace().skipsTime() || views.equals(lastViews);
      lastViews = views;
      log.views.clear();
      views.forEach(it -> log.views.put(it.id(), it));
      views.stream()
          .filter(it -> it.id().endsWith(":cleanup"))
          .forEach(it ->
              log.views.computeIfPresent(
                  it.id().replaceFirst(":cleanup$", ""), (id, task) -> task.with(it)));
      return isAtRest
          && views.stream().noneMatch(it -> it.is("awarded", "running"))
          && log.lastRuns().stream().allMatch(it -> log.views.containsKey(it.task));
    }
  }

  /** Takes the first measure that changes anything. Short timers come before the later ones. */
  private void act(Duration idle) {
    int before = log.now();
    if (stage.pace().skipsTime()) {
      log.lastRuns().forEach(this::watchChildren);
    }
    callers.fireAtWaits();
    if (log.now() == before && idle.compareTo(stage.pace().tick()) >= 0) {
      callers.serveWaits();
    }
    if (log.now() == before && idle.compareTo(stage.pace().tick().multipliedBy(4)) >= 0) {
      operator.help();
    }
  }

  /** Checks what must have reached the children, because a kit at rest has nothing under way. */
  private void watchChildren(Run parent) {
    for (Run.Entry call : parent.entriesOf(Call.CHILD)) {
      Optional<Stage.View> child =
          log.lastRun(call.address()).map(it -> log.views.get(it.task)).filter(it -> !it.isOver());
      if (child.isPresent() && parent.outcome(call.address() + "itell").equals("ok")) {
        log.toldInTime.add(call.address());
      }
      if (child.isPresent() && !call.node().has(Option.DETACHED)) {
        Stage.View own = log.viewsOf(parent.task).get(0);
        boolean isSpared =
            call.node().isIn(Place.UNCANCELLABLE, Place.UNDO)
                || log.isWrittenOff(parent.frame)
                || child.get().stuck()
                || isEnding(child.get());
        boolean isNewer = !startedInTime.contains(call.address());
        if (!own.stopping()) {
          startedInTime.add(call.address());
        }
        log.require(
            isSpared || !own.isOver() || log.program.has(Option.RETRIED),
            "a task ends before its child",
            call.address());
        log.require(
            isSpared || isNewer || !own.stopping() || child.get().stopping(),
            "a cancel does not reach a child",
            call.address());
      }
    }
  }

  private boolean isEnding(Stage.View task) {
    return log.lastRuns().stream().anyMatch(it -> it.task.equals(task.id()) && it.isEnding());
  }

  /** A caller who is told to ask again can only get a reply if the task can be retried. */
  private void checkPromisedReply() {
    log.replies.entrySet().stream()
        .filter(it -> it.getValue().equals("not yet") && it.getKey().task().equals(root.id()))
        .findFirst()
        .ifPresent(it -> {
          boolean isRetried = operator.attempt("RETRIED", () -> stage.retry(root.id()));
          log.require(isRetried, "a caller waits for a reply that cannot come", it.getKey());
          operator.attempt("GIVEN UP", () -> stage.terminate(root.id()));
        });
  }
}
