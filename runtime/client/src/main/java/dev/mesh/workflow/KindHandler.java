package dev.mesh.workflow;

import dev.mesh.json.ResultWriter;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.steps.Step;
import dev.mesh.task.usercode.Returned;
import dev.mesh.task.usercode.WorkingTry;
import java.lang.reflect.Type;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;

/**
 * A {@link Handler} in the form that workers run. That of a job returns the bytes of its result.
 */
@API(status = API.Status.INTERNAL)
public record KindHandler<P, R>(Kind<P, R> kind, Handler<P, ?> handler) implements TaskHandler {
  /** A run that can follow the rules of a typed kind. */
  public interface Run extends Steps, ResultWriter {
    /** Switches to these rules. Call this before the first step. */
    void follow(Kind<?, ?> kind);

    /** Returns the kind that the run follows. */
    Kind<?, ?> typedKind();

    /** Returns whether only a decision may fail the task. */
    boolean waitsForFix();

    /** Returns a step with the retries and pauses that its task has left. */
    <T> Step<T> withRetriesOfTask(Step<T> step);

    /** Returns the worker's calls to the mesh, for the work of a step. */
    Door door();

    /** Lets the child with this task id keep that id. */
    default void keepChildId(String id) {
      throw new UnsupportedOperationException("this run gives no child the id " + id);
    }

    /** Notes that the children of this kind are jobs. */
    default void noteJobKind(String kind) {}

    /** Awaits the work that the handler has returned, and returns its value. */
    Object valueOf(Object returned) throws Exception;

    /** Does the same inside the step of a job. */
    Object valueOfJob(Object returned) throws Exception;

    /** Returns the try whose work this thread does. */
    WorkingTry workingTry();

    /** Returns the identity of the code that runs now: the main flow, a listener or an undo. */
    Object scope();

    /** Returns the feature level of the mesh, which may rise during a run. */
    int level();
  }

  public KindHandler {
    Objects.requireNonNull(kind);
    Objects.requireNonNull(handler);
    if (!kind.undoGrace().isZero() && !kind.isExact()) {
      throw new InvalidTaskException(
          "kind '%s' has an undoGrace, but only an exact kind has undos; declare it with exact()"
              .formatted(kind));
    } else if (kind.waitsForFix() && !kind.isExact()) {
      throw new InvalidTaskException(
          "kind '%s' waits for a fix, which only an exact kind can; declare it with Kind.workflow"
              .formatted(kind));
    } else if (kind.isJob()
        && (kind.isOnlyState() || kind.keepAlive() > 0 || !kind.undoGrace().isZero())) {
      throw new InvalidTaskException(
          "kind '%s' is a job, which has no state, waits or undos; leave out onlyState, keepAlive and undoGrace"
              .formatted(kind));
    }
  }

  @Override
  public CompletionStage<byte[]> handle(TaskContext task) throws Exception {
    Run run = (Run) task;
    run.follow(kind);
    Type type = kind.payloadType.getType();
    byte[] bytes = type == Void.class ? new byte[0] : run.payload();
    P payload =
        Values.isJson(type) && !Values.isPlainText(bytes, type) && !Values.isAbsent(bytes, type)
            ? run.payloadAs(type)
            : Values.read(bytes, type);
    Object result = run.valueOf(handler.run(payload, run));
    return CompletableFuture.completedStage(
        kind.isJob() ? (byte[]) result : bytesOf(result, kind, run));
  }

  static byte[] bytesOf(Object result, Kind<?, ?> kind, Steps steps) {
    return ((Run) steps).resultAs(result, Returned.typeOfValue(kind.resultType.getType()));
  }
}
