package dev.mesh.langchain4j.release05;

import dev.langchain4j.agent.tool.ReturnBehavior;
import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.exception.ToolExecutionException;
import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.service.AiServiceContext;
import dev.langchain4j.service.tool.AiServiceTool;
import dev.langchain4j.service.tool.BeforeToolExecution;
import dev.langchain4j.service.tool.DefaultToolExecutor;
import dev.langchain4j.service.tool.ToolArgumentsErrorHandler;
import dev.langchain4j.service.tool.ToolErrorContext;
import dev.langchain4j.service.tool.ToolErrorHandlerResult;
import dev.langchain4j.service.tool.ToolExecutionErrorHandler;
import dev.langchain4j.service.tool.ToolExecutionResult;
import dev.langchain4j.service.tool.ToolExecutor;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.service.tool.ToolProviderRequest;
import dev.langchain4j.service.tool.ToolProviderResult;
import dev.langchain4j.service.tool.ToolService;
import dev.mesh.langchain4j.release05.calls.CallObserver;
import dev.mesh.langchain4j.release05.calls.Changes;
import dev.mesh.langchain4j.release05.calls.Invocation;
import dev.mesh.langchain4j.release05.calls.StepState;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Steps;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs the tools of one service as steps or as handler code. The framework asks for one tool after
 * the other. For parallel tools, its first request starts the steps of the whole turn.
 *
 * <p>The application's error handlers run before the outcome is stored. So the history has the very
 * text that the model sees, also of a failure.
 */
final class ToolSteps {
  private static final int MAX_NAME_CHARS = 70;

  /** The step of a call, and whether its work has run in this run. */
  private record Started(
      Pending<byte[]> step, String call, AtomicBoolean hasRun, StepState state) {}

  private final Steps steps;
  private final CallObserver observer;
  private final AiServiceContext owner;
  private final ToolService service;
  private final boolean isParallel;
  private final Class<? extends Annotation> handlerCode;
  private final ToolArgumentsErrorHandler onBadArguments;
  private final ToolExecutionErrorHandler onFailure;
  private final Consumer<BeforeToolExecution> beforeTool;
  private final Map<String, DurableTool> fixed = new HashMap<>();

  /** The tools of each invocation that has asked a provider. The first tool of a name counts. */
  private final Map<UUID, Map<String, DurableTool>> provided = new HashMap<>();

  /** The steps that the framework has yet to ask for. A turn may have two equal requests. */
  private final IdentityHashMap<ToolExecutionRequest, Started> started = new IdentityHashMap<>();

  /** The requests of the latest response, until their steps start. */
  private List<ToolExecutionRequest> turn = List.of();

  /** The number of each open request's response, and its index there. */
  private final IdentityHashMap<ToolExecutionRequest, String> places = new IdentityHashMap<>();

  /** The number of responses to each question. */
  private final Map<String, Integer> responses = new HashMap<>();

  private BooleanSupplier mustShield = () -> false;

  ToolSteps(
      Steps steps,
      CallObserver observer,
      AiServiceContext owner,
      boolean isParallel,
      Class<? extends Annotation> handlerCode) {
    this.handlerCode = handlerCode;
    this.steps = steps;
    this.observer = observer;
    this.owner = owner;
    this.service = owner.toolService;
    this.isParallel = isParallel;
    this.onBadArguments = service.argumentsErrorHandler();
    this.onFailure = service.executionErrorHandler();
    Consumer<BeforeToolExecution> ofService =
        Objects.requireNonNullElse(service.beforeToolExecution(), it -> {});
    this.beforeTool =
        ofService.andThen(
            it -> Invocation.current().ifPresent(call -> call.beforeTool().accept(it)));
  }

  /** Replaces the service's tools, and lets the exceptions of their steps pass the framework. */
  void install(Collection<ToolProvider> providers) {
    service
        .toolExecutors()
        .forEach(
            (name, it) -> fixed.put(name, new DurableTool(name, it, service.returnBehavior(name))));
    service.toolExecutors().putAll(fixed);
    if (!service.toolExecutors().equals(fixed)) {
      throw AgentBuilder.unsupported(
          "a release of LangChain4j that calls tools outside steps",
          "use the one of the manual, or make the kind exact");
    }
    providers.forEach(it -> service.toolProvider(new DurableProvider(it)));
    service.argumentsErrorHandler((cause, context) -> rethrow(context));
    service.executionErrorHandler((cause, context) -> rethrow(context));
    service.beforeToolExecution(it -> {
      if (!started.containsKey(it.request())) {
        beforeTool.accept(it);
      }
    });
  }

  private static ToolErrorHandlerResult rethrow(ToolErrorContext context) {
    throw (RuntimeException) context.rawError();
  }

  void shieldErrorsWhile(BooleanSupplier condition) {
    mustShield = condition;
  }

  /** Returns the objects of the service's own tools, by tool. */
  Map<String, Object> objects() {
    Map<String, Object> objects = new HashMap<>();
    fixed.forEach((name, it) -> it.addObjectTo(objects));
    return objects;
  }

  /** Notes the tools that a response asks for, as far as the request has offered them. */
  void expect(ChatRequest request, ChatResponse response) {
    int number =
        responses.merge(Invocation.current().map(Invocation::question).orElse(""), 1, Integer::sum);
    List<ToolExecutionRequest> requests = response.aiMessage().toolExecutionRequests();
    for (int i = 0; i < requests.size(); i++) {
      places.put(requests.get(i), number + "." + (i + 1));
    }
    if (isParallel) {
      List<String> offered =
          request.toolSpecifications().stream().map(ToolSpecification::name).toList();
      turn = requests.stream().filter(it -> offered.contains(it.name())).toList();
    }
  }

  private void startTurn(ToolExecutionRequest first, InvocationContext context) {
    Map<String, DurableTool> tools = provided.getOrDefault(context.invocationId(), fixed);
    List<ToolExecutionRequest> requests =
        turn.stream()
            .filter(it -> tools.containsKey(it.name()) && !tools.get(it.name()).isHandlerCode)
            .toList();
    boolean isAlone = requests.size() == turn.size();
    turn = List.of();
    // The hooks may forbid a tool by throwing, or wait for approval, so they come before all
    // starts.
    for (ToolExecutionRequest request : requests) {
      if (!isSame(request, first)) {
        beforeTool.accept(
            BeforeToolExecution.builder().request(request).invocationContext(context).build());
      }
    }
    requests.forEach(it -> started.put(it, tools.get(it.name()).start(it, context, isAlone)));
  }

  @SuppressWarnings("ReferenceEquality") // equal requests of one turn are two calls
  private static boolean isSame(ToolExecutionRequest one, ToolExecutionRequest other) {
    return one == other;
  }

  private final class DurableTool implements ToolExecutor {
    private final String stepName;
    private final ToolExecutor executor;
    private final boolean isHandlerCode;

    /** The type of the result's object, if the framework may return that to its caller. */
    private final Optional<Type> resultType;

    DurableTool(String name, ToolExecutor executor, ReturnBehavior behavior) {
      String plain = name.replaceAll("[^A-Za-z0-9_-]", "_");
      this.stepName = "tool." + plain.substring(0, Math.min(plain.length(), MAX_NAME_CHARS));
      this.executor = executor;
      Optional<Method> method =
          executor instanceof DefaultToolExecutor it
              ? Optional.of(it.originalMethod())
              : Optional.empty();
      this.isHandlerCode =
          isMarked(executor.getClass())
              || method.filter(it -> isMarked(it) || isMarked(it.getDeclaringClass())).isPresent();
      this.resultType =
          method
              .map(Method::getGenericReturnType)
              .filter(it -> it != void.class)
              .filter(it -> it == String.class || behavior != ReturnBehavior.TO_LLM);
    }

    void addObjectTo(Map<String, Object> objects) {
      observer.objectOf(executor).ifPresent(it -> objects.putIfAbsent(stepName, it));
    }

    @Override
    public String execute(ToolExecutionRequest request, Object memoryId) {
      InvocationContext context = InvocationContext.builder().chatMemoryId(memoryId).build();
      return executeWithContext(request, context).resultText();
    }

    @Override
    public ToolExecutionResult executeWithContext(
        ToolExecutionRequest request, InvocationContext context) {
      try {
        startTurn(request, context);
        Started early = started.remove(request);
        return await(early == null ? start(request, context, true) : early, request);
      } catch (Error e) {
        if (mustShield.getAsBoolean()) {
          throw new ControlFlow.Shielded(e);
        }
        throw e;
      }
    }

    private ToolExecutionResult await(Started step, ToolExecutionRequest request) {
      StoredForms.Result stored;
      try {
        stored = StoredForms.readResult(StepWork.await(step.step()), resultType);
      } catch (RuntimeException e) {
        StoredForms.changesIn(e).filter(it -> !step.hasRun().get()).ifPresent(step.state()::replay);
        throw e;
      }
      if (!stored.origin().call().equals(step.call())) {
        throw new WrongVersion(
            "the call %s of the tool '%s' would get the result of the call %s; let older tasks keep their tools (steps.version tells them apart)"
                .formatted(step.call(), request.name(), stored.origin().call()));
      } else if (stored.origin().changes() != null && !step.hasRun().get()) {
        step.state().replay(stored.origin().changes());
      }
      step.state().checkVariables();
      return stored.result();
    }

    Started start(ToolExecutionRequest request, InvocationContext context, boolean isAlone) {
      String call =
          "%s/%08x"
              .formatted(
                  Objects.requireNonNullElse(places.remove(request), ""),
                  Objects.hash(request.name(), request.arguments()));
      AtomicBoolean hasRun = new AtomicBoolean();
      Optional<ChatMemory> memory =
          Optional.ofNullable(owner.chatMemoryService)
              .map(it -> it.getChatMemory(context.chatMemoryId()));
      StepState state =
          observer.stateOfTool(
              request.name(),
              executor,
              List.of(onFailure, onBadArguments),
              memory,
              context,
              isParallel);
      if (isHandlerCode) {
        byte[] outcome = HandlerTool.run(() -> run(request, context, call, Optional::empty));
        return new Started(
            steps.start(StepWork.step(stepName, () -> outcome)), call, hasRun, state);
      }
      Callable<byte[]> work =
          () -> {
            hasRun.set(true);
            Supplier<Optional<Changes>> changes = state.watch(isAlone);
            try {
              return StepWork.ofTool(request.name(), () -> run(request, context, call, changes));
            } catch (RuntimeException e) {
              changes.get().ifPresent(it -> StoredForms.attach(it, e));
              throw e;
            }
          };
      // A tool may have had its effect before it has thrown.
      return new Started(
          steps.start(StepWork.step(stepName, work).finalFailure()), call, hasRun, state);
    }

    private byte[] run(
        ToolExecutionRequest request,
        InvocationContext context,
        String call,
        Supplier<Optional<Changes>> changes) {
      ToolExecutionErrorHandler guarded =
          (cause, details) -> {
            if (!isHandlerCode && HandlerTool.isRefusal(cause)) {
              steps.warn(StepWork.misplacedCall(request.name()));
            }
            ControlFlow.passOn(details.rawError(), steps);
            if (isHandlerCode) {
              HandlerTool.checkRepeats(
                  request.name(),
                  details.rawError() instanceof ToolExecutionException
                      ? cause
                      : details.rawError());
            }
            return onFailure.handle(cause, details);
          };
      ToolExecutionResult result =
          ToolService.executeWithErrorHandling(request, executor, context, onBadArguments, guarded);
      ControlFlow.checkRunGoesOn(steps); // an executor may have turned an interrupt into a text
      String type = resultType.map(it -> StoredForms.classOf(result.result(), it)).orElse(null);
      byte[] stored =
          StoredForms.writeResult(
              request, result, new StoredForms.Origin(call, changes.get().orElse(null), type));
      if (resultType
          .filter(it -> StoredForms.changesObject(result, stored, it, observer))
          .isPresent()) {
        steps.warn(
            "the result of the tool '%s' has other types or values after it is read from JSON; declare a return type that names them, such as a record"
                .formatted(request.name()));
      }
      return stored;
    }
  }

  private boolean isMarked(AnnotatedElement element) {
    return element.isAnnotationPresent(handlerCode);
  }

  private final class DurableProvider implements ToolProvider {
    private final ToolProvider provider;

    DurableProvider(ToolProvider provider) {
      this.provider = provider;
    }

    @Override
    public ToolProviderResult provideTools(ToolProviderRequest request) {
      ToolProviderResult result = provider.provideTools(request);
      if (result == null) {
        return null;
      }
      Map<String, DurableTool> tools =
          provided.computeIfAbsent(
              request.invocationContext().invocationId(), it -> new HashMap<>(fixed));
      return new ToolProviderResult(
          result.aiServiceTools().stream().map(it -> durable(it, tools)).toList());
    }

    private AiServiceTool durable(AiServiceTool tool, Map<String, DurableTool> tools) {
      DurableTool executor =
          new DurableTool(tool.name(), tool.toolExecutor(), tool.returnBehavior());
      tools.putIfAbsent(tool.name(), executor);
      Invocation.current().ifPresent(it -> executor.addObjectTo(it.provided()));
      return tool.toBuilder().toolExecutor(executor).build();
    }

    @Override
    public boolean isDynamic() {
      return provider.isDynamic();
    }
  }
}
