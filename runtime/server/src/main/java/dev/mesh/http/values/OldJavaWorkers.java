package dev.mesh.http.values;

import dev.mesh.http.route.Call;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.TaskClaims.Claim;
import dev.mesh.task.json.Place;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.task.replay.host.StepClaims.Run;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Keeps a task from a Java worker of release 0.3 if that worker cannot read one of its values. The
 * worker would lose the whole answer to its claim, with all other tasks in it. So the task goes on
 * to other workers as after a wrong version, and fails with the reason if none takes it.
 */
public final class OldJavaWorkers {

  /** Its JSON parser refuses a string of more than 20 million characters, here in base64. */
  private static final int MAX_BINARY_BYTES = 15_000_000;

  private static final Duration WAIT = Duration.ofSeconds(10);

  private OldJavaWorkers() {}

  /** Recognizes such a worker, which does not name its release, by the form of its claim. */
  private static boolean isOne(Call call, Claim claim) {
    return !Inliner.takesReferences(call)
        && call.header("User-Agent").filter(it -> it.startsWith("Java-http-client")).isPresent()
        && claim.session().isPresent()
        && (claim.maxWait().equals(WAIT) || claim.task().isPresent());
  }

  /** Returns the runs that the caller can read, and passes the others on. */
  public static CompletionStage<List<Run>> readable(
      Call call, Claim claim, List<Run> runs, StepClaims claims, Transfers transfers) {
    if (!isOne(call, claim) || !transfers.hasReferences()) {
      return CompletableFuture.completedStage(runs);
    }
    return Stages.each(runs, run -> keptOrPassedOn(run, claims, transfers))
        .thenApply(all -> all.stream().flatMap(Optional::stream).toList());
  }

  private static CompletionStage<Optional<Run>> keptOrPassedOn(
      Run run, StepClaims claims, Transfers transfers) {
    String id = run.task().id();
    Stream<Bytes> history =
        run.history().entries().stream()
            .filter(it -> Place.mayBeLarge(it.name()))
            .map(it -> it.result());
    List<LargeValue> longest =
        Stream.concat(Stream.of(run.task().payload()), history)
            .flatMap(it -> LargeValue.referredBy(it).stream())
            .filter(it -> it.length() > MAX_BINARY_BYTES)
            .toList();
    return Stages.inLots(longest, 1, one -> transfers.isText(id, one.get(0)))
        .thenCompose(areTexts ->
            areTexts.contains(false)
                ? passOn(run, longest.get(areTexts.indexOf(false)), claims)
                : CompletableFuture.completedStage(Optional.of(run)));
  }

  /** If the report fails, the task comes back when its lease ends. */
  private static CompletionStage<Optional<Run>> passOn(
      Run run, LargeValue value, StepClaims claims) {
    String why =
        "the task has a binary value of %d bytes, but a Java worker of release 0.3 reads at most %d; upgrade the worker, and retry this task"
            .formatted(value.length(), MAX_BINARY_BYTES);
    RunOutput report = new RunOutput(Outcome.WRONG_VERSION, Bytes.utf8(why), List.of());
    return claims
        .report(run.task().id(), run.task().token(), report)
        .handle((task, failure) -> Optional.empty());
  }
}
