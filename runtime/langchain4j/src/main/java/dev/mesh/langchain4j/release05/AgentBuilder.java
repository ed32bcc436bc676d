package dev.mesh.langchain4j.release05;

import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.memory.chat.ChatMemoryProvider;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.service.tool.search.ToolSearchStrategy;
import dev.mesh.langchain4j.release05.calls.CallObserver;
import dev.mesh.task.PermanentFailure;
import dev.mesh.workflow.Steps;
import java.lang.annotation.Annotation;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Collects the settings as LangChain4j does, and puts steps around the models and the tools. */
public final class AgentBuilder<T> extends AiServices<T> {
  private final Class<T> service;
  private final GuardedContext guarded;
  private final Steps steps;
  private final Class<? extends Annotation> handlerCode;
  private final CallObserver observer;
  private final Set<ToolProvider> providers = new LinkedHashSet<>();
  private Optional<ChatMemory> memory = Optional.empty();
  private boolean isParallel;
  private boolean isWrapped;

  /** Returns a builder whose tools run as handler code if they have this annotation. */
  public static <T> AiServices<T> of(
      Class<T> service, Steps steps, Class<? extends Annotation> handlerCode) {
    return fitting(
        () -> new AgentBuilder<>(service, new GuardedContext(service, steps), steps, handlerCode));
  }

  /** Runs code that needs the internals of LangChain4j 1.24. */
  private static <R> R fitting(Supplier<R> code) {
    try {
      return code.get();
    } catch (IncompatibleClassChangeError e) {
      throw new LinkageError(
          "a durable agent cannot have this release of LangChain4j (%s); use the one of the manual, or make the kind exact"
              .formatted(e),
          e);
    }
  }

  private AgentBuilder(
      Class<T> service,
      GuardedContext guarded,
      Steps steps,
      Class<? extends Annotation> handlerCode) {
    super(guarded);
    this.handlerCode = handlerCode;
    this.service = service;
    this.guarded = guarded;
    this.steps = steps;
    this.observer = new StateObserver(steps, ControlFlow::forHandler);
  }

  /** Turns on parallel steps. The framework itself stays on the handler's thread. */
  @Override
  public AiServices<T> executeToolsConcurrently() {
    isParallel = true;
    return this;
  }

  @Override
  public AiServices<T> executeToolsConcurrently(Executor executor) {
    throw unsupported("an executor for tools", "call executeToolsConcurrently() without one");
  }

  @Override
  public AiServices<T> toolSearchStrategy(ToolSearchStrategy strategy) {
    throw unsupported("a search for tools", "choose the tools in a step, or make the kind exact");
  }

  @Override
  public AiServices<T> compensateOnToolErrors(boolean compensates) {
    if (compensates) {
      throw unsupported(
          "compensateOnToolErrors",
          "compensate in steps of the handler, or make the kind exact and give the tools an undo");
    }
    return this;
  }

  @Override
  public AiServices<T> toolProvider(ToolProvider provider) {
    return toolProviders(Stream.ofNullable(provider).toList());
  }

  @Override
  public AiServices<T> toolProviders(ToolProvider... given) {
    return toolProviders(List.of(given));
  }

  @Override
  public AiServices<T> toolProviders(Collection<ToolProvider> given) {
    providers.addAll(given);
    return this;
  }

  @Override
  public AiServices<T> chatMemory(ChatMemory given) {
    memory = Optional.ofNullable(given);
    return super.chatMemory(given);
  }

  @Override
  public AiServices<T> chatMemoryProvider(ChatMemoryProvider provider) {
    memory = Optional.empty();
    return super.chatMemoryProvider(
        provider == null ? null : id -> Memories.checked(provider.get(id), steps, observer));
  }

  @Override
  public T build() {
    return fitting(this::wrap);
  }

  private T wrap() {
    if (isWrapped) {
      throw unsupported(
          "a second call of build()",
          "take a new builder for each service, or make the kind exact");
    } else if (context.retrievalAugmentor != null) {
      throw unsupported("a retriever", "retrieve in a step or in a tool, or make the kind exact");
    } else if (context.moderationModel != null) {
      throw unsupported("a moderation model", "moderate in a step, or make the kind exact");
    }
    isWrapped = true;
    memory.ifPresent(it -> Memories.checked(it, steps, observer));
    ToolSteps tools = new ToolSteps(steps, observer, context, isParallel, handlerCode);
    tools.install(providers);
    ModelSteps calls = new ModelSteps(steps, observer, tools, guarded::withholdsText);
    StreamingChatModel streaming = context.streamingChatModel;
    if (context.chatModel != null) {
      context.chatModel = BlockingModel.of(context.chatModel, calls);
    } else if (streaming != null) {
      context.chatModel = BlockingModel.ofStreaming(streaming, calls);
    }
    if (streaming != null) {
      StreamingModel model = new StreamingModel(streaming, calls, steps);
      tools.shieldErrorsWhile(model::isDelivering);
      context.streamingChatModel = model;
    }
    return ServiceProxy.around(
        service, AiServices.<T>builder(context).build(), context, steps, Question::of);
  }

  static PermanentFailure unsupported(String what, String remedy) {
    return new PermanentFailure("a durable agent cannot have %s; %s".formatted(what, remedy));
  }
}
