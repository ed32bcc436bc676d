package dev.mesh.langchain4j;

import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.concurrent.Callable;

/**
 * The work of one of the adapter's steps. The mesh tells steps of one name apart by the values that
 * a lambda captures. This class hides them, so that a deploy may change prompts and models. The
 * name of the step ends with its {@link Question} instead.
 */
final class StepWork implements Callable<byte[]> {
  private final Callable<byte[]> work;

  private StepWork(Callable<byte[]> work) {
    this.work = work;
  }

  static Step<byte[]> step(String name, Callable<byte[]> work) {
    String question = Invocation.current().map(it -> "." + it.question()).orElse("");
    return Step.of(name + question, byte[].class, new StepWork(work));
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
