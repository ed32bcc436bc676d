package dev.mesh.langchain4j;

import dev.langchain4j.invocation.InvocationParameters;
import dev.langchain4j.service.tool.BeforeToolExecution;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A call of a service's method that runs on the handler's thread. A tool or a guardrail may make
 * further calls inside it.
 *
 * @param question see {@link Question}
 * @param parameters a hash of the plain {@code InvocationParameters}
 * @param isGuarded whether the method has output guardrails
 * @param isEnclosed whether a method with output guardrails runs around this call
 * @param beforeTool the hook of the call's {@code TokenStream}
 */
record Invocation(
    String question,
    String parameters,
    boolean isGuarded,
    boolean isEnclosed,
    Consumer<BeforeToolExecution> beforeTool) {
  private static final ThreadLocal<Invocation> CURRENT = new ThreadLocal<>();

  interface Work {
    Object run() throws Throwable;
  }

  static Optional<Invocation> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  static Invocation of(Class<?> service, Method method, Object[] args, boolean isGuarded) {
    Map<String, Object> plain = new HashMap<>();
    for (Object argument : args == null ? new Object[0] : args) {
      if (argument instanceof InvocationParameters given) {
        given
            .asMap()
            .forEach(
                (name, it) ->
                    plain.put(name, Contents.isPlain(it) ? it : Contents.constantsOf(it)));
      }
    }
    return new Invocation(
        Question.of(service, method, args), Question.hashOf(plain), isGuarded, false, it -> {});
  }

  Invocation withHook(Consumer<BeforeToolExecution> hook) {
    return new Invocation(question, parameters, isGuarded, isEnclosed, hook);
  }

  Object run(Work work) throws Throwable {
    Optional<Invocation> outer = current();
    boolean isInGuarded = outer.filter(Invocation::withholdsText).isPresent();
    CURRENT.set(new Invocation(question, parameters, isGuarded, isInGuarded, beforeTool));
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
