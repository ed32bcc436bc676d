package dev.mesh.surface;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Sends requests to a peer, and writes down what the peer accepts and answers. It knows nothing of
 * the server but HTTP. Each request and answer must also fit the {@link Contract}.
 *
 * <p>A request is written like {@code GET /v1/tasks/{id=t1}?wait=1s}, and JSON has single quotes.
 * Before a request, the recorder sends an unknown parameter or field, because the refusal names all
 * the known ones.
 */
final class RouteRecorder {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)=([^}]*)}");
  private static final String UNKNOWN = "zzzzzzzzzzzz";
  private static final Pattern KNOWN = Pattern.compile(UNKNOWN + "'; there (?:are|is only) (.*)");
  private static final Pattern HEADERS = Pattern.compile("etag|retry-after|mesh-(?!api).*");

  private final String url;
  private final Set<String> lines;
  private final Contract contract;

  RouteRecorder(String url, Set<String> lines, Contract contract) {
    this.contract = contract;
    this.url = url;
    this.lines = lines;
  }

  Call call(String request) {
    return new Call(request);
  }

  /** Sends a request that must be answered with 200. */
  JsonNode ok(String request) {
    return call(request).expect(200);
  }

  JsonNode ok(String request, String json) {
    return call(request).json(json).expect(200);
  }

  /** A status, and the body if it is JSON. */
  record Answer(int status, JsonNode json) {}

  /** One request. */
  final class Call {
    private final String method;
    private final String target;
    private final String route;
    private final Contract.Operation operation;
    private final Map<String, String> headers = new TreeMap<>();
    private String type = "application/json";
    private String body = "";
    private boolean isJson;
    private String lastEvent = "";
    private String opaqueField = "";

    private Call(String request) {
      String[] parts = request.split(" ", 2);
      method = parts[0];
      target = PLACEHOLDER.matcher(parts[1]).replaceAll("$2");
      route = PLACEHOLDER.matcher(request).replaceAll("{$1}").split("\\?", 2)[0];
      operation = contract.operation(route);
    }

    Call json(String json) {
      isJson = true;
      return body("application/json", json);
    }

    /** Sets a body whose content is not recorded. */
    Call body(String contentType, String text) {
      type = contentType;
      body = text.replace('\'', '"');
      return this;
    }

    Call header(String name, String value) {
      headers.put(name, value);
      note("request header " + name.toLowerCase(Locale.ROOT));
      return this;
    }

    /** Records only the type of a field whose content depends on timing. */
    Call opaque(String field) {
      opaqueField = field;
      return this;
    }

    /** Closes an endless stream after the first event with this name. */
    Call until(String event) {
      lastEvent = event;
      return this;
    }

    /** Sends the request, and returns the answer if it is one JSON value. */
    JsonNode expect(int status) {
      if (status < 400) {
        assertEquals(List.of(), faults(), method + " " + target + " " + body);
        try {
          recordRequest();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
      Answer answer = exchange();
      assertEquals(status, answer.status(), method + " " + target + ": " + answer.json());
      return answer.json();
    }

    /** Returns why the contract does not allow the request. */
    List<String> faults() {
      return operation.faultsOfRequest(target, headers, type, body);
    }

    /** Sends the request, whatever its answer is. */
    Answer exchange() {
      try {
        HttpResponse<InputStream> response = send(target, body);
        try (InputStream in = response.body()) {
          int status = response.statusCode();
          return new Answer(status, recordAnswer(response, in, it -> note(status + " " + it)));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private void recordRequest() throws IOException {
      lines.add(route);
      String[] query = target.split("\\?", 2);
      if (query.length > 1 && !route.endsWith("/live")) { // whose parameters have any name
        Stream.of(query[1].split("&")).forEach(it -> note("query " + it.split("=", 2)[0]));
      }
      if (query.length > 1 || method.equals("GET")) {
        String unknown = (query.length > 1 ? "&" : "?") + UNKNOWN + "=1";
        known(target + unknown, body).forEach(name -> note("query " + name));
      }
      if (!body.isEmpty() && type.startsWith("application/")) {
        note("request type " + type);
      }
      if (isJson) {
        JsonShape.describe(JsonShape.parse(body), field -> note("request " + field));
      }
      // A task with an unknown field is accepted, and its answer has a warning as a new item.
      if (isJson && !route.equals("POST /v1/tasks")) {
        List<String> fields = known(target, "{\"%s\":1,%s".formatted(UNKNOWN, body.substring(1)));
        fields.forEach(name -> note("request field " + name));
        if (!fields.isEmpty()) {
          assertEquals(operation.requestFields(), Set.copyOf(fields), route);
        }
      }
    }

    private List<String> known(String path, String content) throws IOException {
      HttpResponse<InputStream> response = send(path, content);
      try (InputStream in = response.body()) {
        Matcher names =
            KNOWN.matcher(
                response.statusCode() == 400
                    ? JsonShape.parse(text(in)).path("message").asText()
                    : "");
        return names.find() ? List.of(names.group(1).split(", ")) : List.of();
      }
    }

    private JsonNode recordAnswer(HttpResponse<?> response, InputStream in, Consumer<String> notes)
        throws IOException {
      String answerType = response.headers().firstValue("Content-Type").orElse("").split(";", 2)[0];
      Consumer<String> check = operation.checkAnswer(response, answerType);
      if (!answerType.isEmpty()) {
        notes.accept("type " + answerType);
      }
      response.headers().map().keySet().stream()
          .map(name -> name.toLowerCase(Locale.ROOT))
          .filter(HEADERS.asMatchPredicate())
          .forEach(name -> notes.accept("header " + name));
      if (answerType.equals("text/event-stream")) {
        recordEvents(in, check, notes);
        return MissingNode.getInstance();
      }
      String text = text(in);
      if (!answerType.endsWith("json") || method.equals("HEAD")) {
        return MissingNode.getInstance();
      }
      text.lines().forEach(check);
      if (route.endsWith("/mcp") || route.endsWith("/openapi.json")) { // others define their JSON
        return MissingNode.getInstance();
      }
      List<JsonNode> values = text.lines().map(JsonShape::parse).toList();
      if (values.get(0) instanceof ObjectNode object && object.has(opaqueField)) {
        notes.accept(opaqueField + (object.remove(opaqueField).isArray() ? " array" : " object"));
      }
      values.forEach(value -> JsonShape.describe(value, notes));
      if (response.statusCode() >= 400 && values.get(0).has("error")) {
        notes.accept("error = " + values.get(0).path("error").asText());
      }
      return values.get(0);
    }

    private void recordEvents(InputStream in, Consumer<String> check, Consumer<String> notes)
        throws IOException {
      BufferedReader stream = new BufferedReader(new InputStreamReader(in, UTF_8));
      String event = "";
      for (String line; (line = stream.readLine()) != null; ) {
        if (line.startsWith("event: ")) {
          event = line.substring("event: ".length());
          notes.accept("event " + event);
        } else if (line.startsWith("data: ")) {
          String prefix = "event " + event + ": ";
          String data = line.substring("data: ".length());
          check.accept(data);
          JsonShape.describe(JsonShape.parse(data), field -> notes.accept(prefix + field));
          if (event.equals(lastEvent)) {
            return;
          }
        }
      }
    }

    private HttpResponse<InputStream> send(String path, String content) throws IOException {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(URI.create(url + path))
              .timeout(Duration.ofSeconds(90))
              .method(method, HttpRequest.BodyPublishers.ofString(content))
              .header("Content-Type", type);
      headers.forEach(request::header);
      try {
        return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException(e);
      }
    }

    private void note(String detail) {
      lines.add(route + " | " + detail);
    }
  }

  private static String text(InputStream in) throws IOException {
    return new String(in.readAllBytes(), UTF_8);
  }
}
