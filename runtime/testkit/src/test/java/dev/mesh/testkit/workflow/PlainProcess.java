package dev.mesh.testkit.workflow;

import static dev.mesh.testkit.workflow.Interpreter.CANCELLED;
import static dev.mesh.testkit.workflow.Interpreter.NOT_COMPLETED;
import static dev.mesh.testkit.workflow.Interpreter.TIMED_OUT;
import static dev.mesh.testkit.workflow.Oracle.require;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.testkit.workflow.Op.Verb;
import dev.mesh.testkit.workflow.Story.End;
import dev.mesh.testkit.workflow.Story.Entered;
import dev.mesh.testkit.workflow.Story.Event;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.Saw;
import dev.mesh.testkit.workflow.Story.Started;
import dev.mesh.testkit.workflow.Story.When;
import dev.mesh.testkit.workflow.Story.Work;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The meaning of each call in a process that never crashes. It follows the calls of one run, and
 * works out their outcomes from what has happened in the world: which work was done, which children
 * have ended, which signals were sent, and how much time has passed.
 */
final class PlainProcess {
  /** An outcome, and the earliest time at which it can be there. */
  private record Outcome(String text, long millis, boolean isFailure) {
    Outcome(String text, long millis) {
      this(text, millis, false);
    }
  }

  /** Something that the process has started. */
  private record Start(Op op, long millis, boolean isShielded, boolean isAfterCancel) {}

  private final Story story;
  private final Plan plan;
  private final Promises promises;
  private final Run run;
  private final Map<String, Integer> taken;
  private final Map<String, Start> starts = new LinkedHashMap<>();

  /** The signals that have won a race, by the id of their statement. */
  private final Map<String, Outcome> won = new HashMap<>();

  private final Set<String> losers = new HashSet<>();

  /** The earliest time at which the process can be at its present statement. */
  private long clock;

  private boolean isShielded;
  private boolean hasSeenCancel;

  /**
   * Whether the task was cancelled before it began this {@code uncancellable}, which then protects
   * nothing.
   */
  private boolean isInOvertakenBlock;

  /** The latest call, if it has waited for a signal and timed out. */
  private Optional<Saw> timeOut = Optional.empty();

  PlainProcess(Story story, Plan plan, Run run, Map<String, Integer> taken) {
    this.story = story;
    this.plan = plan;
    this.promises = new Promises(plan);
    this.run = run;
    this.taken = new HashMap<>(taken);
    this.clock =
        story.runsOf(run.part).get(0).events.stream()
            .mapToLong(it -> it.at().millis())
            .findFirst()
            .orElse(0);
  }

  Map<String, Integer> signalsTaken() {
    return taken;
  }

  void follow(Event event) {
    if (event instanceof Entered it) {
      isInOvertakenBlock |= run.isCleanup && run.isExact && !hasSeenCancel;
      isInOvertakenBlock &= it.isShielded();
      isShielded = it.isShielded() && !isInOvertakenBlock;
    } else if (event instanceof Started it) {
      starts.put(it.op().id(), new Start(it.op(), clock, isShielded, hasSeenCancel));
      timeOut = Optional.empty();
    } else if (event instanceof Work it) {
      checkMayWork(it);
      timeOut = Optional.empty();
    } else if (event instanceof Saw it) {
      see(it);
    }
  }

  private void checkMayWork(Work work) {
    Start start = starts.get(work.step.id());
    boolean isCleanupStep =
        start.isShielded() || isShielded || (start.isAfterCancel() && !promises.isCancelSticky());
    require(!(run.isCleanup || hasSeenCancel) || isCleanupStep, "a cancelled task goes on", work);
  }

  private void see(Saw saw) {
    if (!saw.call().endsWith("/winner")) {
      timeOut = Optional.empty();
    }
    if (saw.outcome().equals(CANCELLED)) {
      seeCancel(saw);
      return;
    }
    switch (saw.op().op()) {
      case VERSION, REPLY -> {}
      case DRAW -> seeDraw(saw);
      case CONTINUE ->
          require(
              steps()
                  .flatMap(it -> outcomeOf(it, saw.at()).stream())
                  .anyMatch(it -> it.isFailure() && it.text().equals(saw.outcome())),
              "a failure comes from no step",
              saw.call());
      case ALL -> seeAll(saw);
      case FIRST -> seeFirst(saw);
      case SIGNAL_WITHIN, DRAIN -> seeSignalWithin(saw);
      default -> expect(saw, take(saw.op(), saw.at()));
    }
    require(clock <= saw.at().millis(), "a wait has ended too early", saw.call());
  }

  private long lengthOf(Op timer) {
    return isPast(timer) ? 0 : Duration.ofMinutes(timer.minutes()).toMillis();
  }

  /** After a change without a version, a timer of the old code may have run at another point. */
  private boolean isPast(Op timer) {
    return run.isDeployed
        && !plan.deploy().orElseThrow().isVersioned()
        && story.runsOf(run.part).stream()
            .filter(it -> !it.isDeployed)
            .flatMap(it -> it.all(Entered.class))
            .flatMap(it ->
                Stream.concat(
                    Stream.of(it.op()),
                    it.op().op() == Verb.FIRST ? it.op().body().stream() : Stream.of()))
            .anyMatch(timer::equals);
  }

  private void expect(Saw saw, Outcome outcome) {
    require(
        saw.outcome().equals(outcome.text()),
        "a call has another outcome than its work",
        saw.call(),
        saw.outcome(),
        outcome.text());
  }

  private void seeCancel(Saw saw) {
    require(
        (run.isCleanup || run.isExact) && story.mayBeCancelled(run.task),
        "a task has seen a cancel that nobody sent",
        saw.call());
    boolean isOfEarlierStep =
        saw.awaited().stream()
            .anyMatch(it -> it.op() == Verb.STEP && !starts.get(it.id()).isAfterCancel());
    boolean mayComeAgain =
        (promises.isCancelSticky() && !isShielded)
            || isOfEarlierStep
            || saw.op().op() == Verb.CONTINUE;
    require(
        hasSeenCancel ? mayComeAgain : !isShielded,
        "the cancel comes from the wrong call",
        saw.call());
    if (saw.op().op() == Verb.STEP && !saw.awaited().isEmpty()) {
      require(
          story.worksOf(run.part, saw.op()).stream()
              .noneMatch(it -> it.code == 0 && !it.isInDoubt && !it.run.isCleanup),
          "a cancel has forgotten a finished step",
          saw.call());
    }
    hasSeenCancel = true;
  }

  private void seeDraw(Saw saw) {
    if (saw.op().name().equals("now")) {
      long drawn = Long.parseLong(saw.outcome());
      require(run.isDeployed || clock <= drawn, "the time is from before its call", saw.call());
      clock = Math.max(clock, drawn);
    } else {
      require(
          run.all(Saw.class).filter(it -> it.outcome().equals(saw.outcome())).count() == 1,
          "two calls have drawn one value",
          saw.call());
    }
  }

  private void seeAll(Saw saw) {
    List<Outcome> outcomes =
        saw.awaited().stream()
            .map(it ->
                hasSeenCancel && it.op() == Verb.STEP && outcomeOf(it, saw.at()).isEmpty()
                    ? new Outcome(CANCELLED, 0)
                    : take(it, saw.at()))
            .toList();
    String joined = outcomes.stream().map(Outcome::text).collect(Collectors.joining("+"));
    expect(
        saw,
        outcomes.stream().filter(Outcome::isFailure).findFirst().orElse(new Outcome(joined, 0)));
  }

  private void seeFirst(Saw saw) {
    Op winner = saw.awaited().get(Integer.parseInt(saw.outcome()));
    saw.awaited().stream().filter(it -> !it.equals(winner)).forEach(it -> losers.add(it.id()));
    if (winner.op() == Verb.TIMER) {
      long due = outcomeOf(winner, saw.at()).orElseThrow().millis();
      for (Op other : saw.awaited()) {
        boolean isSure =
            other.op() != Verb.STEP
                || story.worksOf(run.part, other).stream().noneMatch(it -> it.isInDoubt);
        require(
            !isSure
                || isPast(winner)
                || outcomeOf(other, saw.at())
                    .filter(it -> !it.isFailure() && it.millis() < due)
                    .isEmpty(),
            "a timer has won against an earlier outcome",
            saw.call(),
            other.id());
      }
      timeOut = Optional.of(saw);
    } else if (winner.op() == Verb.SIGNAL) {
      won.put(winner.id(), take(winner, saw.at()));
    }
  }

  private void seeSignalWithin(Saw saw) {
    if (!saw.outcome().equals(TIMED_OUT)) {
      expect(saw, take(saw.op(), saw.at()));
      return;
    }
    clock += lengthOf(saw.op());
    require(
        run.isDeployed || outcomeOf(saw.op(), saw.at()).filter(it -> it.millis() < clock).isEmpty(),
        "a wait has timed out although its signal was there",
        saw.call());
    timeOut = Optional.of(saw);
  }

  /** Waits for an outcome. */
  private Outcome take(Op op, When now) {
    Optional<Outcome> outcome = outcomeOf(op, now);
    require(outcome.isPresent(), "a call has ended before its work", op.id());
    if (op.name() != null && !won.containsKey(op.id())) {
      taken.merge(op.name(), 1, Integer::sum);
    }
    clock = Math.max(clock, outcome.get().millis());
    return outcome.get();
  }

  private Optional<Outcome> outcomeOf(Op op, When now) {

    return switch (op.op()) {
      case SLEEP -> Optional.of(new Outcome(Interpreter.OVER, clock + lengthOf(op)));
      case TIMER ->
          Optional.of(new Outcome(Interpreter.OVER, starts.get(op.id()).millis() + lengthOf(op)));
      case STEP -> outcomeOfStep(op, now);
      case VOTE -> outcomeOfVote(op, now);
      case RUN, CHILD -> outcomeOfChild(op, now);
      default -> Optional.ofNullable(won.get(op.id())).or(() -> nextSignal(op.name(), now));
    };
  }

  private Optional<Outcome> nextSignal(String name, When now) {
    return story.signals.stream()
        .filter(it -> it.name().equals(name) && it.at().isBefore(now))
        .skip(taken.getOrDefault(name, 0))
        .map(it -> new Outcome(it.value(), it.at().millis()))
        .findFirst();
  }

  private Optional<Outcome> outcomeOfStep(Op step, When now) {
    List<Work> works =
        story.worksOf(run.part, step).stream().filter(it -> it.at.isBefore(now)).toList();
    if (isUnknown(step, works)) {
      return Optional.of(new Outcome(Interpreter.UNKNOWN + step.id(), 0, true));
    } else if (works.isEmpty()) {
      return Optional.empty();
    }
    Work last = works.get(works.size() - 1);
    boolean hasRetries = last.code > 0 && works.size() <= promises.retriesOf(step);
    String text = last.code == 0 ? step.id() : "declined " + last.code;
    return Optional.of(new Outcome(text, last.end.orElseThrow().millis(), last.code > 0))
        .filter(any -> !hasRetries);
  }

  /**
   * The outcome of a step that starts at most once may be lost with the run that has started it.
   */
  private boolean isUnknown(Op step, List<Work> works) {
    boolean mayBeLost =
        step.flag() == Op.Flag.ONCE
            && works.stream().allMatch(it -> it.run.isStopped() && (it.isInDoubt || it.code > 0))
            && story.runsOf(run.part).stream()
                .anyMatch(it ->
                    it.isStopped()
                        && it.all(Started.class).anyMatch(start -> start.op().equals(step)));
    return mayBeLost
        && (works.isEmpty()
            || story.runs.stream()
                .flatMap(it -> it.all(Saw.class))
                .anyMatch(it -> it.outcome().equals(Interpreter.UNKNOWN + step.id())));
  }

  private Optional<Outcome> outcomeOfVote(Op vote, When now) {
    When end = story.closedVotes.get(vote.id());
    if (end == null || !end.isBefore(now)) {
      return Optional.of(new Outcome(NOT_COMPLETED, 0, true))
          .filter(any -> story.mayBeCancelled(run.task));
    }
    List<Boolean> votes =
        story.ballots.stream()
            .filter(it -> it.vote().equals(vote.id()))
            .distinct()
            .map(Story.Ballot::approves)
            .toList();
    if (Collections.frequency(votes, true) >= 2) {
      return Optional.of(new Outcome("approved", end.millis()));
    } else if (Collections.frequency(votes, false) >= 2) {
      return Optional.of(new Outcome("rejected", end.millis()));
    }
    require(
        run.isDeployed || starts.get(vote.id()).millis() + lengthOf(vote) <= end.millis(),
        "a vote has expired too early",
        vote.id());
    return Optional.of(new Outcome("expired", end.millis()));
  }

  private Optional<Outcome> outcomeOfChild(Op child, When now) {
    List<Run> runs = story.runsOf(child.id()).stream().filter(it -> !it.isCleanup).toList();
    for (Run it : story.runsOf(child.id())) {
      if (it.hasEnded(End.COMPLETED) && (!it.isCleanup || hasOutrunCancel(it))) {
        When end = it.confirmed.orElseThrow();
        return Optional.of(new Outcome(it.result.replace("\"", ""), end.millis()))
            .filter(any -> end.isBefore(now));
      }
    }
    Optional<Run> failed =
        runs.stream()
            .filter(it -> it.events.isEmpty() || it.events.get(0).at().isBefore(now))
            .reduce((one, later) -> later)
            .filter(it -> it.isLast && it.hasEnded(End.FAILED, End.FAILED_FOR_GOOD));
    if (promises.passesExceptions() && failed.isPresent()) {
      return Optional.of(new Outcome(exceptionOf(failed.get()), 0, true));
    }
    boolean hasFailed =
        !runs.isEmpty()
            && (runs.get(runs.size() - 1).isStopped()
                || runs.get(runs.size() - 1).hasEnded(End.FAILED, End.FAILED_FOR_GOOD));
    return Optional.of(new Outcome(NOT_COMPLETED, 0, true))
        .filter(any -> hasFailed || story.mayBeCancelled(run.task));
  }

  /** Returns whether a child's clean-up has returned in time for the clean-up of its parent. */
  private boolean hasOutrunCancel(Run cleanup) {
    return Behaviour.RESULTS_OF_ALL_CHILDREN.isAt(plan.level())
        && !promises.followsRelease04()
        && !cleanup.result.isEmpty()
        && cleanup.all(Saw.class).noneMatch(it -> it.outcome().equals(CANCELLED))
        && story.runsOf(run.part).stream()
            .filter(it -> it.isCleanup)
            .flatMap(it -> it.events.stream())
            .allMatch(it -> cleanup.confirmed.orElseThrow().isBefore(it.at()));
  }

  /** Returns what a handler has thrown, or else the failure of a step that it has only started. */
  private String exceptionOf(Run failed) {
    return failed.thrown.orElseGet(() ->
        failed
            .all(Started.class)
            .map(it ->
                story.worksOf(failed.part, it.op()).stream()
                    .filter(work -> work.at.isBefore(failed.confirmed.orElseThrow()))
                    .reduce((one, later) -> later))
            .flatMap(Optional::stream)
            .filter(it -> it.code > 0)
            .map(it -> "declined " + it.code)
            .findFirst()
            .orElseThrow());
  }

  // ---- the end of the run

  /** Returns the latest call, if it has waited for a signal and timed out. */
  Optional<String> lastTimeOut() {
    return timeOut.map(Saw::call);
  }

  /**
   * Checks that the run has not ended on a time-out although the signal was there.
   *
   * @param isSettled whether an earlier run has acted on a call, or has ended with its time-out
   */
  void checkNoSignalIsDropped(Predicate<String> isSettled) {
    When end = run.confirmed.orElseThrow();
    for (Op awaited :
        timeOut.filter(it -> !isSettled.test(it.call())).map(Saw::awaited).orElse(List.of())) {
      require(
          awaited.name() == null || nextSignal(awaited.name(), end).isEmpty(),
          "a task has ended past a signal that it has looked for",
          awaited.id());
    }
  }

  void checkStartedStepsHaveBegun() {
    steps()
        .filter(it -> !isUnknown(it, story.worksOf(run.part, it)))
        .forEach(it ->
            require(
                story.worksOf(run.part, it).stream()
                    .anyMatch(work -> work.at.isBefore(run.confirmed.orElseThrow())),
                "a task waits, and has not begun a step",
                it.id()));
  }

  void checkStartedStepsHaveEnded() {
    steps()
        .filter(it -> !run.isCleanup && !losers.contains(it.id()))
        .forEach(it ->
            require(
                outcomeOf(it, run.confirmed.orElseThrow()).isPresent(),
                "a task has completed before its step",
                it.id()));
  }

  private Stream<Op> steps() {
    return starts.values().stream().map(Start::op).filter(it -> it.op() == Verb.STEP);
  }
}
