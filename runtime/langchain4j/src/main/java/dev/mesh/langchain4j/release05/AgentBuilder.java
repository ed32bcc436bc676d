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
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** Collects the settings as LangChain4j does, and puts steps around the models and the tools. */
final class AgentBuilder<T> extends AiServices<T> {
  private final Class<T> service;
  private final GuardedContext guarded;
  private final Steps steps;
  private final CallObserver observer;
  private final Set<ToolProvider> providers = new LinkedHashSet<>();
  private Optional<ChatMemory> memory = Optional.empty();
  private boolean isParallel;
  private boolean isWrapped;

  AgentBuilder(Class<T> service, Steps steps) {
    this(service, new GuardedContext(service, steps), steps);
  }

  private AgentBuilder(Class<T> service, GuardedContext guarded, Steps steps) {
    super(guarded);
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
    throw unsupported("a search for tools", "choose the tools in a step");
  }

  @Override
  public AiServices<T> compensateOnToolErrors(boolean compensates) {
    if (compensates) {
      throw unsupported("compensateOnToolErrors", "compensate in steps of the handler");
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
    if (isWrapped) {
      throw unsupported("a second call of build()", "take a new builder for each service");
    } else if (context.retrievalAugmentor != null) {
      throw unsupported("a retriever", "retrieve in a step or in a tool");
    } else if (context.moderationModel != null) {
      throw unsupported("a moderation model", "moderate in a step");
    }
    isWrapped = true;
    memory.ifPresent(it -> Memories.checked(it, steps, observer));
    ToolSteps tools = new ToolSteps(steps, observer, context, isParallel);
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
