package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.dialect.Dialects;
import dev.mesh.http.route.Target;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Holds requests and answers against {@code /v1/openapi.json}. It is stricter than the document: an
 * object must have no field that its schema does not name.
 */
final class Contract {
  private static final SchemaRegistry SCHEMAS = SchemaRegistry.withDialect(Dialects.getOpenApi30());

  /** What the server adds to any answer. The document names these once, in its description. */
  private static final Set<String> TRANSPORT_HEADERS =
      Set.of(
          "content-type",
          "content-length",
          "transfer-encoding",
          "connection",
          "date",
          "server",
          "cache-control",
          "mesh-api",
          "mesh-types",
          "x-accel-buffering");

  private static final String JSON = "application/json";

  private final JsonNode document;
  private final Map<JsonNode, Schema> compiled = new HashMap<>();
  private final Set<String> unused;

  Contract(JsonNode document) {
    this.document = document;
    this.unused = new TreeSet<>(document.findValuesAsText("operationId"));
  }

  /** Returns the operation of a route like {@code GET /v1/tasks/{id}}. */
  Operation operation(String route) {
    String[] parts = route.replace("HEAD ", "GET ").split(" ", 2);
    JsonNode found = document.get("paths").path(parts[1]).path(parts[0].toLowerCase(Locale.ROOT));
    assertFalse(found.isMissingNode(), "the document lacks " + route);
    return new Operation(route, found);
  }

  /** Returns the operations that have not had a successful answer yet. */
  Set<String> unusedOperations() {
    return unused;
  }

  List<String> faultsOfExamples() {
    return document.findParents("example").stream()
        .flatMap(schema -> faults("example", schema, schema.get("example")).stream())
        .toList();
  }

  /** A method and a path. */
  final class Operation {
    private final String route;
    private final JsonNode described;

    private Operation(String route, JsonNode described) {
      this.route = route;
      this.described = described;
    }

    Set<String> requestFields() {
      Set<String> names = new HashSet<>();
      JsonNode schema = resolve(described.at("/requestBody/content").path(JSON).path("schema"));
      schema.path("properties").fieldNames().forEachRemaining(names::add);
      return names;
    }

    List<String> faultsOfRequest(
        String target, Map<String, String> headers, String type, String body) {
      List<String> faults = new ArrayList<>();
      Map<String, List<String>> query = Target.parse(target).query();
      query.forEach(
          (name, values) -> values.forEach(it -> faults.addAll(parameter("query", name, it))));
      headers.forEach((name, value) -> {
        if (!name.equals("Mesh-Types")) { // for all routes, so the description names it
          faults.addAll(parameter("header", name, value));
        }
      });
      for (JsonNode it : described.path("parameters")) {
        boolean isNeeded = it.path("required").asBoolean() && it.get("in").asText().equals("query");
        if (isNeeded && !takesAnyName(it) && !query.containsKey(it.get("name").asText())) {
          faults.add("the parameter %s is missing".formatted(it.get("name")));
        }
      }
      faults.addAll(body(type, body));
      return faults;
    }

    private List<String> parameter(String place, String name, String text) {
      Optional<JsonNode> found =
          described
              .path("parameters")
              .valueStream()
              .filter(it -> it.get("in").asText().equals(place))
              .filter(it -> it.get("name").asText().equalsIgnoreCase(name) || takesAnyName(it))
              .findFirst();
      return found
          .map(it -> faultsOfText(name, it.get("schema"), text))
          .orElse(List.of("the document lacks the %s parameter %s".formatted(place, name)));
    }

    private List<String> body(String type, String body) {
      JsonNode content = described.at("/requestBody/content");
      if (body.isEmpty()) {
        return described.at("/requestBody/required").asBoolean()
            ? List.of("the body is missing")
            : List.of();
      } else if (content.has("application/octet-stream")) { // which stands for any type
        return List.of();
      } else if (!content.has(type)) {
        return List.of("the document lacks a body of the type " + type);
      }
      // Of several lines, the later ones may be invalid on purpose.
      String first = type.equals(JSON) ? body : body.lines().findFirst().orElseThrow();
      return faults("body", schemaOf(content.get(type)), JsonShape.parse(first));
    }

    /** Checks the status and the headers, and returns the check for each JSON value in the body. */
    Consumer<String> checkAnswer(HttpResponse<?> response, String type) {
      String what = route + ", answer " + response.statusCode();
      JsonNode answer = resolve(described.get("responses").path("" + response.statusCode()));
      assertFalse(answer.isMissingNode(), "the document lacks " + what);
      assertTrue(
          type.isEmpty() ? !answer.has("content") : answer.path("content").has(type),
          "%s: the document lacks the type '%s'".formatted(what, type));
      Map<String, JsonNode> headers = new HashMap<>();
      answer
          .path("headers")
          .forEachEntry((name, it) -> headers.put(name.toLowerCase(Locale.ROOT), it));
      for (String sent : response.headers().map().keySet()) {
        String name = sent.toLowerCase(Locale.ROOT);
        // The routes of passes share their errors with others, so their description names this one.
        boolean isOfPasses =
            name.matches("access-control-(allow-origin|expose-headers)")
                && route.endsWith(" /v1/passes/{pass}");
        if (!TRANSPORT_HEADERS.contains(name) && !isOfPasses) {
          assertTrue(headers.containsKey(name), what + ": the document lacks the header " + name);
          String value = response.headers().firstValue(name).orElseThrow();
          assertEquals(List.of(), faultsOfText(name, headers.get(name).get("schema"), value), what);
        }
      }
      if (response.statusCode() < 300) {
        unused.remove(described.get("operationId").asText());
      }
      JsonNode schema = schemaOf(answer.path("content").path(type));
      return json -> assertEquals(List.of(), faults(what, schema, JsonShape.parse(json)), json);
    }
  }

  private static boolean takesAnyName(JsonNode parameter) {
    return parameter.get("schema").has("additionalProperties");
  }

  private static JsonNode schemaOf(JsonNode media) {
    return media.path(media.has("x-item-schema") ? "x-item-schema" : "schema");
  }

  /** Validates the text of a parameter or a header. */
  private List<String> faultsOfText(String name, JsonNode schema, String text) {
    ArrayNode parts = JsonNodeFactory.instance.arrayNode();
    List.of(text.split(",", -1)).forEach(parts::add);
    JsonNode value =
        switch (resolve(schema).get("type").asText()) {
          case "integer", "boolean" -> JsonShape.parse(text);
          case "array" -> parts;
          case "object" -> JsonNodeFactory.instance.objectNode().put(name, text);
          default -> TextNode.valueOf(text);
        };
    return faults(name, schema, value);
  }

  private List<String> faults(String what, JsonNode schema, JsonNode value) {
    return compiled
        .computeIfAbsent(schema, it -> SCHEMAS.getSchema(strict(it)))
        .validate(value)
        .stream()
        .map(error -> what + " " + error)
        .toList();
  }

  /** Copies a schema: without references, with closed objects, and with the formats' bounds. */
  private ObjectNode strict(JsonNode schema) {
    ObjectNode copy = resolve(schema).deepCopy();
    if (copy.get("properties") instanceof ObjectNode fields) {
      fields.properties().forEach(field -> field.setValue(strict(field.getValue())));
      copy.put("additionalProperties", false);
    }
    for (String part : List.of("items", "additionalProperties")) {
      if (copy.path(part).isObject()) {
        copy.set(part, strict(copy.get(part)));
      }
    }
    String format = copy.path("format").asText();
    if (format.startsWith("int")) {
      long max = format.equals("int32") ? Integer.MAX_VALUE : Long.MAX_VALUE;
      copy.putIfAbsent("minimum", copy.numberNode(-max - 1));
      copy.putIfAbsent("maximum", copy.numberNode(max));
    }
    return format.equals("date-time") ? copy : copy.without("format");
  }

  private JsonNode resolve(JsonNode node) {
    return node.has("$ref") ? document.requiredAt(node.get("$ref").asText().substring(1)) : node;
  }
}
