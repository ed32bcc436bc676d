package dev.mesh;

import dev.mesh.OperatorException.Reason;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.peer.Peer;
import dev.mesh.peer.operations.OperatorServices;
import dev.mesh.peer.status.Diagnoses;
import dev.mesh.persistence.Failures;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.task.TaskCounts;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;

/** Carries out the operator's calls of {@link Mesh}, and converts their answers. Thread-safe. */
final class OperatorCalls {
  private static final Duration LEAVE_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

  /** How long a status waits for the counts of the tasks, which need a majority. */
  private static final long COUNTS_SECONDS = 2;

  private final ActorSystem<?> system;
  private final Peer peer;
  private final OpenCalls calls;

  OperatorCalls(ActorSystem<?> system, Peer peer) {
    this.system = system;
    this.peer = peer;
    this.calls = OpenCalls.get(system);
  }

  CompletionStage<MeshStatus> status() {
    return call(
        services -> {
          Directory directory = peer.state().directory();
          return Diagnoses.make(system, services.healthCheck(), counts())
              .thenApply(diagnosis -> status(directory, diagnosis));
        });
  }

  private CompletionStage<Optional<TaskCounts>> counts() {
    return peer.lifecycle()
        .tasks()
        .map(tasks -> tasks.counts().handle((counts, failure) -> Optional.ofNullable(counts)))
        .orElse(CompletableFuture.completedStage(Optional.empty()))
        .toCompletableFuture()
        .completeOnTimeout(Optional.empty(), COUNTS_SECONDS, TimeUnit.SECONDS);
  }

  private static MeshStatus status(Directory directory, Diagnosis diagnosis) {
    List<MeshStatus.Member> members =
        directory.peers().entrySet().stream()
            .map(
                it ->
                    new MeshStatus.Member(
                        it.getKey(),
                        it.getValue().address(),
                        MeshStatus.State.valueOf(it.getValue().state().name()),
                        diagnosis.shards().containsKey(it.getKey())))
            .toList();
    return new MeshStatus(
        MeshStatus.Verdict.valueOf(diagnosis.status().name()),
        members,
        findings(diagnosis.problems()),
        findings(diagnosis.warnings()),
        diagnosis.stopRisk());
  }

  private static List<MeshStatus.Finding> findings(List<Diagnosis.Finding> findings) {
    return findings.stream().map(it -> new MeshStatus.Finding(it.what(), it.remedy())).toList();
  }

  CompletionStage<Void> drain(PeerId id, boolean isDrained) {
    return call(services -> record(id, new DirectoryCommand.Drain(id, isDrained)));
  }

  CompletionStage<Void> leave(PeerId id) {
    long deadlineNanos = System.nanoTime() + LEAVE_TIMEOUT.toNanos();
    return call(
        services ->
            record(id, new DirectoryCommand.Leave(id))
                .thenCompose(recorded -> awaitLeft(id, deadlineNanos)));
  }

  private CompletionStage<Void> awaitLeft(PeerId id, long deadlineNanos) {
    OpenCalls.Call<Void> left = calls.open(OperatorCalls::unanswered);
    checkLeft(id, deadlineNanos, left);
    return left;
  }

  private void checkLeft(PeerId id, long deadlineNanos, OpenCalls.Call<Void> left) {
    if (!peer.state().registry().contains(id)) {
      left.complete(null);
    } else if (System.nanoTime() - deadlineNanos < 0) {
      calls.runAfter(CHECK_INTERVAL, () -> checkLeft(id, deadlineNanos, left));
    } else {
      left.completeExceptionally(
          new OperatorException(
              Reason.OUTCOME_UNKNOWN,
              "%s is still leaving after %d minutes; Mesh.status() says what it waits for"
                  .formatted(id, LEAVE_TIMEOUT.toMinutes())));
    }
  }

  CompletionStage<DataLoss> forget(Set<PeerId> lost) {
    if (lost.isEmpty()) {
      return CompletableFuture.failedStage(
          new OperatorException(Reason.REFUSED, "no peer is named; name all lost peers at once"));
    }
    return call(
        services ->
            services
                .majorityRecovery()
                .forget(lost, services.groups())
                .thenApply(impact -> new DataLoss(impact.incomplete(), impact.empty())));
  }

  /** Records a change of a registered peer in group 0. */
  private CompletionStage<Void> record(PeerId id, DirectoryCommand command) {
    Set<PeerId> registry = peer.state().registry();
    if (!registry.contains(id)) {
      throw new OperatorException(
          Reason.UNKNOWN_PEER, "the mesh has no peer '%s'; it has %s".formatted(id, registry));
    }
    return new DirectoryClient(ReplicatedLogExtension.get(system))
        .propose(command)
        .thenAccept(
            answer -> {
              if (!answer.isDone()) {
                throw new OperatorException(Reason.REFUSED, answer.refusal().orElseThrow());
              }
            });
  }

  private <T> CompletionStage<T> call(Function<OperatorServices, CompletionStage<T>> work) {
    Optional<OperatorServices> services =
        peer.lifecycle().operatorServices().filter(any -> peer.state().directory().isFounded());
    if (services.isEmpty()) {
      return CompletableFuture.failedStage(
          new OperatorException(
              Reason.UNAVAILABLE, "this peer belongs to no mesh yet; wait for Mesh.ready()"));
    }
    return calls.follow(
        CompletableFuture.completedFuture(services.get())
            .thenCompose(work)
            .exceptionallyCompose(failure -> CompletableFuture.failedStage(converted(failure))),
        OperatorCalls::unanswered);
  }

  private static Throwable unanswered(String why, boolean uncertain) {
    return new OperatorException(Reason.OUTCOME_UNKNOWN, why + "; ask another peer");
  }

  private static Throwable converted(Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    if (cause instanceof GroupChangeException it) {
      boolean isUnknown = it.reason() == GroupChangeException.Reason.UNKNOWN;
      return new OperatorException(
          isUnknown ? Reason.UNKNOWN_PEER : Reason.REFUSED, it.getMessage());
    } else if (cause instanceof ReplicatedLogException it) {
      return new OperatorException(
          it.outcomeKnown() ? Reason.UNAVAILABLE : Reason.OUTCOME_UNKNOWN, it.getMessage());
    }
    return cause;
  }
}
