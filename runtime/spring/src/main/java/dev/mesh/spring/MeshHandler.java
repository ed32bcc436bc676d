package dev.mesh.spring;

import dev.mesh.client.RemoteSchedule;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the method of a bean that runs the tasks of one kind.
 *
 * <pre><code>
 * &#64;MeshHandler(value = "order", workflow = true)
 * String fulfil(String item, Steps steps) throws Exception {
 *   steps.step("charge", () -&gt; bank.charge(steps.idempotencyKey(), item));
 *   return item + " goes to " + steps.signal(Signal.of("address", String.class));
 * }
 * </code></pre>
 *
 * <p>Set {@link #workflow} for a method with steps, and {@link #job} for ordinary code. The method
 * may take the payload, and its {@code Steps} or its {@code Job}; an untyped handler takes a {@code
 * TaskContext} or {@code DurableSteps}. It returns nothing, a result, or a {@code CompletionStage},
 * a {@code Future} or a {@code Mono} of the result. Payloads and results are JSON, except for
 * {@code byte[]}.
 *
 * <p>A method that takes {@link dev.mesh.workflow.Steps}, or names any part of the policy, handles
 * a typed {@link dev.mesh.workflow.Kind}, and has its defaults for the other parts.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface MeshHandler {
  /** The kind of the tasks. All texts may have placeholders like {@code ${key}}. */
  String value();

  /** Whether the kind is a {@linkplain dev.mesh.workflow.Kind#workflow workflow}. */
  boolean workflow() default false;

  /**
   * Whether the kind is a {@linkplain dev.mesh.workflow.Kind#job job}. The method may then take a
   * {@link dev.mesh.workflow.Job} in place of steps, and its advice, such as a transaction, is part
   * of the job.
   */
  boolean job() default false;

  /**
   * The times at which the mesh submits one such task, without a payload: a cron expression with
   * five fields, or an interval like {@code every 5m}. The schedule has the name of the kind.
   * {@code off} removes the stored schedule, for all instances. {@code -} stores none; one that is
   * stored stays, and gets a warning.
   */
  String schedule() default "";

  /** The time zone of the schedule. */
  String zone() default "UTC";

  /** With {@code SKIP}, a time is left out while the schedule's previous task is open. */
  RemoteSchedule.Overlap overlap() default RemoteSchedule.Overlap.ALLOW;

  /**
   * Whether only clean-up runs after a cancel: each new call outside {@code uncancellable} throws
   * {@code Cancelled} again. If false, the setting for all handlers decides.
   */
  boolean stickyCancel() default false;

  /**
   * Whether the task of an untyped handler fails when a transaction is rolled back that one of its
   * finished steps has used. Turn this off only if the steps write nothing in that transaction.
   */
  boolean failOnRollback() default true;

  /** The retries of a task and of each step, 0 to 100. */
  int retries() default -1;

  /** The first and the longest pause before a retry, like {@code {"1s", "1m"}}. */
  String[] backoff() default {};

  /** The exceptions after which neither a step nor the task is retried. */
  Class<? extends Exception>[] doNotRetry() default {};

  /** How long a run may take, like {@code 30s}. */
  String timeout() default "";

  /** How many tasks run at a time at each instance. */
  int concurrency() default -1;

  /** How many waiting runs each instance keeps alive, so that they go on without a replay. */
  int keepAlive() default 0;

  /** How long a running step with an undo may go on at an ending, like {@code 30s}. */
  String undoGrace() default "";

  /** How long the mesh keeps an ended task, like {@code 7d}. */
  String retention() default "";

  /** Whether a value of the handler that would not arrive as it was fails the task. */
  boolean strict() default false;

  /**
   * Whether only names and the history decide a replay, see {@link dev.mesh.workflow.Kind#exact}.
   */
  boolean exact() default false;

  /** Whether only a decision fails a task, see {@link dev.mesh.workflow.Kind#waitForFix}. */
  boolean waitForFix() default false;

  /**
   * Whether the handler changes nothing but the state of its task's key, see {@link
   * dev.mesh.workflow.Kind#onlyState}.
   */
  boolean onlyState() default false;
}
