package dev.mesh.langchain4j;

import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.data.message.TextContent;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.model.ModelProvider;
import dev.langchain4j.model.chat.Capability;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.ChatRequestOptions;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.request.ChatRequestParameters;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.moderation.Moderation;
import dev.langchain4j.model.moderation.ModerationModel;
import dev.langchain4j.model.output.Response;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.Moderate;
import dev.mesh.langchain4j.provider.StreamCollector;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Steps;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Makes each call of a model a step, which emits the text and stores the response. */
final class ModelCalls {
  private interface Ask {
    ChatResponse run(Consumer<String> readers) throws Exception;
  }

  /** The work of a step. The test kit compares its prompt between runs, and no history has it. */
  private record Work(String prompt, Callable<byte[]> body) implements Callable<byte[]> {
    @Override
    public byte[] call() throws Exception {
      return body.call();
    }
  }

  private record Blocking(
      BiFunction<ChatRequest, ChatRequestOptions, ChatResponse> step,
      Consumer<ChatRequest> check,
      ChatRequestParameters defaultRequestParameters,
      ModelProvider provider,
      Set<Capability> supportedCapabilities)
      implements ChatModel {
    @Override
    public ChatResponse chat(ChatRequest request, ChatRequestOptions options) {
      check.accept(request);
      return step.apply(request, options);
    }
  }

  private final Steps steps;
  private Optional<ModerationModel> moderator = Optional.empty();

  ModelCalls(Steps steps) {
    this.steps = steps;
  }

  ChatModel blocking(ChatModel model) {
    return new Blocking(
        (request, options) -> ask(model, request, options),
        this::moderate,
        model.defaultRequestParameters(),
        model.provider(),
        model.supportedCapabilities());
  }

  ChatModel blockingOnStream(StreamingChatModel model) {
    return new Blocking(
        (request, options) -> stream(model, request, options),
        this::moderate,
        model.defaultRequestParameters(),
        model.provider(),
        model.supportedCapabilities());
  }

  /**
   * Moderates in a step before the first turn. The framework would do so on another thread, so it
   * gets the returned model, which flags nothing.
   */
  ModerationModel moderateWith(ModerationModel model) {
    moderator = Optional.of(model);
    return new ModerationModel() {
      @Override
      public Response<Moderation> moderate(List<ChatMessage> messages) {
        return Response.from(Moderation.notFlagged());
      }
    };
  }

  private void moderate(ChatRequest request) {
    AgentCall call = AgentCall.current(steps);
    if (call.turn == 0 && call.method.isAnnotationPresent(Moderate.class)) {
      byte[] verdict =
          call.step(
              "moderate",
              () ->
                  Forms.writeModeration(
                      moderator
                          .orElseThrow()
                          .moderate(AiServices.removeToolMessages(request.messages()))
                          .content()));
      AiServices.verifyModerationIfNeeded(
          CompletableFuture.completedFuture(Forms.readModeration(verdict)));
    }
  }

  private ChatResponse ask(ChatModel model, ChatRequest request, ChatRequestOptions options) {
    return step(
        request,
        readers -> {
          ChatResponse response = model.chat(request, options);
          readers.accept(Objects.requireNonNullElse(response.aiMessage().text(), ""));
          return response;
        });
  }

  ChatResponse stream(StreamingChatModel model, ChatRequest request, ChatRequestOptions options) {
    return step(request, readers -> StreamCollector.collect(model, request, options, readers));
  }

  private ChatResponse step(ChatRequest request, Ask ask) {
    AgentCall call = AgentCall.current(steps);
    call.turn++;
    Callable<byte[]> body =
        () -> {
          Consumer<String> emitter = steps.emitter();
          Consumer<String> readers =
              text -> StreamCollector.emitInParts(call.withholdsText ? "" : text, emitter);
          return Forms.writeResponse(ModelRetries.tryOnce(() -> ask.run(readers)));
        };
    Step<byte[]> step =
        Step.of("model", byte[].class, new Work(promptOf(request.messages()), body));
    ChatResponse response = Forms.readResponse(ModelRetries.run(steps, call.idOfTurn(), step));
    call.tools = new ToolCalls.Turn(response.aiMessage().toolExecutionRequests());
    return response;
  }

  /** Returns the number of messages, the first text, and the texts since the last response. */
  private static String promptOf(List<ChatMessage> messages) {
    int from = messages.size();
    while (from > 1 && !(messages.get(from - 1) instanceof AiMessage)) {
      from--;
    }
    return Stream.concat(
            Stream.of(messages.get(0)), messages.subList(from, messages.size()).stream())
        .map(ModelCalls::textOf)
        .collect(Collectors.joining(" | ", messages.size() + " messages: ", ""));
  }

  private static String textOf(ChatMessage message) {
    return switch (message.type()) {
      case SYSTEM -> ((SystemMessage) message).text();
      case USER -> textOf(((UserMessage) message).contents());
      case TOOL_EXECUTION_RESULT -> textOf(((ToolExecutionResultMessage) message).contents());
      default -> "";
    };
  }

  private static String textOf(List<?> contents) {
    return contents.stream()
        .map(it -> it instanceof TextContent text ? text.text() : "(file)")
        .collect(Collectors.joining(" "));
  }
}
