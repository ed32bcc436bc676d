package dev.mesh.testkit.workflow;

import dev.mesh.protocols.tasks.history.CachedPart;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.testkit.workflow.Story.End;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.Work;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Follows the runs of a {@link Play} through their awards and reports, and notes how each ends. */
final class RunTracker {
  /** How many turns have resumed a kept run, and how many awards were for a cached history. */
  int resumed;

  int cached;

  private final Play play;
  private final Map<Long, Run> byToken = new HashMap<>();

  /** The run that has cached the history, by the token of the next award. */
  private final Map<Long, Run> resumable = new HashMap<>();

  /** The runs whose end has not reached the ledger. */
  private final Set<Run> active = new HashSet<>();

  /** The runs whose worker has failed the attempt for an invalid report. */
  private final Set<Run> invalid = new HashSet<>();

  private final Set<Run> crashed = new HashSet<>();

  RunTracker(Play play) {
    this.play = play;
  }

  void noteStart(Run run, long token) {
    active.remove(byToken.put(token, run));
    active.add(run);
  }

  boolean hasActiveRuns() {
    return !active.isEmpty();
  }

  /** Loses all further reports of the active runs. */
  void crash() {
    crashed.addAll(active);
  }

  void noteAward(AwardedTask award) {
    Optional<CachedPart> part = CachedPart.in(award.entries());
    cached += part.isPresent() ? 1 : 0;
    part.map(it -> byToken.get(it.token())).ifPresent(it -> resumable.put(award.token(), it));
  }

  /** A kept run goes on as the same run, under the token of its new award. */
  void resumes(long token) {
    Run run = resumable.get(token);
    if (run != null && run.thread.equals(Thread.currentThread())) {
      resumed++;
      run.end = Optional.empty();
      byToken.put(token, run);
      active.add(run);
    }
  }

  /** Passes a report on to {@code ledger}, unless its worker has crashed. */
  Answer report(WorkerCall.Finish call, Function<Call, Answer> ledger) {
    Result result = call.result();
    Run run = byToken.get(result.token());
    if (run == null) {
      if (!result.id().endsWith(":cleanup")) {
        play.audience.followVote(
            play.state().find(result.id()).orElseThrow().record(),
            result.outcome() == Outcome.SUCCESS);
      }
      return ledger.apply(call);
    }
    for (StepCommand it : result.commands()) {
      if (it instanceof StepCommand.Store note && EntryKind.WARNINGS.matches(note.name())) {
        run.warnings = note.value().asUtf8();
      }
    }
    play.disturber.point(false);
    if (!crashed.contains(run)) {
      boolean counts =
          play.state()
              .find(result.id())
              .filter(it -> it.record().accepts(result.token()))
              .isPresent();
      Optional<Map<String, String>> replies =
          result.commands().stream()
              .filter(StepCommand::isReply)
              .findAny()
              .map(any -> play.audience.replies(run.id()));
      Answer answer = ledger.apply(call);
      if (answer instanceof Answer.Refused refused && refused.reason() == Answer.Reason.INVALID) {
        Oracle.require(refused.message().contains("large value"), "a report is invalid", refused);
        noteStop(run, false); // a jump of the clock has outlasted an upload
        invalid.add(run);
      } else if (counts && !invalid.contains(run)) {
        confirm(run, result);
        watch(run, replies);
      }
      play.disturber.point(false);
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
      Map<String, String> replies = play.audience.replies(run.id());
      replies.entrySet().removeAll(earlier.get().entrySet());
      Oracle.require(replies.size() == 1, "a reply has not reached one new caller", replies);
      replies.forEach(
          (signal, reply) -> run.events.add(new Story.Replied(signal, reply, play.now())));
    }
    if (play.plan.level() > 1) {
      play.audience.read(run.id(), run.stream());
      if (run.all(Work.class).anyMatch(it -> !it.beforeCleanup.isEmpty())) {
        play.audience.read(run.task, run.streamOfTask());
      }
    }
    if (run.hasEnded(End.WAITS, End.COMPLETED, End.CONTINUED)) {
      play.audience.list(run);
    }
  }

  private void confirm(Run run, Result result) {
    if (result.outcome() == Outcome.STEP
        && run.all(Work.class).findAny().isEmpty()
        && result.commands().stream()
            .allMatch(it ->
                it.isChunk()
                    || it.equals(StepCommand.Store.WORKING)
                    || Set.of(EntryKind.POLICY.entry(), EntryKind.TYPES.entry())
                        .contains(it.name()))) {
      return; // text outside steps, and notes about the code, leave no trace of the run
    }
    run.confirmed = Optional.of(play.now());
    if (result.commands().stream().anyMatch(it -> it.name().equals(EntryKind.UNWIND.entry()))) {
      play.story.unwinding.add(run.task);
    }
    if (result.outcome() == Outcome.STEP) {
      return;
    }
    active.remove(run);
    boolean isWithdrawn =
        play.state()
            .find(result.id())
            .map(it -> it.record())
            .filter(TaskRecord::isOpen)
            .flatMap(TaskRecord::award)
            .filter(it -> it.state() == TaskRecord.Award.State.SUSPENDED)
            .isPresent();
    run.isLast = play.state().find(result.id()).filter(it -> it.record().isOpen()).isEmpty();
    run.result = result.outcome().isAnsweredWithTask() ? result.output().asUtf8() : "";
    run.end =
        switch (result.outcome()) {
          case SUSPENDED -> Optional.of(End.WAITS);
          case CONTINUED -> Optional.of(End.CONTINUED);
          case WRONG_VERSION -> Optional.of(End.WRONG_VERSION);
          case SUCCESS ->
              Optional.of(
                      result.commands().contains(StepCommand.Store.SETTLED_CANCEL)
                          ? End.CANCELLED
                          : End.COMPLETED)
                  .filter(any -> !isWithdrawn);
          case FAILURE -> Optional.of(End.FAILED).filter(any -> !isWithdrawn);
          default -> Optional.of(End.FAILED_FOR_GOOD).filter(any -> !isWithdrawn);
        };
  }

  /** Notes that runs were stopped. A result that has had a moment to leave is in no doubt. */
  void noteStops(boolean hasHadTime) {
    List<Run> held =
        play.state().heldTasks().stream()
            .map(it -> byToken.get(it.award().orElseThrow().token()))
            .toList();
    for (Run run : List.copyOf(active)) {
      if (!held.contains(run)) {
        noteStop(run, hasHadTime);
      }
    }
  }

  private void noteStop(Run run, boolean hasHadTime) {
    run.stopped = Optional.of(play.now());
    active.remove(run);
    run.all(Work.class)
        .forEach(it ->
            it.isInDoubt =
                it.end.isEmpty()
                    || (!hasHadTime && run.confirmed.filter(it.end.get()::isBefore).isEmpty()));
  }
}
