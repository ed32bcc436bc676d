package dev.mesh.langchain4j.release05;

import dev.langchain4j.guardrail.GuardrailException;
import dev.mesh.langchain4j.provider.Causes;
import dev.mesh.task.PermanentFailure;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The rule for the exceptions of a tool with {@code HandlerCode}. Each replay runs such a tool
 * again, so the model may hear only of a failure that each replay repeats. Any other exception ends
 * the attempt, as it would in the handler itself.
 */
final class HandlerTool {
  private static final String STEPS_PACKAGE = "dev.mesh.task.";

  private HandlerTool() {}

  /** Runs a tool. The frame of this method marks where the tool begins in a stack trace. */
  static byte[] run(Supplier<byte[]> tool) {
    return tool.get();
  }

  static void checkRepeats(String tool, Throwable failure) {
    if (!(failure instanceof IllegalArgumentException)
        && Causes.of(failure).stream().noneMatch(HandlerTool::repeats)) {
      throw ControlFlow.forHandler(
          new IllegalStateException(
              "the tool '%s' has failed outside its steps, which a replay may not repeat: %s; move the work that can fail into a step, or throw a PermanentFailure to tell the model"
                  .formatted(tool, failure),
              failure));
    }
  }

  /** Returns whether the mesh has refused a call, as it does inside a step. */
  static boolean isRefusal(Throwable failure) {
    return failure instanceof PermanentFailure
        && Stream.of(failure.getStackTrace())
            .limit(1)
            .anyMatch(it -> it.getClassName().startsWith(STEPS_PACKAGE));
  }

  private static boolean repeats(Throwable cause) {
    return cause instanceof PermanentFailure
        || cause instanceof GuardrailException
        || isFromHistory(cause);
  }

  /** Returns whether a step, a child or a wait has thrown, whose outcome the history keeps. */
  private static boolean isFromHistory(Throwable cause) {
    StackTraceElement[] frames = cause.getStackTrace();
    return frames.length == 0
        || Stream.of(frames)
            .map(StackTraceElement::getClassName)
            .takeWhile(it -> !it.equals(HandlerTool.class.getName()))
            .anyMatch(it -> it.startsWith(STEPS_PACKAGE));
  }
}
