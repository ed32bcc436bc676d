package dev.mesh.langchain4j.release05;

import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.model.ModelProvider;
import dev.langchain4j.model.chat.Capability;
import dev.langchain4j.model.chat.ChatRequestOptions;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.request.ChatRequestParameters;
import dev.langchain4j.model.chat.response.ChatModelStreamingEvent;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.chat.response.PartialThinking;
import dev.langchain4j.model.chat.response.StreamingChatResponseHandler;
import dev.mesh.workflow.Steps;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Flow;

/**
 * The model behind the methods that return a {@code TokenStream}. It gives the framework each
 * response on the handler's thread, after its step, so {@code start()} returns when the agent is
 * done.
 */
final class StreamingModel implements StreamingChatModel {
  private record Call(
      ChatRequest request, ChatRequestOptions options, StreamingChatResponseHandler handler) {}

  private final StreamingChatModel model;
  private final ModelSteps calls;
  private final Steps steps;

  /**
   * The calls of the loop whose tools run now. The framework makes each next call from the callback
   * of the one before, and this queue keeps the stack from growing with the turns.
   */
  private Optional<Queue<Call>> loop = Optional.empty();

  StreamingModel(StreamingChatModel model, ModelSteps calls, Steps steps) {
    this.model = model;
    this.calls = calls;
    this.steps = steps;
  }

  /** Returns whether the framework is running the tools of a response. */
  boolean isDelivering() {
    return loop.isPresent();
  }

  @Override
  public void chat(
      ChatRequest request, ChatRequestOptions options, StreamingChatResponseHandler handler) {
    Call first = new Call(request, options, handler);
    List<ChatMessage> messages = request.messages();
    if (isDelivering() && messages.get(messages.size() - 1) instanceof ToolExecutionResultMessage) {
      loop.orElseThrow().add(first);
      return;
    }
    Optional<Queue<Call>> outer = loop;
    Queue<Call> queue = new ArrayDeque<>(List.of(first));
    try {
      while (!queue.isEmpty()) {
        make(queue.remove(), queue);
      }
    } finally {
      loop = outer;
    }
  }

  private void make(Call call, Queue<Call> queue) {
    try {
      ChatResponse response = calls.stream(model, call.request(), call.options());
      AiMessage message = response.aiMessage();
      loop = message.hasToolExecutionRequests() ? Optional.of(queue) : Optional.empty();
      if (message.thinking() != null && !message.thinking().isEmpty()) {
        call.handler().onPartialThinking(new PartialThinking(message.thinking()));
      }
      if (message.text() != null && !message.text().isEmpty()) {
        call.handler().onPartialResponse(message.text());
      }
      call.handler().onCompleteResponse(response);
    } catch (RuntimeException e) {
      ControlFlow.passOn(e, steps);
      call.handler().onError(e);
    }
    ControlFlow.checkRunGoesOn(steps); // the framework catches the waits of callbacks
  }

  @Override
  public Flow.Publisher<ChatModelStreamingEvent> doChat(ChatRequest request) {
    throw AgentBuilder.unsupported(
        "a method that returns a publisher", "return a TokenStream or the value itself");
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
