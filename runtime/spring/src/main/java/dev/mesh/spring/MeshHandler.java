package dev.mesh.spring;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the method of a bean that runs the tasks of one kind. The method may take the payload, and
 * a {@code TaskContext} or {@code DurableSteps}. It returns nothing, a result, or a {@code
 * CompletionStage} of the result. Payloads and results are JSON, except for {@code byte[]}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface MeshHandler {
  /** The kind of the tasks. All three texts may have placeholders like {@code ${key}}. */
  String value();

  /**
   * The times at which the mesh submits one such task, without a payload: a cron expression with
   * five fields, or an interval like {@code every 5m}. The schedule has the name of the kind.
   */
  String schedule() default "";

  /** The time zone of the schedule. */
  String zone() default "UTC";

  /**
   * Whether only clean-up runs after a cancel: each new call outside {@code uncancellable} throws
   * {@code Cancelled} again. If false, the setting for all handlers decides.
   */
  boolean stickyCancel() default false;
}
