package dev.mesh.langchain4j;

import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.guardrail.OutputGuardrail;
import dev.langchain4j.guardrail.OutputGuardrailResult;
import dev.langchain4j.http.client.sse.HttpErrorResponseReceived;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.moderation.ModerationModel;
import dev.langchain4j.observability.api.event.AiServiceEvent;
import dev.langchain4j.observability.api.event.OutputGuardrailExecutedEvent;
import dev.langchain4j.observability.api.listener.AiServiceListener;
import dev.langchain4j.observability.api.listener.OutputGuardrailExecutedListener;
import dev.langchain4j.rag.DefaultRetrievalAugmentor;
import dev.langchain4j.rag.RetrievalAugmentor;
import dev.langchain4j.rag.content.retriever.ContentRetriever;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.tool.AiServiceTool;
import dev.langchain4j.service.tool.BeforeToolExecution;
import dev.langchain4j.service.tool.ToolExecutionErrorHandler;
import dev.langchain4j.service.tool.ToolExecutor;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.service.tool.ToolProviderResult;
import dev.langchain4j.service.tool.search.ToolSearchStrategy;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.failure.Refusals;
import dev.mesh.workflow.Steps;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** The builder of an exact run, which puts steps around all settings that touch the world. */
final class ExactBuilder<T> extends PlainSettings<T> {
  private final Class<T> service;
  private final Steps steps;
  private final Optional<String> id;
  private final ModelCalls models;
  private final ToolCalls tools;
  private Optional<ChatModel> blocking = Optional.empty();
  private Optional<StreamingChatModel> streaming = Optional.empty();
  private boolean hasGuardrails;

  ExactBuilder(Class<T> service, Steps steps, Optional<String> id) {
    super(service);
    checkRelease();
    this.service = service;
    this.steps = steps;
    this.id = id;
    this.models = new ModelCalls(steps);
    this.tools = new ToolCalls(steps);
    plain.beforeToolExecution(tools::before);
    plain.registerListener((OutputGuardrailExecutedListener) this::noteGuardedText);
    toolExecutionErrorHandler(null);
  }

  private static void checkRelease() {
    try {
      var _ = HttpErrorResponseReceived.class;
    } catch (NoClassDefFoundError e) {
      throw unsupported("a release of LangChain4j without " + e.getMessage(), "use 1.24");
    }
  }

  static PermanentFailure unsupported(String what, String remedy) {
    return Refusals.of("a durable agent cannot have %s; %s".formatted(what, remedy));
  }

  @Override
  public T build() {
    blocking
        .map(models::blocking)
        .or(() -> streaming.map(models::blockingOnStream))
        .ifPresent(plain::chatModel);
    streaming.ifPresent(it -> plain.streamingChatModel(new StreamedModel(it, models, steps)));
    return AgentProxy.of(service, new AgentProxy(service, plain.build(), steps, id, hasGuardrails));
  }

  // ---- models and retrieval

  @Override
  public AiServices<T> chatModel(ChatModel model) {
    blocking = Optional.ofNullable(model);
    return this;
  }

  @Override
  public AiServices<T> streamingChatModel(StreamingChatModel model) {
    streaming = Optional.ofNullable(model);
    return this;
  }

  @Override
  public AiServices<T> moderationModel(ModerationModel model) {
    plain.moderationModel(model == null ? null : models.moderateWith(model));
    return this;
  }

  @Override
  public AiServices<T> contentRetriever(ContentRetriever retriever) {
    return retrievalAugmentor(
        DefaultRetrievalAugmentor.builder().contentRetriever(retriever).build());
  }

  @Override
  public AiServices<T> retrievalAugmentor(RetrievalAugmentor augmentor) {
    Objects.requireNonNull(augmentor, "augmentor");
    plain.retrievalAugmentor(request ->
        Forms.readRetrieval(
            AgentCall.current(steps)
                .step("retrieve", () -> Forms.writeRetrieval(augmentor.augment(request)))));
    return this;
  }

  // ---- tools

  @Override
  public AiServices<T> tools(Collection<Object> objects) {
    return tools(objects.stream().flatMap(it -> AgentTool.findIn(it).stream()).toList());
  }

  @Override
  public AiServices<T> tools(List<AiServiceTool> given) {
    plain.tools(given.stream().map(tools::add).toList());
    return this;
  }

  @Override
  public AiServices<T> tools(Map<ToolSpecification, ToolExecutor> given) {
    return tools(new ToolProviderResult(given).aiServiceTools());
  }

  @Override
  @SuppressWarnings("deprecation")
  public AiServices<T> tools(Map<ToolSpecification, ToolExecutor> given, Set<String> immediate) {
    return tools(
        ToolProviderResult.builder()
            .addAll(given)
            .immediateReturnToolNames(immediate)
            .build()
            .aiServiceTools());
  }

  @Override
  public AiServices<T> toolProvider(ToolProvider provider) {
    plain.toolProvider(provider == null ? null : ProvidedTools.around(provider, tools, steps));
    return this;
  }

  @Override
  public AiServices<T> toolSearchStrategy(ToolSearchStrategy strategy) {
    plain.toolSearchStrategy(new ToolSearch(Objects.requireNonNull(strategy, "strategy"), steps));
    return this;
  }

  @Override
  public AiServices<T> executeToolsConcurrently() {
    tools.isParallel = true;
    return this;
  }

  @Override
  public AiServices<T> executeToolsConcurrently(Executor executor) {
    if (executor != null) {
      throw unsupported("an executor for tools", "call executeToolsConcurrently() without one");
    }
    return executeToolsConcurrently();
  }

  @Override
  public AiServices<T> compensateOnToolErrors(boolean compensates) {
    if (compensates) {
      throw unsupported(
          "compensateOnToolErrors", "give the tools an undo with DurableAgents.withOptions");
    }
    return this;
  }

  @Override
  public AiServices<T> beforeToolExecution(Consumer<BeforeToolExecution> hook) {
    tools.beforeTool = Objects.requireNonNullElse(hook, it -> {});
    return this;
  }

  @Override
  public AiServices<T> toolExecutionErrorHandler(ToolExecutionErrorHandler handler) {
    ToolExecutionErrorHandler own =
        handler == null ? ToolExecutionErrorHandler.sendExceptionMessageToLlm() : handler;
    plain.toolExecutionErrorHandler((cause, details) -> {
      Escapes.passOn(details.rawError(), steps);
      return own.handle(cause, details);
    });
    return this;
  }

  // ---- listeners and guardrails

  @Override
  public <I extends AiServiceEvent> AiServices<T> registerListener(AiServiceListener<I> listener) {
    plain.registerListener(new Escapes.Listener<>(listener, steps));
    return this;
  }

  @Override
  public <I extends AiServiceEvent> AiServices<T> unregisterListener(
      AiServiceListener<I> listener) {
    plain.unregisterListener(new Escapes.Listener<>(listener, steps));
    return this;
  }

  @Override
  public <O extends OutputGuardrail> AiServices<T> outputGuardrails(List<O> given) {
    hasGuardrails |= given != null && !given.isEmpty();
    plain.outputGuardrails(given);
    return this;
  }

  @Override
  public <O extends OutputGuardrail> AiServices<T> outputGuardrailClasses(
      List<Class<? extends O>> given) {
    hasGuardrails |= given != null && !given.isEmpty();
    plain.outputGuardrailClasses(given);
    return this;
  }

  private void noteGuardedText(OutputGuardrailExecutedEvent event) {
    OutputGuardrailResult result = event.result();
    String text =
        result.hasRewrittenResult()
            ? result.successfulText()
            : event.request().responseFromLLM().aiMessage().text();
    AgentCall.current(steps).guardedText =
        Optional.ofNullable(text).filter(it -> result.isSuccess());
  }
}
