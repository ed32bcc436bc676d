package dev.mesh.langchain4j;

import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.model.ModelProvider;
import dev.langchain4j.model.chat.Capability;
import dev.langchain4j.model.chat.ChatRequestOptions;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.request.ChatRequestParameters;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.chat.response.PartialThinking;
import dev.langchain4j.model.chat.response.StreamingChatResponseHandler;
import dev.mesh.workflow.Steps;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The model behind a {@code TokenStream}. It gives the framework each response on the handler's
 * thread, after its step, so {@code start()} returns when the agent is done.
 */
record StreamedModel(StreamingChatModel model, ModelCalls calls, Steps steps)
    implements StreamingChatModel {

  /**
   * The turns of one stream. The framework begins each turn in the callback of the one before, and
   * this queue keeps the stack from growing.
   */
  static final class Loop {
    private final Queue<Runnable> turns = new ArrayDeque<>();
    private Optional<AiMessage> delivering = Optional.empty();
  }

  @Override
  public void chat(
      ChatRequest request, ChatRequestOptions options, StreamingChatResponseHandler handler) {
    AgentCall call = AgentCall.current(steps);
    Loop loop = call.stream;
    Supplier<ChatResponse> step = () -> calls.stream(model, request, options);
    if (loop.delivering.filter(it -> !it.hasToolExecutionRequests()).isPresent()) {
      handler.onCompleteResponse(step.get()); // a guardrail asks again, and waits for the answer
      return;
    }
    loop.turns.add(() -> deliver(step, handler, call));
    while (loop.delivering.isEmpty() && !loop.turns.isEmpty()) {
      loop.turns.remove().run();
    }
  }

  private void deliver(
      Supplier<ChatResponse> step, StreamingChatResponseHandler handler, AgentCall call) {
    try {
      ChatResponse response = step.get();
      AiMessage message = response.aiMessage();
      call.stream.delivering = Optional.of(message);
      if (message.thinking() != null && !message.thinking().isEmpty()) {
        handler.onPartialThinking(new PartialThinking(message.thinking()));
      }
      if (message.text() != null && !message.text().isEmpty()) {
        handler.onPartialResponse(message.text());
      }
      handler.onCompleteResponse(response);
    } catch (RuntimeException e) {
      Escapes.passOn(e, steps);
      call.hasFailed = true;
      handler.onError(e);
    } finally {
      call.stream.delivering = Optional.empty();
    }
  }

  @Override
  public ChatRequestParameters defaultRequestParameters() {
    return model.defaultRequestParameters();
  }

  @Override
  public ModelProvider provider() {
    return model.provider();
  }

  @Override
  public Set<Capability> supportedCapabilities() {
    return model.supportedCapabilities();
  }
}
