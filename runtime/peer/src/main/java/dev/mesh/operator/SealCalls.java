package dev.mesh.operator;

import dev.mesh.backup.Sealing;
import dev.mesh.client.operator.SealState;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** The calls of {@link Sealing}, with the runs that have not ended in each answer. Thread-safe. */
public final class SealCalls {
  private final Sealing sealing;
  private final Tasks tasks;

  SealCalls(Sealing sealing, Tasks tasks) {
    this.sealing = sealing;
    this.tasks = tasks;
  }

  public CompletionStage<SealState> state() {
    return sealing.latest().thenCompose(this::view);
  }

  public CompletionStage<SealState> drain() {
    return sealing.drain().thenCompose(this::view);
  }

  public CompletionStage<SealState> seal() {
    return sealing.seal().thenCompose(this::view);
  }

  public CompletionStage<SealState> unseal() {
    return sealing.unseal().thenCompose(this::view);
  }

  private CompletionStage<SealState> view(MeshSeal seal) {
    String stage = seal.stage().name().toLowerCase(Locale.ROOT);
    String message =
        seal.finding()
            .map(it -> it.what() + "; " + it.remedy())
            .orElse("the mesh is not sealed, so no backup of it is final");
    CompletionStage<List<String>> unfinished =
        seal.stage() == MeshSeal.Stage.OPEN ? CompletableFuture.completedStage(List.of()) : held();
    return unfinished.thenApply(ids -> new SealState(stage, seal.since(), ids, message));
  }

  /** Lists the awarded tasks first, so that it misses none that starts meanwhile. */
  private CompletionStage<List<String>> held() {
    return list(TaskStatus.AWARDED)
        .thenCompose(awarded ->
            list(TaskStatus.RUNNING)
                .thenApply(running ->
                    Stream.concat(running.stream(), awarded.stream())
                        .map(TaskView::id)
                        .distinct()
                        .limit(SealState.MAX_UNFINISHED)
                        .toList()));
  }

  private CompletionStage<List<TaskView>> list(TaskStatus status) {
    return tasks.list(
        new Tasks.Query(Optional.of(status), SealState.MAX_UNFINISHED, Optional.empty()));
  }
}
