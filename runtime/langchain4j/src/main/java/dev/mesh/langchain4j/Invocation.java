package dev.mesh.langchain4j;

import dev.langchain4j.invocation.InvocationParameters;
import dev.langchain4j.service.tool.BeforeToolExecution;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A call of a service's method that runs on the handler's thread. A tool or a guardrail may make
 * further calls inside it.
 *
 * @param question see {@link Question}
 * @param arguments the arguments of the method
 * @param provided the objects of the tools that providers have given to this call, by tool
 * @param isGuarded whether the method has output guardrails
 * @param isEnclosed whether a method with output guardrails runs around this call
 * @param beforeTool the hook of the call's {@code TokenStream}
 */
record Invocation(
    String question,
    List<Object> arguments,
    Map<String, Object> provided,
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
    List<Object> arguments = Stream.of(args == null ? new Object[0] : args).toList();
    return new Invocation(
        Question.of(service, method, args), arguments, new HashMap<>(), isGuarded, false, it -> {});
  }

  /** Returns the objects that this call brings to its tools, by names that each run repeats. */
  Map<String, Object> roots() {
    Map<String, Object> roots = new HashMap<>(provided);
    roots.put("the arguments", ownArguments());
    for (Object argument : arguments) {
      if (argument instanceof InvocationParameters given) {
        given.asMap().forEach((name, it) -> roots.put("the parameter " + name, it));
      }
    }
    return roots;
  }

  /** Returns the arguments without the {@code InvocationParameters}. */
  List<Object> ownArguments() {
    return arguments.stream().filter(it -> !(it instanceof InvocationParameters)).toList();
  }

  Invocation withHook(Consumer<BeforeToolExecution> hook) {
    return new Invocation(question, arguments, provided, isGuarded, isEnclosed, hook);
  }

  Object run(Work work) throws Throwable {
    Optional<Invocation> outer = current();
    boolean isInGuarded = outer.filter(Invocation::withholdsText).isPresent();
    CURRENT.set(new Invocation(question, arguments, provided, isGuarded, isInGuarded, beforeTool));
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
