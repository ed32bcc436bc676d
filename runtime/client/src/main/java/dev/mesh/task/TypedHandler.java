package dev.mesh.task;

import java.util.concurrent.CompletionStage;

/**
 * Runs the tasks of one kind whose payloads are objects, written as JSON. The rules of {@link
 * TaskHandler} apply here too.
 */
@FunctionalInterface
public interface TypedHandler<T> {

  /** Runs a task and returns its result, an object that is written as JSON. */
  CompletionStage<?> handle(Input<T> input) throws Exception;

  /** The payload of a task as an object, and the task itself. */
  record Input<T>(T payload, TaskContext task) {}
}
