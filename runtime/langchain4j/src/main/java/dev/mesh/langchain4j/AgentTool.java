package dev.mesh.langchain4j;

import dev.langchain4j.agent.tool.ReturnBehavior;
import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.agent.tool.ToolSpecifications;
import dev.langchain4j.exception.ToolArgumentsException;
import dev.langchain4j.exception.ToolExecutionException;
import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.tool.AiServiceTool;
import dev.langchain4j.service.tool.DefaultToolExecutor;
import dev.langchain4j.service.tool.ToolExecutionResult;
import dev.langchain4j.service.tool.ToolExecutor;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.failure.Refusals;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Steps;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A tool of the application, and the step for a call of it. */
final class AgentTool {
  static final ToolOptions NO_OPTIONS = (call, step) -> step;
  private static final int MAX_NAME_CHARS = 70;

  /** Carries options to the builder, which takes them off again. */
  record WithOptions(ToolExecutor own, ToolOptions options) implements ToolExecutor {
    @Override
    public String execute(ToolExecutionRequest request, Object memoryId) {
      throw Refusals.of(
          "the tool '%s' would run without its options; give it to DurableAgents.builder as it is"
              .formatted(request.name()));
    }
  }

  final ToolExecutor executor;
  private final ToolOptions options;
  private final Optional<Method> method;
  private final boolean isImmediate;

  AgentTool(AiServiceTool tool, ToolOptions ofProvider) {
    WithOptions given =
        tool.toolExecutor() instanceof WithOptions it
            ? it
            : new WithOptions(tool.toolExecutor(), NO_OPTIONS);
    this.executor = given.own();
    this.options = (call, step) -> given.options().apply(call, ofProvider.apply(call, step));
    this.method =
        executor instanceof DefaultToolExecutor it
            ? Optional.of(it.originalMethod())
            : Optional.empty();
    this.isImmediate = tool.returnBehavior() != ReturnBehavior.TO_LLM;
  }

  /** Returns the {@code @Tool} methods of an object as tools. */
  static List<AiServiceTool> findIn(Object object) {
    AiServices.builder(Runnable.class).tools(object); // throws the framework's own errors
    Class<?> type = object.getClass();
    Stream<Method> methods =
        Proxy.isProxyClass(type)
            ? Stream.of(type.getInterfaces())
                .flatMap(it -> Stream.of(it.getMethods()))
                .filter(it -> it.isAnnotationPresent(Tool.class))
                .distinct()
            : ToolSpecifications.toolSpecificationsFrom(type).stream()
                .map(it -> ToolExecutionRequest.builder().name(it.name()).build())
                .map(it -> new DefaultToolExecutor(object, it).originalMethod());
    return methods.map(it -> toolOf(object, it)).toList();
  }

  private static AiServiceTool toolOf(Object object, Method method) {
    return AiServiceTool.builder()
        .toolSpecification(ToolSpecifications.toolSpecificationFrom(method))
        .toolExecutor(
            DefaultToolExecutor.builder()
                .object(object)
                .originalMethod(method)
                .methodToInvoke(method)
                .wrapToolArgumentsExceptions(true)
                .propagateToolExecutionExceptions(true)
                .build())
        .returnBehavior(method.getAnnotation(Tool.class).returnBehavior())
        .build();
  }

  /** Returns an executor that keeps the context of a call and all parts of its result. */
  static ToolExecutor executorOf(
      BiFunction<ToolExecutionRequest, InvocationContext, ToolExecutionResult> code) {
    return new ToolExecutor() {
      @Override
      public ToolExecutionResult executeWithContext(
          ToolExecutionRequest request, InvocationContext context) {
        return code.apply(request, context);
      }

      @Override
      public String execute(ToolExecutionRequest request, Object memoryId) {
        return code.apply(request, InvocationContext.builder().chatMemoryId(memoryId).build())
            .resultText();
      }
    };
  }

  /** Returns whether a replay needs this tool itself, and not only the results of its steps. */
  static boolean isNeededInReplay(AiServiceTool given) {
    AgentTool tool = new AgentTool(given, NO_OPTIONS);
    return tool.isHandlerCode()
        || given.toolExecutor() instanceof WithOptions
        || (tool.isImmediate && tool.method.isPresent());
  }

  boolean isHandlerCode() {
    return isMarked(executor.getClass())
        || method.filter(it -> isMarked(it) || isMarked(it.getDeclaringClass())).isPresent();
  }

  private static boolean isMarked(AnnotatedElement element) {
    return element.isAnnotationPresent(HandlerCode.class);
  }

  Step<String> step(ToolExecutionRequest request, InvocationContext context, Steps steps) {
    String plain = request.name().replaceAll("[^A-Za-z0-9_-]", "_");
    String name = "tool." + plain.substring(0, Math.min(plain.length(), MAX_NAME_CHARS));
    Step<String> step =
        Step.of(name, String.class, () -> run(request, context, steps))
            .doNotRetry(ToolArgumentsException.class)
            .finalFailure(); // a tool may have had its effect before it has thrown
    try {
      return Objects.requireNonNull(options.apply(request, step), "the options have returned null");
    } catch (RuntimeException e) { // this is no failure of the tool, so the model must not hear it
      Escapes.passOn(e, steps);
      throw new WrongVersion(
          "the options of the tool '%s' have failed: %s; correct them, and retry this task"
              .formatted(request.name(), e));
    }
  }

  private String run(ToolExecutionRequest request, InvocationContext context, Steps steps)
      throws Exception {
    try {
      ToolExecutionResult result = executor.executeWithContext(request, context);
      if (result.isError()) {
        Escapes.checkRunGoesOn(steps); // an executor may have turned an interrupt into a text
      }
      return ToolResults.write(request, result);
    } catch (ToolExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      } else if (e.getCause() instanceof PermanentFailure && Escapes.hasRunEnded(steps)) {
        steps.warn(
            "a tool that is a step cannot wait, start steps or call a durable agent; give the tool '%s' @HandlerCode"
                .formatted(request.name()));
      }
      // The options of the step judge the method's own exception.
      throw method.isPresent() && e.getCause() instanceof Exception own && !isWrapper(own)
          ? own
          : e;
    }
  }

  private static boolean isWrapper(Exception failure) {
    return failure instanceof ToolExecutionException || failure instanceof ToolArgumentsException;
  }

  /** Waits for a step. The returned code gives its result, or throws as the executor has. */
  Supplier<ToolExecutionResult> await(Pending<String> step, Steps steps) {
    try {
      String stored = step.get();
      return () -> ToolResults.read(stored, method, isImmediate);
    } catch (Exception e) {
      Escapes.passOn(e, steps);
      return () -> {
        throw e instanceof RuntimeException own && (method.isEmpty() || isWrapper(own))
            ? own
            : new ToolExecutionException(e);
      };
    }
  }
}
