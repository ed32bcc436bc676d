package dev.mesh.task;

import java.util.Locale;

/** The states of a task. */
public enum TaskStatus {
  /** The task is on disk at a majority and waits for a peer. */
  QUEUED,
  /** A peer has the task and has not started it yet. */
  AWARDED,
  /** The handler runs. */
  RUNNING,
  /** The task has ended with a result. */
  COMPLETED,
  /** The handler has failed, and no retry is left. */
  FAILED,
  /** The task was cancelled. */
  CANCELLED,
  /** The deadline has passed. */
  EXPIRED;

  /** Returns whether the task has ended. */
  public boolean terminal() {
    return this != QUEUED && this != AWARDED && this != RUNNING;
  }

  /** Returns the status in lower case, as in JSON and on the command line. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Parses a status in the form of {@link #text}.
   *
   * @throws InvalidTaskException if {@code text} names no status
   */
  public static TaskStatus parse(String text) {
    for (TaskStatus status : values()) {
      if (status.text().equals(text)) {
        return status;
      }
    }
    throw new InvalidTaskException(
        "status '"
            + text
            + "' is unknown; use one of queued, awarded, running, completed, failed, cancelled,"
            + " expired");
  }
}
