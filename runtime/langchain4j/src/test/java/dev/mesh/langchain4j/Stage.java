package dev.mesh.langchain4j;

import com.fasterxml.jackson.databind.JsonNode;
import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.data.message.ChatMessageSerializer;
import dev.langchain4j.mcp.McpToolProvider;
import dev.langchain4j.mcp.client.DefaultMcpClient;
import dev.langchain4j.mcp.client.McpClient;
import dev.langchain4j.mcp.client.transport.http.StreamableHttpMcpTransport;
import dev.langchain4j.memory.chat.ChatMemoryProvider;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.chat.response.StreamingChatResponseHandler;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.store.memory.chat.ChatMemoryStore;
import dev.langchain4j.store.memory.chat.InMemoryChatMemoryStore;
import dev.mesh.langchain4j.ScriptedProvider.Call;
import dev.mesh.langchain4j.ScriptedProvider.Request;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The world of an agent: a provider, an MCP server and a store of sessions. The first line of a
 * question is the model's script: {@code pay:1,pay:2;mail:3} has two turns, after which the model
 * says the results. {@code say TEXT} and {@code status CODE} answer at once.
 */
final class Stage implements AutoCloseable {
  /** The calls of tools and the requests to the model, each with its step's key if it has one. */
  private final Map<String, String> effects = new LinkedHashMap<>();

  private final ScriptedProvider provider = new ScriptedProvider(Stage::answerChat);
  private final ScriptedProvider mcpServer = new ScriptedProvider(Stage::answerMcp);
  private final McpClient mcp =
      DefaultMcpClient.builder()
          .transport(StreamableHttpMcpTransport.builder().url(mcpServer.url()).build())
          .autoHealthCheck(false)
          .cacheToolList(false)
          .build();
  private final ChatModel model = ScriptedProvider.blocking(provider.url());
  private final StreamingChatModel streaming = ScriptedProvider.streaming(provider.url());

  ChatMemoryStore store = new InMemoryChatMemoryStore();
  Runnable afterEffect = () -> {};

  /** The number of effects that a step has had again. */
  int repeats;

  Stage() throws IOException {}

  /** Returns the effects so far, sorted because tools may run in parallel, and begins again. */
  List<String> takeEffects() {
    List<String> all = effects.values().stream().sorted().toList();
    effects.clear();
    repeats = 0;
    afterEffect = () -> {};
    store = new InMemoryChatMemoryStore();
    return all;
  }

  Scene bare() {
    return new Scene(Optional.empty());
  }

  Scene in(Steps steps) {
    return new Scene(Optional.of(steps));
  }

  /** The calls that differ with and without the mesh. */
  final class Scene {
    private final Optional<Steps> steps;

    private Scene(Optional<Steps> steps) {
      this.steps = steps;
    }

    <T> AiServices<T> agent(Class<T> type) {
      return steps
          .map(it -> DurableAgents.builder(type, it))
          .orElseGet(() -> AiServices.builder(type))
          .chatModel(
              new ChatModel() {
                @Override
                public ChatResponse doChat(ChatRequest request) {
                  note(request);
                  return model.chat(request);
                }
              })
          .streamingChatModel(
              new StreamingChatModel() {
                @Override
                public void doChat(ChatRequest request, StreamingChatResponseHandler handler) {
                  note(request);
                  streaming.chat(request, handler);
                }
              });
    }

    private void note(ChatRequest request) {
      effect(
          "model %s %s"
              .formatted(
                  ChatMessageSerializer.messagesToJson(request.messages()),
                  request.toolSpecifications().stream()
                      .map(ToolSpecification::toJson)
                      .sorted()
                      .toList()));
    }

    /** Notes an effect. Outside a step, this fails the task. */
    String effect(String text) {
      String key = steps.map(Steps::idempotencyKey).orElseGet(() -> UUID.randomUUID().toString());
      synchronized (effects) {
        repeats += effects.put(key + text, text) == null ? 0 : 1;
      }
      afterEffect.run();
      return text;
    }

    /** Waits for a day in handler code, and then has an effect. */
    void approve(String text) {
      steps.ifPresentOrElse(
          it -> {
            it.sleep(Duration.ofDays(1));
            Escapes.await(
                it.withId(DurableAgents.toolCallId(it))
                    .start(Step.of("approve", String.class, () -> effect(text))));
          },
          () -> effect(text));
    }

    ChatMemoryProvider sessions() {
      ChatMemoryStore own = steps.map(it -> DurableAgents.memoryStore(store, it)).orElse(store);
      return id ->
          MessageWindowChatMemory.builder().id(id).maxMessages(30).chatMemoryStore(own).build();
    }

    ToolProvider mcp() {
      return McpToolProvider.builder()
          .mcpClients(mcp)
          .toolWrapper(own ->
              AgentTool.executorOf((request, context) -> {
                effect("mcp " + request.arguments());
                return own.executeWithContext(request, context);
              }))
          .build();
    }
  }

  private static void answerChat(Request request) throws IOException {
    String script = "";
    int turn = 0;
    List<String> results = new ArrayList<>();
    for (JsonNode message : request.body().get("messages")) {
      JsonNode content = message.path("content");
      switch (message.get("role").asText()) {
        case "user" -> {
          script = content.path(0).path("text").asText(content.asText()).split("\n", -1)[0];
          turn = 0;
          results.clear();
        }
        case "assistant" -> turn++;
        default -> results.add(content.asText());
      }
    }
    String[] turns = script.split(";", -1);
    String next = turn < turns.length ? turns[turn] : "say " + String.join("|", results);
    if (next.startsWith("say ")) {
      request.say(next.substring(4));
    } else if (next.startsWith("status ")) {
      int status = Integer.parseInt(next.substring(7));
      request.status(
          status,
          status == 400 ? "too long" : "not for " + ScriptedProvider.KEY,
          status == 429 ? Map.of("Retry-After", "3600") : Map.of());
    } else {
      request.say(
          "",
          Stream.of(next.split(","))
              .map(it -> it.split(":", 2))
              .map(it -> new Call(it[0], it[1]))
              .toArray(Call[]::new));
    }
  }

  private static void answerMcp(Request request) throws IOException {
    JsonNode body = request.body();
    String town = body.at("/params/arguments/input").asText();
    String result =
        switch (body.path("method").asText()) {
          case "initialize" -> "{'protocolVersion':'2025-06-18','capabilities':{'tools':{}}}";
          case "tools/list" ->
              "{'tools':[{'name':'weather','description':'Looks outside','inputSchema':{'type':'object','properties':{'input':{'type':'string'},'units':{'type':'array','items':{'enum':['C','F'],'type':'string'}}},'required':['input']}}]}";
          default ->
              "{'content':[{'type':'text','text':'rain in %s'}],'isError':%s}"
                  .formatted(town, town.equals("0"));
        };
    String json =
        "{'jsonrpc':'2.0','id':%s,'result':%s}"
            .formatted(body.get("id"), result)
            .replace('\'', '"');
    request.status(
        body.has("id") ? 200 : 202,
        body.has("id") ? json : "",
        Map.of("Content-Type", "application/json"));
  }

  @Override
  public void close() throws IOException {
    try (provider;
        mcpServer) {
      mcp.close();
    } catch (Exception e) {
      throw new IOException(e);
    }
  }
}
