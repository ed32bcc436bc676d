package dev.mesh.langchain4j.release05;

import dev.langchain4j.model.ModelProvider;
import dev.langchain4j.model.chat.Capability;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.ChatRequestOptions;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.request.ChatRequestParameters;
import dev.langchain4j.model.chat.response.ChatResponse;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** The model behind a service's blocking methods. The real model and its listeners run in steps. */
record BlockingModel(
    BiFunction<ChatRequest, ChatRequestOptions, ChatResponse> step,
    ChatRequestParameters defaultRequestParameters,
    ModelProvider provider,
    Set<Capability> supportedCapabilities)
    implements ChatModel {

  static ChatModel of(ChatModel model, ModelSteps calls) {
    return new BlockingModel(
        (request, options) -> calls.ask(model, request, options),
        model.defaultRequestParameters(),
        model.provider(),
        model.supportedCapabilities());
  }

  static ChatModel ofStreaming(StreamingChatModel model, ModelSteps calls) {
    return new BlockingModel(
        (request, options) -> calls.stream(model, request, options),
        model.defaultRequestParameters(),
        model.provider(),
        model.supportedCapabilities());
  }

  @Override
  public ChatResponse chat(ChatRequest request, ChatRequestOptions options) {
    return step.apply(request, options);
  }

  @Override
  public CompletableFuture<ChatResponse> doChatAsync(ChatRequest request) {
    throw AgentBuilder.unsupported("a method that returns a future", "return the value itself");
  }
}
