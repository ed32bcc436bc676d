package dev.mesh.langchain4j;

import dev.langchain4j.service.tool.BeforeToolExecution;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A call of a service's method that runs on the handler's thread. A tool or a guardrail may make
 * further calls inside it.
 *
 * @param isGuarded whether the method has output guardrails
 * @param isEnclosed whether a method with output guardrails runs around this call
 * @param beforeTool the hook of the call's {@code TokenStream}
 */
record Invocation(boolean isGuarded, boolean isEnclosed, Consumer<BeforeToolExecution> beforeTool) {
  private static final ThreadLocal<Invocation> CURRENT = new ThreadLocal<>();

  interface Work {
    Object run() throws Throwable;
  }

  static Optional<Invocation> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  static Object run(boolean isGuarded, Consumer<BeforeToolExecution> beforeTool, Work work)
      throws Throwable {
    Optional<Invocation> outer = current();
    CURRENT.set(
        new Invocation(isGuarded, outer.filter(Invocation::withholdsText).isPresent(), beforeTool));
    try {
      return work.run();
    } finally {
      outer.ifPresentOrElse(CURRENT::set, CURRENT::remove);
    }
  }

  /** Returns whether the model's text must not go to the task's readers as it arrives. */
  boolean withholdsText() {
    return isGuarded || isEnclosed;
  }
}
