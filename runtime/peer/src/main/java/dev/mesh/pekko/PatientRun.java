package dev.mesh.pekko;

import dev.mesh.Mesh;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of {@link MeshStreams#outcomes}. It repeats each call that the mesh cannot take now,
 * until the stream or the peer ends. A task keeps its id, so the mesh stores it once.
 */
final class PatientRun {
  private static final Logger LOG = LoggerFactory.getLogger(MeshStreams.class);
  private static final Backoff PAUSES = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));
  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

  private final Workflows workflows;
  private final OpenCalls calls;

  /** The latest unanswered submission of each key, or of each id without a key. */
  private final Map<String, CompletableFuture<?>> submissions = new ConcurrentHashMap<>();

  private volatile boolean isOver;

  // Guarded by this object.
  private long nextWarningNanos = System.nanoTime();
  private boolean hasWarned;

  PatientRun(Mesh mesh) {
    this.workflows = mesh.workflows();
    this.calls = OpenCalls.get(mesh.system());
  }

  /** Submits a task, and waits for its end. Call this in the order of the stream. */
  <R> CompletionStage<TaskOutcome<R>> outcomeOf(TypedTask<R> given) {
    // All tries of a task with 'again' need the same request id.
    TypedTask<R> task = given.with(it -> it.metadata(it.metadata().forOneCall()));
    String id = task.untyped().id();
    String lane = Serial.laneOf(id);
    CompletableFuture<TaskHandle<R>> stored =
        turnOf(task.untyped()).thenCompose(turn -> insist(id, () -> workflows.startAsync(task)));
    CompletableFuture<?> answered = stored.exceptionally(refusal -> null);
    submissions.put(lane, answered);
    CompletionStage<R> result =
        answered
            .thenRun(() -> submissions.remove(lane, answered))
            .thenCompose(removed -> stored)
            .thenCompose(handle -> insist(id, handle::resultAsync));
    return Calls.outcome(id, result).thenApply(PatientRun::unlessPeerHasEnded);
  }

  /** Only the end of the peer ends the repeats of a call with a temporary failure. */
  private static <R> TaskOutcome<R> unlessPeerHasEnded(TaskOutcome<R> outcome) {
    if (outcome instanceof TaskOutcome.Failed<R> failed
        && failed.cause() instanceof TasksException it
        && it.code().isTemporary()) {
      throw it;
    }
    return outcome;
  }

  /** Completes when a task can overtake neither a task of its key nor one of its predecessors. */
  private CompletableFuture<Void> turnOf(Task task) {
    return CompletableFuture.allOf(
        Stream.concat(Stream.of(task.id()), task.relations().after().stream())
            .map(id -> submissions.get(Serial.laneOf(id)))
            .filter(Objects::nonNull)
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Makes no further call. */
  void end() {
    isOver = true;
  }

  /** Repeats a call without a chain of stages, which would grow during a long outage. */
  private <T> CompletionStage<T> insist(String id, Supplier<CompletionStage<T>> call) {
    CompletableFuture<T> answer = calls.open((why, uncertain) -> PeerEnd.failure(why));
    attempt(id, call, 1, answer);
    return answer;
  }

  private <T> void attempt(
      String id, Supplier<CompletionStage<T>> call, long number, CompletableFuture<T> answer) {
    if (isOver) {
      answer.cancel(false);
      return;
    }
    Calls.attempt(call)
        .whenComplete((value, failure) -> {
          // The code, unlike the exception, also counts a full disk share as temporary.
          if (Failures.unwrap(failure) instanceof TasksException it && it.code().isTemporary()) {
            warn(id, it);
            calls.runAfter(PAUSES.after(number), () -> attempt(id, call, number + 1, answer));
          } else if (failure != null) {
            answer.completeExceptionally(failure);
          } else {
            if (number > 1) {
              noteRecovery();
            }
            answer.complete(value);
          }
        });
  }

  private synchronized void warn(String id, TasksException refusal) {
    if (!isOver && System.nanoTime() - nextWarningNanos >= 0) {
      nextWarningNanos = System.nanoTime() + WARNING_INTERVAL.toNanos();
      hasWarned = true;
      LOG.warn(
          "A stream holds its source back, and keeps trying task '{}'. The mesh says: {}",
          id,
          refusal.getMessage());
    }
  }

  private synchronized void noteRecovery() {
    if (hasWarned) {
      hasWarned = false;
      LOG.info("A stream that has held its source back goes on");
    }
  }
}
