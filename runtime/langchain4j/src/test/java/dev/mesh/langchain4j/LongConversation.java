package dev.mesh.langchain4j;

import static dev.mesh.testing.Patience.scaledSeconds;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.TokenStream;
import dev.langchain4j.service.tool.ToolExecutionErrorHandler;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.URLConnection;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The agent of {@link KilledWorkerTest}, which runs with and without the mesh, and its worker. */
final class LongConversation {
  static final String PROMPT = "You are the agent of a long test. ".repeat(20);
  static final String LAST_WORD = "goodbye";
  static final Signal<String> APPROVAL = Signal.of("approval", String.class);

  interface Assistant {
    String chat(String question);

    TokenStream stream(String question);
  }

  /** Tools that report each call to the server. */
  record Tools(String url, Optional<Steps> steps) {
    @Tool
    public Map<String, String> lookUp(String input) throws IOException {
      return Map.of(input, report(input));
    }

    @Tool
    public String fail(String input) throws IOException {
      throw new IllegalStateException("no luck with " + report(input));
    }

    @Tool
    @HandlerCode
    public String approve(String input) throws Exception {
      if (steps.isEmpty()) {
        return "approved " + input;
      }
      steps.get().withId(input).step("ask", String.class, () -> report(input));
      steps.get().sleep(Duration.ofMillis(50)); // ends the run even if the signal is there
      return steps.get().signal(APPROVAL);
    }

    private String report(String input) throws IOException {
      URLConnection connection = URI.create(url).toURL().openConnection();
      connection.setDoOutput(true);
      connection.getOutputStream().write("{\"tool\":\"%s\"}".formatted(input).getBytes(UTF_8));
      try (InputStream answer = connection.getInputStream()) {
        return new String(answer.readAllBytes(), UTF_8);
      }
    }
  }

  private LongConversation() {}

  static Kind<String, String> kind(boolean isExact) {
    Kind<String, String> kind =
        Kind.of("conversation-" + isExact, String.class, String.class)
            .retries(30)
            .backoff(Duration.ofMillis(1), Duration.ofMillis(1));
    return isExact ? kind.exact() : kind;
  }

  /** Asks until the model says its last word. Each answer says how to ask the next question. */
  static String talk(
      AiServices<Assistant> builder, ChatModel model, StreamingChatModel streaming, Tools tools) {
    Assistant assistant =
        builder
            .chatModel(model)
            .streamingChatModel(streaming)
            .systemMessage(PROMPT)
            .chatMemory(MessageWindowChatMemory.withMaxMessages(10_000))
            .tools(tools)
            .executeToolsConcurrently()
            .toolExecutionErrorHandler(ToolExecutionErrorHandler.sendExceptionMessageToLlm())
            .build();
    String answer = "hello";
    while (!answer.contains(LAST_WORD)) {
      String question = "a question about " + answer;
      answer =
          answer.contains("stream") ? join(assistant.stream(question)) : assistant.chat(question);
    }
    return answer;
  }

  static String join(TokenStream stream) {
    CompletableFuture<String> end = new CompletableFuture<>();
    stream
        .onCompleteResponse(it -> end.complete(it.aiMessage().text()))
        .onError(end::completeExceptionally)
        .start();
    return end.join();
  }

  /**
   * Takes the URLs of the peer and of the provider, and whether the kind is exact. Works until its
   * input is closed.
   */
  public static void main(String[] args) throws IOException {
    ChatModel model = ScriptedProvider.blocking(args[1]);
    StreamingChatModel streaming = ScriptedProvider.streaming(args[1]);
    WorkerOptions options = WorkerOptions.DEFAULT.sessionTimeout(scaledSeconds(2));
    try (Workflows workflows = RemoteWorkflows.of(RemoteMesh.at(args[0]), options)) {
      workflows.handle(
          kind(Boolean.parseBoolean(args[2])),
          (url, steps) ->
              talk(
                  DurableAgents.builder(Assistant.class, steps),
                  model,
                  streaming,
                  new Tools(url, Optional.of(steps))));
      System.in.transferTo(OutputStream.nullOutputStream());
    }
  }
}
