package dev.mesh.teams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.ConfigFactory;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A caller that speaks plain HTTP and JSON, and shares no code with the server or the libraries.
 * Bodies are written as HOCON.
 *
 * @param token empty for a caller without a token
 * @param listener gets the headers and the body of each answer
 */
record User(HttpClient http, String url, String name, String token, Consumer<String> listener) {
  static final ObjectMapper MAPPER = new ObjectMapper();

  record Answer(int status, String text, String headers) {
    JsonNode json() {
      try {
        return MAPPER.readTree(text);
      } catch (JsonProcessingException noJson) {
        return MissingNode.getInstance();
      }
    }

    /** Returns "ok", the code of an error, or "refused" for an error of MCP, which has no code. */
    String outcome() {
      JsonNode json = json().isArray() ? json().path(0) : json();
      if (json.has("jsonrpc")) {
        return json.has("error") || json.at("/result/isError").asBoolean() ? "refused" : "ok";
      }
      return status >= 400 || (json.has("error") && json.has("message"))
          ? json.path("error").asText("status " + status)
          : "ok";
    }

    Answer is(String expected) {
      assertEquals(expected, outcome(), text);
      return this;
    }

    /** Returns the content of an answer that must be a success. */
    JsonNode ok() {
      JsonNode json = is("ok").json();
      return json.has("jsonrpc") ? json.at("/result/structuredContent") : json;
    }
  }

  static ObjectNode json(String hocon) {
    return MAPPER.valueToTree(ConfigFactory.parseString(hocon).root().unwrapped());
  }

  /** Returns a text as a JSON string. */
  static String quote(String text) {
    return MAPPER.valueToTree(text).toString();
  }

  static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  User heardBy(Consumer<String> other) {
    return new User(http, url, name, token, other);
  }

  User withToken(String otherName, String other) {
    return new User(http, url, otherName, other, listener);
  }

  Answer get(String target) {
    return send("GET", target, "");
  }

  Answer delete(String target) {
    return send("DELETE", target, "");
  }

  Answer post(String target, String hocon) {
    return send("POST", target, hocon.isEmpty() ? "" : json(hocon).toString());
  }

  Answer send(String method, String target, String body, String... headers) {
    HttpRequest.Builder request =
        request(target).method(method, HttpRequest.BodyPublishers.ofString(body));
    for (int i = 0; i < headers.length; i += 2) {
      request.setHeader(headers[i], headers[i + 1]);
    }
    HttpResponse<String> it =
        http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    listener.accept(it.headers().map() + it.body());
    return new Answer(it.statusCode(), it.body(), it.headers().map().toString());
  }

  private HttpRequest.Builder request(String target) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + target))
            .timeout(Duration.ofMinutes(1))
            .header("Content-Type", "application/json");
    return token.isEmpty() ? request : request.header("Authorization", "Bearer " + token);
  }

  /** Returns the first answer that {@code /v1/live} gives for a route. */
  Answer live(String target) {
    return live(target, any -> true);
  }

  /** Follows a path until the first answer that passes the check. */
  Answer live(String target, Predicate<Answer> isLast) {
    HttpResponse<InputStream> it =
        http.sendAsync(
                request("/v1/live?it=" + encode(target)).build(),
                HttpResponse.BodyHandlers.ofInputStream())
            .join();
    try (BufferedReader lines = new BufferedReader(new InputStreamReader(it.body(), UTF_8))) {
      if (it.statusCode() != 200) {
        return new Answer(it.statusCode(), lines.readLine(), "");
      }
      Answer answer;
      do {
        String data =
            lines.lines().filter(line -> line.startsWith("data:")).findFirst().orElseThrow();
        JsonNode event = MAPPER.readTree(data.substring("data:".length()));
        answer = new Answer(event.path("status").asInt(), event.path("body").toString(), "");
      } while (!isLast.test(answer));
      return answer;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Answer tool(String tool, String hocon) {
    return tool("", tool, json(hocon));
  }

  Answer tool(String query, String tool, JsonNode arguments) {
    return mcp(query, "tools/call", json("").put("name", tool).set("arguments", arguments));
  }

  Answer mcp(String query, String method, ObjectNode params) {
    String version = "2026-07-28";
    ObjectNode extensions =
        params
            .putObject("_meta")
            .put("io.modelcontextprotocol/protocolVersion", version)
            .putObject("io.modelcontextprotocol/clientCapabilities")
            .putObject("extensions");
    if (method.startsWith("tasks/")) {
      extensions.putObject("io.modelcontextprotocol/tasks");
    }
    return send(
        "POST",
        "/mcp" + query,
        json("jsonrpc: \"2.0\", id: 1").put("method", method).set("params", params).toString(),
        "Accept",
        "application/json, text/event-stream",
        "MCP-Protocol-Version",
        version,
        "Mcp-Method",
        method,
        "Mcp-Name",
        params.path("name").asText(params.path("taskId").asText("none")));
  }

  /** Submits a task, and returns its whole id. */
  String submit(String id, String kind, String more) {
    return post("/v1/tasks", "id: %s, kind: %s, %s".formatted(quote(id), kind, more))
        .ok()
        .path("id")
        .asText();
  }

  /** Claims a task by its id, and waits until that task is ready. */
  JsonNode claim(String id) {
    JsonNode tasks = post("/v1/work", "task: %s, lease: 1h, wait: 30s".formatted(quote(id))).ok();
    assertEquals(1, tasks.size(), id);
    return tasks.get(0);
  }

  /** Sends "steps", "result" or "progress" for a claimed task. */
  Answer report(JsonNode claimed, String route, String fields) {
    return post(
        "/v1/tasks/%s/%s".formatted(claimed.path("id").asText(), route),
        "token: %s, %s".formatted(claimed.path("token"), fields));
  }

  /** Stores a large value, and returns its reference. */
  String upload(String id, String kind, String value) {
    return send("POST", "/v1/tasks/%s/values?kind=%s".formatted(id, kind), value).ok().toString();
  }

  /** Waits for the end of a task. */
  JsonNode ended(String id) {
    return get("/v1/tasks/%s?wait=30s".formatted(id)).ok();
  }
}
