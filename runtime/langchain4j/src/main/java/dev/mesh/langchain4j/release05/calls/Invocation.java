package dev.mesh.langchain4j.release05.calls;

import dev.langchain4j.service.tool.BeforeToolExecution;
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
 * @param question see {@link CallNaming}
 * @param arguments the arguments of the method
 * @param provided the objects of the tools that providers have given to this call, by tool
 * @param isGuarded whether the method has output guardrails
 * @param isEnclosed whether a method with output guardrails runs around this call
 * @param beforeTool the hook of the call's {@code TokenStream}
 */
public record Invocation(
    String question,
    List<Object> arguments,
    Map<String, Object> provided,
    boolean isGuarded,
    boolean isEnclosed,
    Consumer<BeforeToolExecution> beforeTool) {
  private static final ThreadLocal<Invocation> CURRENT = new ThreadLocal<>();

  public interface Work {
    Object run() throws Throwable;
  }

  public static Optional<Invocation> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  public static Invocation of(String question, Object[] args, boolean isGuarded) {
    List<Object> arguments = Stream.of(args == null ? new Object[0] : args).toList();
    return new Invocation(question, arguments, new HashMap<>(), isGuarded, false, it -> {});
  }

  public Invocation withHook(Consumer<BeforeToolExecution> hook) {
    return new Invocation(question, arguments, provided, isGuarded, isEnclosed, hook);
  }

  public Object run(Work work) throws Throwable {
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
  public boolean withholdsText() {
    return isGuarded || isEnclosed;
  }
}
