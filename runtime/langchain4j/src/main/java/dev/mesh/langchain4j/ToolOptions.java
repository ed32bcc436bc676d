package dev.mesh.langchain4j;

import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.mesh.task.steps.Step;

/** Gives the step of a tool its options, such as retries, a time-out or an undo. */
@FunctionalInterface
public interface ToolOptions {
  /**
   * Returns the step with its options. This is handler code, which runs for each call of a tool.
   *
   * @param step has a final failure and no retries; its result is the text for the model
   */
  Step<String> apply(ToolExecutionRequest call, Step<String> step);
}
