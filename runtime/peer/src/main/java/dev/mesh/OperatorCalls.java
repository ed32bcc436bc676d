package dev.mesh;

import dev.mesh.OperatorException.Reason;
import dev.mesh.backup.FinalCopy;
import dev.mesh.client.operator.SealState;
import dev.mesh.failures.Failures;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.operator.Operator;
import dev.mesh.peer.Peer;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Directory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Gives the answers and failures of the {@link Operator} the types of {@link Mesh}. Thread-safe.
 */
final class OperatorCalls {
  private static final Duration LEAVE_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

  private final Operator operator;
  private final Peer peer;
  private final OpenCalls calls;

  OperatorCalls(ActorSystem<?> system, Peer peer) {
    this.operator = new Operator(system);
    this.peer = peer;
    this.calls = OpenCalls.get(system);
  }

  CompletionStage<MeshStatus> status() {
    return call(() -> {
      Directory directory = operator.directory();
      return operator
          .diagnose(Operator.countsIfQuick(peer.lifecycle().tasks()))
          .thenApply(diagnosis -> status(directory, diagnosis));
    });
  }

  private static MeshStatus status(Directory directory, Diagnosis diagnosis) {
    List<MeshStatus.Member> members =
        directory.peers().entrySet().stream()
            .map(it ->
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
    return call(() -> operator.drain(id, isDrained).thenAccept(done -> {}));
  }

  CompletionStage<Void> leave(PeerId id) {
    return call(() -> operator.leave(id).thenCompose(begun -> awaitLeft(id)));
  }

  private CompletionStage<Void> awaitLeft(PeerId id) {
    return calls
        .repeat(CHECK_INTERVAL)
        .within(LEAVE_TIMEOUT)
        .until(() -> !peer.state().registry().contains(id))
        .thenAccept(hasLeft -> {
          if (!hasLeft) {
            throw new OperatorException(
                Reason.OUTCOME_UNKNOWN,
                "%s has not left within %d minutes, or this peer has stopped; Mesh.status() says what it waits for"
                    .formatted(id, LEAVE_TIMEOUT.toMinutes()));
          }
        });
  }

  FinalBackup backUpFinal(Path folder, Duration wait) throws IOException, InterruptedException {
    FinalCopy<Path> made = FinalCopy.make(new FinalSteps(folder), folder, wait);
    return new FinalBackup(made.copy(), made.unfinished());
  }

  private final class FinalSteps implements FinalCopy.Steps<Path> {
    private final Path folder;

    FinalSteps(Path folder) {
      this.folder = folder;
    }

    @Override
    public SealState drain() throws InterruptedException {
      return Stages.await(call(() -> operator.seals().drain()));
    }

    @Override
    public SealState seal() throws InterruptedException {
      return Stages.await(call(() -> operator.seals().seal()));
    }

    @Override
    public SealState state() throws InterruptedException {
      return Stages.await(call(() -> operator.seals().state()));
    }

    @Override
    public Path copy() throws IOException, InterruptedException {
      return peer.backUp(folder);
    }
  }

  CompletionStage<Void> unseal() {
    return call(() -> operator.seals().unseal().thenAccept(open -> {}));
  }

  CompletionStage<DataLoss> forget(Set<PeerId> lost) {
    if (lost.isEmpty()) {
      return CompletableFuture.failedStage(
          new OperatorException(Reason.REFUSED, "no peer is named; name all lost peers at once"));
    }
    return call(() -> operator.forget(lost.stream().map(PeerId::value).toList()))
        .thenApply(it -> new DataLoss(groups(it.incomplete()), groups(it.empty())));
  }

  private static List<GroupId> groups(List<String> numbers) {
    return numbers.stream().map(it -> new GroupId(Integer.parseInt(it))).toList();
  }

  private <T> CompletionStage<T> call(Supplier<CompletionStage<T>> work) {
    return calls.follow(
        CompletableFuture.completedFuture(work)
            .thenCompose(Supplier::get)
            .exceptionallyCompose(failure -> CompletableFuture.failedStage(converted(failure))),
        OperatorCalls::unanswered);
  }

  private static Throwable unanswered(String why, boolean uncertain) {
    return new OperatorException(Reason.OUTCOME_UNKNOWN, why + "; ask another peer");
  }

  private static Throwable converted(Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    return switch (cause) {
      case Operator.Starting _ ->
          new OperatorException(
              Reason.UNAVAILABLE, "this peer belongs to no mesh yet; wait for Mesh.ready()");
      case GroupChangeException it -> {
        boolean isUnknown = it.reason() == GroupChangeException.Reason.UNKNOWN;
        yield new OperatorException(
            isUnknown ? Reason.UNKNOWN_PEER : Reason.REFUSED, it.getMessage());
      }
      case ReplicatedLogException it ->
          new OperatorException(
              it.outcomeKnown() ? Reason.UNAVAILABLE : Reason.OUTCOME_UNKNOWN, it.getMessage());
      default -> cause;
    };
  }
}
