package dev.mesh.testkit.workflow;

import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.decision.VoteBounds;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TasksException;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Vote;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Stands in for the kind {@code mesh.vote}. The ballots are signals, and the expiry is a timer. */
final class KitVotes {
  /** The kit's worker claims its tasks, and a ledger gives real votes only to peers. */
  static final String KIND = "test-kit.vote";

  private static final String BALLOT = "ballot";

  private record Ballot(String voter, boolean approves) {}

  private KitVotes() {}

  /** Returns a report whose votes have the plain kind of this class. */
  static RunOutput withPlainKinds(RunOutput report) {
    return new RunOutput(
        report.outcome(),
        report.output(),
        report.requests().stream().map(KitVotes::plainKindFor).toList());
  }

  private static StepRequest plainKindFor(StepRequest request) {
    return request instanceof StepRequest.Child it && it.task().kind().equals(Vote.KIND)
        ? it.with(Task.of(KIND).payload(it.task().payload()))
        : request;
  }

  private static Vote.Payload read(Bytes payload) {
    return JsonValues.read(payload, Vote.Payload.class);
  }

  static CompletionStage<byte[]> hold(TaskContext steps) throws Exception {
    Vote.Payload vote = read(Bytes.wrap(steps.payload()));
    check(vote);
    Pending<Void> expiry = steps.timer("expiry", Duration.ofMillis(vote.withinMillis()));
    Map<String, Boolean> votes = new TreeMap<>();
    while (statusOf(vote, votes) == Vote.Status.EXPIRED) {
      Pending<byte[]> next = steps.nextSignal(BALLOT);
      if (steps.first(BALLOT + votes.size(), List.of(next, expiry)).equals(expiry)) {
        break;
      }
      Ballot ballot = JsonValues.read(Bytes.wrap(next.get()), Ballot.class);
      votes.put(ballot.voter(), ballot.approves());
    }
    return CompletableFuture.completedStage(
        JsonValues.write(new Vote.Result(statusOf(vote, votes), steps.id(), votes)).toArray());
  }

  /** Refuses what a mesh would refuse. */
  private static void check(Vote.Payload vote) {
    Optional<String> flaw = VoteBounds.flawOfVoters(vote.voters());
    if (flaw.isPresent()) {
      throw new PermanentFailure("the vote cannot be held: " + flaw.get());
    }
    long longest = VoteBounds.LONGEST_VOTE.toMillis();
    if (vote.withinMillis() > longest) {
      throw new PermanentFailure(
          "the vote cannot be held: it takes %d ms; give 1 to %d"
              .formatted(vote.withinMillis(), longest));
    }
  }

  /** Returns how the vote ends if nobody else answers. */
  private static Vote.Status statusOf(Vote.Payload vote, Map<String, Boolean> votes) {
    if (Collections.frequency(votes.values(), true) >= vote.needed()) {
      return Vote.Status.APPROVED;
    }
    return vote.voters().size() - Collections.frequency(votes.values(), false) < vote.needed()
        ? Vote.Status.REJECTED
        : Vote.Status.EXPIRED;
  }

  static void cast(WorkflowKit kit, TaskRecord task, String voter, boolean approves) {
    if (!task.isOpen() || !task.content().readKind().equals(KIND)) {
      throw new TasksException(
          TasksException.Code.CONFLICT,
          "task '%s' is no open vote; name one as PARENT:NAME".formatted(task.id()));
    }
    List<String> voters = read(task.content().payload()).voters();
    if (!voters.contains(voter)) {
      throw new InvalidTaskException(
          "'%s' has no vote in '%s'; choose one of %s".formatted(voter, task.id(), voters));
    }
    kit.queueSignal(
        task.id(),
        BALLOT,
        "voter-" + voters.indexOf(voter),
        JsonValues.write(new Ballot(voter, approves)).toArray());
  }
}
