package dev.mesh.teams;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The operations and tools that a peer describes, with all their parameters and fields. */
final class Description {
  /**
   * A place for a value in a request.
   *
   * @param place like {@code {id}}, {@code ?wait} or {@code .steps.task.kind}
   * @param owner the schema that declares the field, or else the operation
   */
  private record Field(String place, String owner, String name) {}

  private final JsonNode api;
  private final Map<String, List<Field>> operations = new TreeMap<>();

  Description(User admin) {
    api = admin.get("/v1/openapi.json").ok();
    for (Map.Entry<String, JsonNode> path : api.path("paths").properties()) {
      for (Map.Entry<String, JsonNode> it : path.getValue().properties()) {
        addOperation(it.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey(), it.getValue());
      }
    }
    JsonNode tools = admin.mcp("?tools=all", "tools/list", User.json("")).is("ok").json();
    for (JsonNode tool : tools.at("/result/tools")) {
      String name = "tool " + tool.path("name").asText();
      operations.put(name, new ArrayList<>());
      addFields(name, tool.path("inputSchema"), new Field("", name, "body"));
    }
    for (String method : List.of("tasks/get", "tasks/cancel")) {
      operations.put(method, List.of(new Field(".taskId", method, "taskId")));
    }
  }

  private void addOperation(String name, JsonNode operation) {
    List<Field> fields = new ArrayList<>();
    operations.put(name, fields);
    for (JsonNode parameter : operation.path("parameters")) {
      String it = parameter.path("name").asText();
      fields.add(
          switch (parameter.path("in").asText()) {
            case "path" -> new Field("{" + it + "}", name, it);
            case "query" ->
                new Field("?" + it, name, name.contains("{" + it + "}") ? "?" + it : it);
            default -> new Field(it, "headers", it);
          });
    }
    JsonNode content = operation.at("/requestBody/content");
    if (!content.isEmpty()) {
      addFields(name, content.at("/application~1json/schema"), new Field("", name, "body"));
    }
  }

  private void addFields(String operation, JsonNode schema, Field at) {
    if (schema.has("$ref")) {
      String ref = schema.path("$ref").asText();
      String owner = ref.substring(ref.lastIndexOf('/') + 1);
      addFields(operation, api.at(ref.substring(1)), new Field(at.place, owner, at.name));
    } else if (schema.has("items")) {
      addFields(operation, schema.get("items"), at);
    } else if (schema.has("properties")) {
      for (Map.Entry<String, JsonNode> it : schema.get("properties").properties()) {
        addFields(
            operation,
            it.getValue(),
            new Field(at.place + "." + it.getKey(), at.owner, it.getKey()));
      }
    } else {
      operations.get(operation).add(at);
    }
  }

  /** Returns the operation that a row calls. The audit log has the same name for it. */
  String operationOf(Table.Row row) {
    if (row.isMcp()) {
      return (row.method().equals("TOOL") ? "tool " : "") + row.path();
    }
    String request = row.httpMethod() + " " + row.path();
    return operations.keySet().stream()
        .filter(it -> request.matches(it.replaceAll("\\{\\w+}", "[^/]+")))
        .min(Comparator.naturalOrder())
        .orElseThrow(() -> new AssertionError("no operation for " + row));
  }

  /** Returns whether a row has only fields that its operation takes. Tools ignore the others. */
  boolean takes(Table.Row row) {
    return !row.method().equals("TOOL")
        || row.json().properties().stream()
            .allMatch(it ->
                operations.get(operationOf(row)).stream()
                    .anyMatch(field -> field.place.equals("." + it.getKey())));
  }

  /** Returns the operations and fields into which no row puts the name of another team. */
  Set<String> missingIn(Table table) {
    Set<String> covered = new HashSet<>(Set.of("POST /mcp", "GET /v1/live"));
    table.rows.forEach(row -> cover(row, covered));
    Set<String> missing = new TreeSet<>();
    operations.forEach((operation, fields) -> {
      if (table.open.contains(operation) || table.refused.contains(operation)) {
        return;
      } else if (!covered.contains(operation)) {
        missing.add(operation);
      }
      for (Field it : fields) {
        if (!covered.contains(operation + " " + it.place)
            && !table.nameless.getOrDefault(it.owner, List.of()).contains(it.name)
            && !table.nameless.getOrDefault(operation, List.of()).contains(it.name)) {
          missing.add("%s %s (%s)".formatted(operation, it.place, it.owner));
        }
      }
    });
    return missing;
  }

  private void cover(Table.Row row, Set<String> covered) {
    String operation = operationOf(row);
    covered.add(operation);
    String[] segments = row.path().split("/", -1);
    for (int i = 0; i < segments.length; i++) {
      if (segments[i].contains("<")) {
        covered.add(operation + " " + operation.split("/", -1)[i]);
      }
    }
    for (String it : row.target().substring(row.path().length()).split("[?&]", -1)) {
      if (it.contains("<")) {
        covered.add((row.isMcp() ? "POST /mcp" : operation) + " ?" + it.split("=", -1)[0]);
      }
    }
    cover(
        row.hasJson() ? row.json() : User.MAPPER.valueToTree(row.body()), operation + " ", covered);
  }

  private static void cover(JsonNode value, String place, Set<String> covered) {
    if (value.isArray()) {
      value.forEach(it -> cover(it, place, covered));
    } else if (value.toString().contains("<")) {
      covered.add(place);
      value.properties().forEach(it -> cover(it.getValue(), place + "." + it.getKey(), covered));
    }
  }
}
