package dev.mesh.task;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.MeshException;
import dev.mesh.task.data.TaskFailure;
import java.util.Map;
import java.util.Optional;
import org.apiguardian.api.API;

/** A call on {@link Tasks} has failed. The message says what is wrong and what to do. */
public class TasksException extends MeshException {
  private static final long serialVersionUID = 1L;

  /** The kinds of failures. */
  public enum Code {
    /** The input is wrong; the same call will fail again. */
    INVALID(400),
    /** The mesh does not know such a task. */
    NOT_FOUND(404),
    /** Another task has this id. */
    CONFLICT(409),
    /** The task has ended and is no longer kept. */
    GONE(410),
    /** The payload is larger than {@code mesh.tasks.max-payload}. */
    TOO_LARGE(413),
    /** This peer or the mesh has too much to do; try again later. */
    TOO_MUCH(429),
    /** This peer reaches no majority, so it has refused the change. */
    READ_ONLY(503),
    /** No majority has answered in time. The outcome may be unknown. */
    UNAVAILABLE(503),
    /** The task has ended without a result: it has failed or expired, or was cancelled. */
    NOT_COMPLETED(409);

    private final int httpStatus;

    Code(int httpStatus) {
      this.httpStatus = httpStatus;
    }

    /** Returns the HTTP status with the same meaning. */
    public int httpStatus() {
      return httpStatus;
    }

    /** Returns whether the same call may succeed later. */
    public boolean isTemporary() {
      return this == TOO_MUCH || this == READ_ONLY || this == UNAVAILABLE;
    }
  }

  private final Code code;
  private final boolean outcomeKnown;

  /** Creates the exception for a call that was refused and has changed nothing. */
  public TasksException(Code code, String message) {
    this(code, message, true);
  }

  /**
   * Creates the exception for a failed call.
   *
   * @param outcomeKnown false if the mesh may have carried out the call, or may still do so
   */
  public TasksException(Code code, String message, boolean outcomeKnown) {
    super(message);
    this.code = code;
    this.outcomeKnown = outcomeKnown;
  }

  /**
   * Returns the exception for a task without a result. A failed task's stack is suppressed in it.
   */
  @API(status = API.Status.INTERNAL)
  public static TasksException notCompleted(TaskView task, String message) {
    TasksException exception = withError(message, task.failure());
    task.stack()
        .filter(any -> task.status() == TaskStatus.FAILED)
        .ifPresent(it -> exception.addSuppressed(new HandlerStack(it)));
    return exception;
  }

  /**
   * Returns the exception for a failed child, whose worker has stored this JSON of its exception.
   */
  @API(status = API.Status.INTERNAL)
  public static TasksException ofFailedChild(String message, Bytes cause) {
    return withError(message, TaskFailure.inException(cause.asUtf8()));
  }

  private static TasksException withError(String message, Optional<TaskFailure> error) {
    return error.isPresent()
        ? new Failed(message, error.get().toJson().toString())
        : new TasksException(Code.NOT_COMPLETED, message);
  }

  /**
   * Shows the handler's exception wherever a stack trace is printed. It is no cause, because
   * programs decide by the root cause.
   */
  private static final class HandlerStack extends Exception {
    private static final long serialVersionUID = 1L;

    HandlerStack(String stack) {
      super(stack, null, false, false);
    }
  }

  public Code code() {
    return code;
  }

  /**
   * Returns the simple class name of the exception with which a task of an exact kind has failed,
   * in any language.
   */
  public Optional<String> errorType() {
    return failure().map(TaskFailure::type);
  }

  /**
   * Returns the fields of that exception as plain JSON values; empty without an {@link #errorType}.
   */
  public Map<String, Object> errorFields() {
    return failure().map(TaskFailure::fields).orElse(Map.of());
  }

  private Optional<TaskFailure> failure() {
    return this instanceof Failed it ? TaskFailure.read(it.failure) : Optional.empty();
  }

  /**
   * Returns false if the mesh may have carried out the call, or may still do so. It is safe to
   * repeat the call with the same id.
   */
  @Override
  public boolean outcomeKnown() {
    return outcomeKnown;
  }

  @Override
  public boolean isTemporary() {
    return code.isTemporary();
  }

  /**
   * A failure with an {@link #errorType}. It has its own class, so that all others keep their
   * stored form.
   */
  @API(status = API.Status.INTERNAL)
  public static final class Failed extends TasksException {
    private static final long serialVersionUID = 1L;

    private final String failure;

    public Failed(String message, String failure) {
      super(Code.NOT_COMPLETED, message);
      this.failure = failure;
    }
  }

  /**
   * The handler has refused a request, or could not read its value. The task goes on. The code is
   * {@code INVALID}.
   */
  public static final class Rejected extends TasksException {
    private static final long serialVersionUID = 1L;

    private final String reason;
    private final boolean isSetAside;

    public Rejected(String message, String reason, boolean isSetAside) {
      super(Code.INVALID, message);
      this.reason = reason;
      this.isSetAside = isSetAside;
    }

    /** Returns the handler's reason, or why the value does not fit. */
    public String reason() {
      return reason;
    }

    /**
     * Returns whether the value does not fit its type. The task then lists the request as unread.
     */
    public boolean isSetAside() {
      return isSetAside;
    }
  }

  /**
   * A debounced or a singleton child has given way to another task, for which {@link
   * DurableSteps#winner} waits. The code is {@code NOT_COMPLETED}.
   */
  public static final class Superseded extends TasksException {
    private static final long serialVersionUID = 1L;

    private final String supersededBy;

    public Superseded(String message, String supersededBy) {
      super(Code.NOT_COMPLETED, message);
      this.supersededBy = supersededBy;
    }

    /** Returns the id of the task that runs in the child's place. */
    public String supersededBy() {
      return supersededBy;
    }
  }

  /**
   * A task has failed before its reply to a request, and may still reply after a retry. Repeat the
   * call with the same request id. The code is {@code NOT_COMPLETED}, and the outcome is unknown.
   */
  public static final class NoReplyYet extends TasksException {
    private static final long serialVersionUID = 1L;

    public NoReplyYet(String message) {
      super(Code.NOT_COMPLETED, message, false);
    }
  }

  /** A task has ended for good without a reply to a request. The code is {@code NOT_COMPLETED}. */
  public static final class NoReply extends TasksException {
    private static final long serialVersionUID = 1L;

    private final TaskStatus status;

    public NoReply(String id, TaskStatus status) {
      super(
          Code.NOT_COMPLETED,
          "task '%s' has ended as %s without a reply to this request".formatted(id, status.text()));
      this.status = status;
    }

    /** Returns how the task has ended. */
    public TaskStatus status() {
      return status;
    }
  }

  /**
   * A kind's share of the disk has no room for a large value. The code is {@code TOO_MUCH}, but a
   * quick repeat does not help.
   */
  public static final class NoRoom extends TasksException {
    private static final long serialVersionUID = 1L;

    public NoRoom(String message) {
      super(Code.TOO_MUCH, message);
    }

    @Override
    public boolean isTemporary() {
      return false;
    }
  }
}
