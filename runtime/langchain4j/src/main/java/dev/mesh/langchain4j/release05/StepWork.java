package dev.mesh.langchain4j.release05;

import dev.mesh.langchain4j.release05.calls.Invocation;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/**
 * The work of one of the adapter's steps. The mesh tells steps of one name apart by the values that
 * a lambda captures. This class hides them, so that a deploy may change prompts and models. The
 * name of the step ends with its {@linkplain CallNaming question} instead.
 */
final class StepWork implements Callable<byte[]> {
  /** The tool whose step runs on this thread. */
  private static final ThreadLocal<String> TOOL = new ThreadLocal<>();

  private final Callable<byte[]> work;

  private StepWork(Callable<byte[]> work) {
    this.work = work;
  }

  static Step<byte[]> step(String name, Callable<byte[]> work) {
    if (TOOL.get() != null) {
      throw ControlFlow.forHandler(new PermanentFailure(misplacedCall(TOOL.get())));
    }
    String question = Invocation.current().map(it -> "." + it.question()).orElse("");
    return Step.of(name + question, byte[].class, new StepWork(work));
  }

  /** Does the work of a tool's step, in which no agent can have steps. */
  static byte[] ofTool(String tool, Supplier<byte[]> work) {
    TOOL.set(tool);
    try {
      return work.get();
    } finally {
      TOOL.remove();
    }
  }

  static String misplacedCall(String tool) {
    return "a tool that is a step cannot wait, start steps or call a durable agent; give the tool '%s' @HandlerCode"
        .formatted(tool);
  }

  /** Waits for a step in a method of LangChain4j, which declares no exceptions. */
  static byte[] await(Pending<byte[]> step) {
    try {
      return step.get();
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new UndeclaredThrowableException(e);
    }
  }

  @Override
  public byte[] call() throws Exception {
    return work.call();
  }
}
