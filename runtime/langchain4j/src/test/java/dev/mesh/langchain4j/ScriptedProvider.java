package dev.mesh.langchain4j;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.listener.ChatModelListener;
import dev.langchain4j.model.openai.OpenAiChatModel;
import dev.langchain4j.model.openai.OpenAiStreamingChatModel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A server on loopback that speaks OpenAI's chat protocol, and answers as a script says. */
final class ScriptedProvider implements AutoCloseable {
  static final String KEY = "sk-test-0123456789";
  private static final ObjectMapper JSON = new ObjectMapper();

  interface Script {
    void answer(Request request) throws Exception;
  }

  record Call(String tool, String input) {}

  final List<JsonNode> requests = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  ScriptedProvider(Script script) throws IOException {
    System.setProperty("sun.net.httpserver.nodelay", "true");
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext(
        "/",
        exchange -> {
          JsonNode body = JSON.readTree(exchange.getRequestBody());
          requests.add(body);
          try {
            script.answer(new Request(exchange, body, requests.size()));
          } catch (Exception e) {
            throw new IOException(e); // the server drops the connection
          }
          exchange.close();
        });
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  static ChatModel blocking(String url, ChatModelListener... listeners) {
    return OpenAiChatModel.builder()
        .listeners(List.of(listeners))
        .baseUrl(url)
        .apiKey(KEY)
        .modelName("scripted")
        .returnThinking(true)
        .sendThinking(true)
        .httpClientBuilder(DurableAgents.httpClient())
        .build();
  }

  static StreamingChatModel streaming(String url) {
    return OpenAiStreamingChatModel.builder()
        .baseUrl(url)
        .apiKey(KEY)
        .modelName("scripted")
        .returnThinking(true)
        .sendThinking(true)
        .httpClientBuilder(DurableAgents.httpClient())
        .build();
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }

  /**
   * A request and the ways to answer it.
   *
   * @param number counts the server's requests from 1
   */
  record Request(HttpExchange exchange, JsonNode body, int number) {
    /** Returns the number of the model's earlier responses in this conversation. */
    int turn() {
      return (int)
          body.path("messages").findValuesAsText("role").stream()
              .filter("assistant"::equals)
              .count();
    }

    boolean isStream() {
      return body.path("stream").asBoolean();
    }

    /** Returns the texts of all tool results so far. */
    String results() {
      List<String> texts = new ArrayList<>();
      for (JsonNode message : body.path("messages")) {
        if (message.has("tool_call_id")) {
          texts.add(message.path("content").asText());
        }
      }
      return String.join("|", texts);
    }

    void status(int status, String text, Map<String, String> headers) throws IOException {
      headers.forEach(exchange.getResponseHeaders()::add);
      exchange.sendResponseHeaders(status, 0);
      write(text);
    }

    /** Answers with reasoning, a text and calls, whose ids begin at call_0 in every turn. */
    void say(String text, Call... calls) throws IOException {
      ObjectNode message = JSON.createObjectNode().put("role", "assistant");
      message.put("reasoning_content", "thought " + turn());
      for (int i = 0; i < calls.length; i++) {
        message
            .withArray("tool_calls")
            .addObject()
            .put("index", i)
            .put("id", "call_" + i)
            .put("type", "function")
            .putObject("function")
            .put("name", calls[i].tool())
            .put("arguments", JSON.createObjectNode().put("input", calls[i].input()).toString());
      }
      String finish = calls.length == 0 ? "stop" : "tool_calls";
      if (isStream()) {
        begin(text.substring(0, text.length() / 2));
        message.put("content", text.substring(text.length() / 2));
        write("data: %s\n\ndata: [DONE]\n\n".formatted(response("delta", message, finish)));
      } else {
        message
            .put("content", text)
            .findParents("index")
            .forEach(it -> ((ObjectNode) it).remove("index"));
        status(200, response("message", message, finish).toString(), Map.of());
      }
    }

    /** Sends the beginning of a stream. */
    void begin(String text) throws IOException {
      ObjectNode chunk = response("delta", JSON.createObjectNode().put("content", text), null);
      status(200, "data: %s\n\n".formatted(chunk), Map.of("Content-Type", "text/event-stream"));
    }

    void write(String text) throws IOException {
      exchange.getResponseBody().write(text.getBytes(UTF_8));
      exchange.getResponseBody().flush();
    }

    private ObjectNode response(String field, ObjectNode message, String finish) {
      ObjectNode response =
          JSON.createObjectNode().put("id", "r" + number).put("model", "scripted");
      response.put("created", Instant.now().getEpochSecond());
      response
          .putArray("choices")
          .addObject()
          .put("index", 0)
          .put("finish_reason", finish)
          .set(field, message);
      if (finish != null) {
        response
            .putObject("usage")
            .put("prompt_tokens", 3)
            .put("completion_tokens", 4)
            .put("total_tokens", 7);
      }
      return response;
    }
  }
}
