package dev.mesh.workflow;

import dev.mesh.task.TaskMetadata;
import dev.mesh.task.steps.Checkpoint;
import java.util.Map;

/**
 * What the handler of a {@linkplain Kind#job job} can ask for. That handler is ordinary code: it
 * may sleep, read the clock and call other systems. It runs again after a failure or a crash. Any
 * thread may use its job.
 *
 * <pre>{@code
 * Kind<String, String> mail = Kind.job("mail", String.class, String.class);
 * workflows.handleJob(mail, (address, job) -> mailer.send(job.idempotencyKey(), address));
 * System.out.println(workflows.start(mail.task("ada@example.org")).result());
 * }</pre>
 */
public interface Job {
  /** Runs the tasks of a job's kind. */
  @FunctionalInterface
  interface Handler<P, R> {
    /** Returns the result, or a stage or a {@code Mono} that is then awaited. */
    R run(P payload, Job job) throws Exception;
  }

  /** Returns the id of the task. */
  String id();

  TaskMetadata metadata();

  Map<String, String> headers();

  /** Returns a UUID that is the same in each try. */
  String idempotencyKey();

  /** Returns the number of this try, from 1. */
  int tryNumber();

  /** Returns the place where a long job saves how far it has come, for its next try. */
  Checkpoint checkpoint();

  /** Adds a text to the stream of the task. */
  void emit(String text);

  /** Shows a short note on the running task. */
  void progress(String note);

  /**
   * Returns whether the result is no longer wanted. The handler's thread is then interrupted, too.
   */
  boolean cancelled();
}
