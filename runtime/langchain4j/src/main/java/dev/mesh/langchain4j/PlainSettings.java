package dev.mesh.langchain4j;

import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.guardrail.InputGuardrail;
import dev.langchain4j.guardrail.OutputGuardrail;
import dev.langchain4j.guardrail.config.InputGuardrailsConfig;
import dev.langchain4j.guardrail.config.OutputGuardrailsConfig;
import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.memory.chat.ChatMemoryProvider;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.observability.api.listener.AiServiceListener;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.tool.ToolArgumentsErrorHandler;
import dev.langchain4j.service.tool.ToolExecution;
import dev.langchain4j.service.tool.ToolProvider;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The settings that need no step, and the overloads of the others. The methods of {@code
 * AiServices} write to an internal context. So this builder has none, and passes each setting to an
 * ordinary builder.
 */
abstract class PlainSettings<T> extends AiServices<T> {
  final AiServices<T> plain;

  PlainSettings(Class<T> service) {
    super(null);
    this.plain = AiServices.builder(service);
  }

  @Override
  public AiServices<T> systemMessageProvider(Function<Object, String> provider) {
    plain.systemMessageProvider(provider);
    return this;
  }

  @Override
  public AiServices<T> systemMessageProviderWithContext(
      Function<InvocationContext, String> provider) {
    plain.systemMessageProviderWithContext(provider);
    return this;
  }

  @Override
  public AiServices<T> systemMessageTransformer(UnaryOperator<String> transformer) {
    plain.systemMessageTransformer(transformer);
    return this;
  }

  @Override
  public AiServices<T> systemMessageTransformer(
      BiFunction<String, InvocationContext, String> transformer) {
    plain.systemMessageTransformer(transformer);
    return this;
  }

  @Override
  public AiServices<T> userMessageProvider(Function<Object, String> provider) {
    plain.userMessageProvider(provider);
    return this;
  }

  @Override
  public AiServices<T> chatMemory(ChatMemory memory) {
    plain.chatMemory(memory);
    return this;
  }

  @Override
  public AiServices<T> chatMemoryProvider(ChatMemoryProvider provider) {
    plain.chatMemoryProvider(provider);
    return this;
  }

  @Override
  public AiServices<T> storeRetrievedContentInChatMemory(boolean stores) {
    plain.storeRetrievedContentInChatMemory(stores);
    return this;
  }

  @Override
  public AiServices<T> chatRequestTransformer(UnaryOperator<ChatRequest> transformer) {
    plain.chatRequestTransformer(transformer);
    return this;
  }

  @Override
  public AiServices<T> chatRequestTransformer(
      BiFunction<ChatRequest, Object, ChatRequest> transformer) {
    plain.chatRequestTransformer(transformer);
    return this;
  }

  @Override
  public AiServices<T> maxToolCallingRoundTrips(int count) {
    plain.maxToolCallingRoundTrips(count);
    return this;
  }

  @Override
  public AiServices<T> streamingBufferSize(int size) {
    plain.streamingBufferSize(size);
    return this;
  }

  @Override
  public AiServices<T> afterToolExecution(Consumer<ToolExecution> hook) {
    plain.afterToolExecution(hook);
    return this;
  }

  @Override
  public AiServices<T> hallucinatedToolNameStrategy(
      Function<ToolExecutionRequest, ToolExecutionResultMessage> strategy) {
    plain.hallucinatedToolNameStrategy(strategy);
    return this;
  }

  @Override
  public AiServices<T> toolArgumentsErrorHandler(ToolArgumentsErrorHandler handler) {
    plain.toolArgumentsErrorHandler(handler);
    return this;
  }

  @Override
  public AiServices<T> inputGuardrailsConfig(InputGuardrailsConfig config) {
    plain.inputGuardrailsConfig(config);
    return this;
  }

  @Override
  public AiServices<T> outputGuardrailsConfig(OutputGuardrailsConfig config) {
    plain.outputGuardrailsConfig(config);
    return this;
  }

  @Override
  public <I extends InputGuardrail> AiServices<T> inputGuardrailClasses(
      List<Class<? extends I>> classes) {
    plain.inputGuardrailClasses(classes);
    return this;
  }

  @Override
  public <I extends InputGuardrail> AiServices<T> inputGuardrails(List<I> guardrails) {
    plain.inputGuardrails(guardrails);
    return this;
  }

  @Override
  @SuppressWarnings("unchecked")
  public <I extends InputGuardrail> AiServices<T> inputGuardrailClasses(
      Class<? extends I>... given) {
    return inputGuardrailClasses(listOf(given));
  }

  @Override
  @SuppressWarnings("unchecked")
  public <I extends InputGuardrail> AiServices<T> inputGuardrails(I... given) {
    return inputGuardrails(listOf(given));
  }

  @Override
  @SuppressWarnings("unchecked")
  public <O extends OutputGuardrail> AiServices<T> outputGuardrailClasses(
      Class<? extends O>... given) {
    return outputGuardrailClasses(listOf(given));
  }

  @Override
  @SuppressWarnings("unchecked")
  public <O extends OutputGuardrail> AiServices<T> outputGuardrails(O... given) {
    return outputGuardrails(listOf(given));
  }

  @Override
  public AiServices<T> toolProviders(ToolProvider... providers) {
    return toolProviders(listOf(providers));
  }

  @Override
  public AiServices<T> toolProviders(Collection<ToolProvider> given) {
    if (given != null) {
      given.forEach(this::toolProvider);
    }
    return this;
  }

  @Override
  public AiServices<T> registerListeners(Collection<? extends AiServiceListener<?>> given) {
    if (given != null) {
      given.forEach(this::registerListener);
    }
    return this;
  }

  @Override
  public AiServices<T> registerListeners(AiServiceListener<?>... listeners) {
    return registerListeners(listOf(listeners));
  }

  @Override
  public AiServices<T> unregisterListeners(Collection<? extends AiServiceListener<?>> given) {
    if (given != null) {
      given.forEach(this::unregisterListener);
    }
    return this;
  }

  @Override
  public AiServices<T> unregisterListeners(AiServiceListener<?>... listeners) {
    return unregisterListeners(listOf(listeners));
  }

  private static <E> List<E> listOf(E[] given) {
    return given == null ? List.of() : Arrays.asList(given);
  }
}
