package dev.mesh.task.calls;

import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Finds the large values in claimed tasks, and in the reports about them. */
final class ClaimValues {
  private ClaimValues() {}

  static CompletionStage<TaskClaims.Claimed> shown(CallValues values, TaskClaims.Claimed task) {
    return values
        .shown(task.id(), task.payload())
        .thenApply(payload ->
            new TaskClaims.Claimed(
                task.id(),
                task.kind(),
                payload,
                task.attempt(),
                task.token(),
                task.deadline(),
                task.traceparent(),
                task.tracestate(),
                task.metadata()));
  }

  /** Returns the result in a report, or the payload with which the task continues. */
  static Optional<Bytes> resultOf(RunOutput report) {
    return switch (report.outcome()) {
      case SUCCESS -> Optional.of(report.output());
      case CONTINUED -> Optional.of(Continuation.fromBytes(report.output()).payload());
      default -> Optional.empty();
    };
  }

  /** Sends a report once its large values are stored. */
  static <T> CompletionStage<T> send(
      CallValues values,
      String id,
      RunOutput report,
      Function<RunOutput, CompletionStage<T>> call) {
    long bytes = resultOf(report).filter(values::needsUpload).map(Bytes::length).orElse(0);
    for (StepRequest request : report.requests()) {
      bytes += valueOf(request).filter(values::needsUpload).map(Bytes::length).orElse(0);
    }
    return bytes == 0
        ? call.apply(report)
        : values.order().send(id, List.of(), bytes, () -> stored(values, id, report), call);
  }

  private static CompletionStage<RunOutput> stored(CallValues values, String id, RunOutput report) {
    CompletionStage<Bytes> output =
        resultOf(report)
            .map(it -> values.stored(id, "", it))
            .orElse(CompletableFuture.completedStage(report.output()))
            .thenApply(it ->
                report.outcome() == Outcome.CONTINUED
                    ? new Continuation(it, Continuation.fromBytes(report.output()).lastTaken())
                        .toBytes()
                    : it);
    return output.thenCombine(
        Stages.each(report.requests(), it -> stored(values, id, it)),
        (bytes, requests) -> new RunOutput(report.outcome(), bytes, requests));
  }

  private static CompletionStage<StepRequest> stored(
      CallValues values, String id, StepRequest request) {
    return valueOf(request)
        .map(it -> values.stored(id, "", it).thenApply(stored -> with(request, stored)))
        .orElse(CompletableFuture.completedStage(request));
  }

  /** Returns the payload of a child or the result of a step. All other values stay small. */
  private static Optional<Bytes> valueOf(StepRequest request) {
    if (request instanceof StepRequest.Child child) {
      return Optional.of(child.task().payload());
    }
    return ((StepRequest.Plain) request).command() instanceof StepCommand.Store it
            && !it.name().contains(":")
        ? Optional.of(it.value())
        : Optional.empty();
  }

  private static StepRequest with(StepRequest request, Bytes value) {
    return request instanceof StepRequest.Child it
        ? it.with(it.task().payload(value))
        : new StepRequest.Plain(
            ((StepCommand.Store) ((StepRequest.Plain) request).command()).withValue(value));
  }
}
