package dev.mesh.testkit.workflow;

import static dev.mesh.testkit.workflow.Interpreter.CANCELLED;

import dev.mesh.testkit.workflow.Op.Flag;
import dev.mesh.testkit.workflow.Op.Verb;
import dev.mesh.testkit.workflow.Story.End;
import dev.mesh.testkit.workflow.Story.Entered;
import dev.mesh.testkit.workflow.Story.Event;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.Saw;
import dev.mesh.testkit.workflow.Story.Started;
import dev.mesh.testkit.workflow.Story.When;
import dev.mesh.testkit.workflow.Story.Work;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides whether a {@link Story} is one that processes without crashes could have told. It knows
 * nothing of histories, and uses no class of the engine or the ledger.
 *
 * <p>{@link PlainProcess} checks each outcome that a run has acted on. This class checks that the
 * runs of a task add up to one such process: they agree, repeat no effect, and end as they must.
 * {@link OutputOracle} judges what others get from them, {@link ExactOracle} their keys and
 * warnings, and {@link RerunOracle} a story with an operator.
 */
final class Oracle {
  private final Story story;
  private final Plan plan;
  private final Promises promises;

  /** Whether the mesh has the rules that peers of 0.3 lack. */
  private final boolean hasNotes;

  Oracle(Story story, Plan plan) {
    this.story = story;
    this.plan = plan;
    this.promises = new Promises(plan);
    this.hasNotes = plan.level() > 1;
  }

  static void require(boolean holds, String breach, Object... values) {
    if (!holds) {
      throw new AssertionError(breach + " " + Arrays.toString(values));
    }
  }

  static boolean hasActed(Run run) {
    return !actedOn(run).isEmpty();
  }

  /** Returns the events of a run up to its last effect, or up to an end that counts. */
  static List<Event> actedOn(Run run) {
    if (run.hasEnded(End.COMPLETED, End.CANCELLED, End.WAITS, End.CONTINUED)) {
      return run.events;
    }
    int end = run.events.size();
    while (end > 0 && !isEffect(run.events.get(end - 1))) {
      end--;
    }
    return run.events.subList(0, end);
  }

  private static boolean isEffect(Event event) {
    return event instanceof Work || event instanceof Story.Replied;
  }

  void check() {
    new OutputOracle(story, promises).check();
    new ExactOracle(story, plan).check();
    if (story.rerun.isPresent()) {
      new RerunOracle(story, plan, story.rerun.get()).check();
      return;
    }
    story.runs.stream().map(it -> it.part).distinct().forEach(this::checkTask);
    story.works.forEach(this::checkRepetition);
    story.works.stream()
        .filter(it -> it.step.flag() == Flag.RESUMABLE)
        .forEach(this::checkCheckpoint);
    story.runs.stream().filter(it -> it.hasEnded(End.FAILED)).forEach(this::checkAttempts);
    story.cancel.ifPresent(this::checkCancel);
  }

  // ---- one process

  private void checkTask(String part) {
    List<Run> runs = story.runsOf(part);
    require(
        runs.stream().map(it -> it.task).distinct().count() == 1,
        "a child was started twice",
        part);
    Map<String, String> known = new LinkedHashMap<>();
    Set<String> timedOut = new HashSet<>();
    for (Run run : runs) {
      if (run.hasEnded(End.WRONG_VERSION)) {
        checkWrongVersion(run);
        continue;
      }
      boolean hasFailed = run.hasEnded(End.FAILED, End.FAILED_FOR_GOOD);
      // A failure has no effect, so it may come from changed code that is not stopped yet.
      List<Event> events = hasFailed && !run.isDeployed ? run.events : actedOn(run);
      PlainProcess process =
          new PlainProcess(
              story,
              plan,
              run,
              run.isCleanup && story.cancel.isPresent() && lacksEarlySignals()
                  ? signalsBeforeCancel()
                  : signalsTakenBefore(part));
      events.forEach(process::follow);
      if (hasNotes && (hasFailed || run.hasEnded(End.COMPLETED)) && events.equals(run.events)) {
        // A cancelled task takes no further signal, even if it outruns its cancel.
        boolean isCancelled =
            run.isExact
                && story.cancel.filter(it -> it.isBefore(run.confirmed.orElseThrow())).isPresent();
        process.checkNoSignalIsDropped(
            it -> isCancelled || known.containsKey(it) || timedOut.contains(it));
        process.lastTimeOut().ifPresent(timedOut::add);
      }
      checkAgreement(run, known);
      checkEnd(run, process);
      forgetPausedFailure(run, known);
    }
  }

  /** Returns how many signals of each name the task has taken before it was continued as new. */
  private Map<String, Integer> signalsTakenBefore(String part) {
    for (Run run : story.runsOf(Interpreter.ROOT)) {
      if (!part.equals(Interpreter.ROOT)
          && run.hasEnded(End.CONTINUED)
          && story.runsOf(part).get(0).task.equals(run.task)) {
        PlainProcess process = new PlainProcess(story, plan, run, Map.of());
        run.events.forEach(process::follow);
        return process.signalsTaken();
      }
    }
    return Map.of();
  }

  /** A clean-up may lack the signals of a task that was cancelled before it had done anything. */
  private boolean lacksEarlySignals() {
    When cancel = story.cancel.orElseThrow();
    Set<String> early =
        story.signals.stream()
            .filter(it -> it.at().isBefore(cancel))
            .map(it -> it.value())
            .collect(Collectors.toSet());
    return story.runs.stream()
            .allMatch(run ->
                run.isCleanup
                    ? run.all(Saw.class).noneMatch(it -> early.contains(it.outcome()))
                    : run.confirmed.filter(it -> it.isBefore(cancel)).isEmpty())
        && story.works.stream()
            .allMatch(
                it -> it.run.isCleanup || it.isInDoubt || !it.end.orElseThrow().isBefore(cancel));
  }

  private Map<String, Integer> signalsBeforeCancel() {
    return story.signals.stream()
        .filter(it -> it.at().isBefore(story.cancel.orElseThrow()))
        .collect(Collectors.toMap(it -> it.name(), any -> 1, Integer::sum));
  }

  /** What a run has acted on, every later run that acts sees too. */
  private void checkAgreement(Run run, Map<String, String> known) {
    for (Event event : actedOn(run)) {
      if (event instanceof Saw it) {
        String before = known.putIfAbsent(it.call(), it.outcome());
        require(
            before == null || before.equals(it.outcome()) || mayPassForAnother(run, it.op()),
            "a run sees another outcome than an earlier one has acted on",
            it.call(),
            before,
            it.outcome());
        if (it.op().op() == Verb.VERSION && !it.outcome().equals(CANCELLED) && before == null) {
          checkVersion(it);
        }
      }
    }
    Set<String> started =
        run.all(Started.class).map(it -> it.op().id()).collect(Collectors.toSet());
    for (Work work : hasActed(run) ? story.works : List.<Work>of()) {
      boolean isEarlier =
          work.run.part.equals(run.part) && work.at.isBefore(run.events.get(0).at());
      require(
          !isEarlier || work.code > 0 || !isOnRecord(work) || started.contains(work.step.id()),
          "a run goes on without a step that has had its effect",
          work);
    }
  }

  /** Only the very first steps of a task begin before the mesh knows of them. */
  private boolean isOnRecord(Work work) {
    return hasNotes
        ? story.runsOf(work.run.part).stream()
                .takeWhile(it -> !it.equals(work.run))
                .anyMatch(Oracle::hasStored)
            || hasStored(work.run)
        : work.code == 0 && !work.isInDoubt;
  }

  private static boolean hasStored(Run run) {
    return run.confirmed.isPresent() && hasActed(run);
  }

  private void checkEnd(Run run, PlainProcess process) {
    if (run.hasEnded(End.COMPLETED)) {
      process.checkStartedStepsHaveEnded();
      String seen = run.all(Saw.class).map(Saw::outcome).collect(Collectors.joining(","));
      require(
          run.result.equals("\"" + seen + "\"") || (run.isCleanup && run.result.isEmpty()),
          "the result is not the handler's",
          run.result);
    } else if (run.hasEnded(End.CANCELLED)) {
      require(
          story.mayBeCancelled(run.task),
          "a task has ended with a cancel that nobody sent",
          run.task);
    } else if (run.hasEnded(End.WAITS) && !run.isCleanup && !maySettle(run)) {
      process.checkStartedStepsHaveBegun();
    }
  }

  /** A run that settles waits without beginning its steps. */
  private boolean maySettle(Run run) {
    return run.isExact
        && (run.thrown.isPresent()
            || story.unwinding.contains(run.task)
            || story.mayBeCancelled(run.task));
  }

  /** A step's failure that the handler throws after nothing but timers is tried again. */
  private void forgetPausedFailure(Run run, Map<String, String> known) {
    List<Saw> seen = run.all(Saw.class).toList();
    int failure = seen.size() - 1;
    while (failure >= 0
        && (Set.of(Verb.SLEEP, Verb.TIMER).contains(seen.get(failure).op().op())
            || seen.get(failure).outcome().equals("false"))) {
      failure--;
    }
    if (failure < 0
        || (failure == seen.size() - 1 && !run.isDeployed)
        || Set.of(Verb.RUN, Verb.CHILD).contains(seen.get(failure).op().op())
        || !seen.get(failure).outcome().startsWith("declined")) {
      return;
    } else if (run.hasEnded(End.FAILED)) {
      seen.subList(failure, seen.size()).forEach(it -> known.remove(it.call()));
    }
    boolean isAlone =
        run.all(Started.class)
                .allMatch(it ->
                    Set.of(Verb.STEP, Verb.TIMER).contains(it.op().op()) && !it.op().failsForGood())
            && run.all(Entered.class)
                .noneMatch(it ->
                    Set.of(Verb.START, Verb.FIRST, Verb.ALL, Verb.FAIL).contains(it.op().op()))
            && seen.stream().filter(it -> it.outcome().startsWith("declined")).count() == 1;
    require(
        !hasNotes || !isAlone || run.isDeployed || !run.hasEnded(End.FAILED_FOR_GOOD),
        "a pause has ended the retries",
        run.part);
  }

  // ---- effects

  private void checkRepetition(Work work) {
    List<Work> earlier =
        story.worksOf(work.run.part, work.step).stream()
            .filter(it -> it.at.isBefore(work.at))
            .toList();
    require(
        earlier.stream().allMatch(it -> it.code > 0 || it.isInDoubt),
        "a finished step has run again",
        work);
    require(earlier.isEmpty() || work.step.flag() != Flag.ONCE, "a step has started twice", work);
    boolean isForGood = hasNotes && work.step.failsForGood();
    long lostAttempts =
        story.runsOf(work.run.part).stream()
            .takeWhile(it -> !it.equals(work.run))
            .filter(it ->
                it.isStopped()
                    || it.hasEnded(End.FAILED_FOR_GOOD)
                    || (!isForGood && it.hasEnded(End.FAILED)))
            .count();
    long rounds = 1 + story.retries.stream().filter(it -> it.isBefore(work.at)).count();
    int retries = promises.retriesOf(work.step);
    // Only a manual retry, and no automatic one, runs a step again that has failed for good.
    require(
        earlier.size() <= lostAttempts + (rounds - 1) + rounds * retries,
        "a failed step has run too often",
        work);
  }

  /** A try resumes from the latest checkpoint that was saved, or from a later one in doubt. */
  private void checkCheckpoint(Work work) {
    List<Work> tries = story.worksOf(work.run.part, work.step);
    int before = tries.indexOf(work);
    require(work.resumesFrom <= before, "a checkpoint comes from no earlier try", work);
    require(
        !promises.keepsCheckpoints()
            || tries.subList(work.resumesFrom, before).stream().noneMatch(it -> it.hasSaved),
        "a checkpoint was lost",
        work);
  }

  /** A task fails when it has used all its retries. A run that was stopped may have used one. */
  private void checkAttempts(Run failed) {
    List<Run> earlier =
        story.runsOf(failed.part).stream()
            .takeWhile(it -> !it.equals(failed))
            .filter(it -> it.id().equals(failed.id()))
            .toList();
    When end = failed.confirmed.orElseThrow();
    long sinceRetry =
        earlier.stream()
            .filter(it -> it.hasEnded(End.FAILED))
            .filter(run ->
                story.retries.stream()
                    .noneMatch(it -> run.confirmed.orElseThrow().isBefore(it) && it.isBefore(end)))
            .count();
    long atMost = earlier.stream().filter(it -> it.isStopped() || it.hasEnded(End.FAILED)).count();
    int retries = promises.retriesOfTasks();
    require(
        !failed.isLast || atMost >= retries || mayHaveDeadChild(failed),
        "a task has failed with retries left",
        failed.id());
    require(failed.isLast || sinceRetry < retries, "a task has had too many retries", failed.id());
  }

  /** From level 3 on, the failure of a child ends its parent at once. */
  private boolean mayHaveDeadChild(Run run) {
    return plan.level() > 2
        && !promises.followsRelease04()
        && run.all(Saw.class)
            .filter(it -> run.thrown.equals(Optional.of(it.outcome())))
            .flatMap(it -> it.awaited().stream())
            .anyMatch(it -> it.hasOwnPart() || it.op() == Verb.VOTE);
  }

  // ---- cancels

  private void checkCancel(When cancel) {
    Set<String> stopped = new HashSet<>();
    for (Run run : story.runs) {
      if (run.task.equals(Play.TASK) && !run.isCleanup) {
        stopped.add(run.part);
        stopped.addAll(attachedChildren(run));
      }
    }
    List<Run> cleanups =
        story.runs.stream().filter(it -> it.isCleanup && it.task.equals(Play.TASK)).toList();
    boolean hasTurnedExact =
        story.runs.stream().anyMatch(it -> it.isExact && it.task.equals(Play.TASK));
    for (Work work : story.works) {
      if (stopped.contains(work.run.part)
          && !work.run.isCleanup
          && !work.run.task.contains(":cleanup")) {
        require(
            work.at.isBefore(cancel) || (work.run.isExact && isShielded(work)),
            "a step has begun after the cancel",
            work);
        boolean isOwnFirst = work.run.task.equals(Play.TASK) && !isOnRecord(work);
        require(
            !cleanups.isEmpty() || !work.run.task.equals(Play.TASK) || isOwnFirst || hasTurnedExact,
            "a cancelled task has had no clean-up",
            work);
        // The mesh has given up on a run that was stopped earlier, as it does for a retry.
        cleanups.stream()
            .filter(any -> hasNotes && work.run.stopped.filter(it -> it.isBefore(cancel)).isEmpty())
            .flatMap(it -> it.all(Work.class))
            .forEach(it ->
                require(
                    work.end.orElseThrow().isBefore(it.at)
                        || it.at.millis() - cancel.millis() >= 30_000,
                    "a clean-up has overtaken a step",
                    it,
                    work));
      }
    }
  }

  /** Returns whether a step was started, or is awaited, inside {@code uncancellable}. */
  private static boolean isShielded(Work work) {
    boolean isShielded = false;
    for (Event event : work.run.events.subList(0, work.run.events.indexOf(work))) {
      if (event instanceof Entered it) {
        isShielded = it.isShielded();
      } else if (isShielded && event instanceof Started it && it.op().equals(work.step)) {
        return true;
      }
    }
    return isShielded;
  }

  private static List<String> attachedChildren(Run run) {
    List<String> children = new ArrayList<>();
    boolean isShielded = false;
    for (Event event : run.events) {
      if (event instanceof Entered it) {
        isShielded = it.isShielded();
      }
      Op op =
          event instanceof Started it
              ? it.op()
              : event instanceof Entered it && it.op().op() == Verb.RUN ? it.op() : null;
      if (op != null && op.hasOwnPart() && op.flag() != Flag.DETACHED && !isShielded) {
        children.add(op.id());
      }
    }
    return children;
  }

  // ---- deploys

  /** Returns when runs of the old code have come to the changed statement. */
  private Map<Run, When> arrivals() {
    Map<Run, When> arrivals = new LinkedHashMap<>();
    String anchor = plan.deploy().orElseThrow().anchor().id();
    for (Run run : story.runsOf(Interpreter.ROOT)) {
      run.all(Entered.class)
          .filter(it -> !run.isDeployed && it.op().id().equals(anchor))
          .forEach(it -> arrivals.put(run, it.at()));
    }
    return arrivals;
  }

  /** Of two waits for one signal with no call between them, each can pass for the other. */
  private boolean mayPassForAnother(Run run, Op wait) {
    return run.isDeployed
        && !plan.deploy().orElseThrow().isVersioned()
        && wait.op() == Verb.SIGNAL
        && story.runsOf(run.part).stream().anyMatch(it -> hasLikeNeighbour(it, wait));
  }

  private static boolean hasLikeNeighbour(Run run, Op wait) {
    List<Op> calls = run.all(Saw.class).map(Saw::op).filter(it -> it.op() != Verb.VERSION).toList();
    int at = calls.indexOf(wait);
    return at >= 0
        && calls.subList(Math.max(0, at - 1), Math.min(calls.size(), at + 2)).stream()
                .filter(it -> it.op() == Verb.SIGNAL && it.name().equals(wait.name()))
                .count()
            > 1;
  }

  private void checkWrongVersion(Run run) {
    require(
        run.events.stream().noneMatch(Oracle::isEffect),
        "a wrong version has had an effect",
        run.result);
    boolean mayStop =
        run.isDeployed && !plan.deploy().orElseThrow().isVersioned() && !arrivals().isEmpty();
    require(mayStop, "code that fits the task was stopped", run.result);
  }

  private void checkVersion(Saw answer) {
    boolean isNew = Boolean.parseBoolean(answer.outcome());
    if (!answer.op().name().equals(Programs.NEW_VERSION) || arrivals().isEmpty()) {
      require(isNew, "a new task is taken for an old one", answer.call());
      return;
    }
    arrivals()
        .forEach((run, at) -> {
          boolean hasPassed =
              run.hasEnded(End.WAITS)
                  || run.all(Work.class).anyMatch(it -> at.isBefore(it.at) && isOnRecord(it));
          require(
              !isNew || !hasPassed || isTriedAgain(run, at),
              "an old task is taken for a new one",
              answer.call());
        });
  }

  /** Returns whether the run was in the pause after a failure, which a later attempt has undone. */
  private boolean isTriedAgain(Run run, When arrival) {
    return run.all(Saw.class)
            .anyMatch(it -> it.at().isBefore(arrival) && it.outcome().startsWith("declined"))
        && story.runsOf(run.part).stream()
            .anyMatch(it ->
                it.hasEnded(End.FAILED) && it.confirmed.filter(arrival::isBefore).isPresent());
  }
}
