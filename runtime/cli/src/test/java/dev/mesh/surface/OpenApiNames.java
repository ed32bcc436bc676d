package dev.mesh.surface;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/**
 * Lists the operations, schemas, fields and constants of the OpenAPI document, as the lines of
 * {@code openapi.txt}. A generated client has these names in its code.
 */
final class OpenApiNames {
  private final Set<String> lines = new TreeSet<>();

  private OpenApiNames() {}

  static Set<String> of(JsonNode document) {
    OpenApiNames names = new OpenApiNames();
    document
        .path("paths")
        .forEachEntry((path, methods) ->
            methods.forEachEntry((method, it) ->
                names.addOperation(method.toUpperCase(Locale.ROOT) + " " + path, it)));
    document.at("/components/schemas").forEachEntry((name, it) -> names.addSchema(name, "", it));
    return names.lines;
  }

  private void addOperation(String route, JsonNode operation) {
    String id = operation.required("operationId").asText();
    lines.add(id + " | " + route);
    addSchema(id, "request", operation.at("/requestBody/content/application~1json/schema"));
    addSchema(id, "answer", operation.at("/responses/200/content/application~1json/schema"));
  }

  private void addSchema(String owner, String path, JsonNode schema) {
    String prefix = (owner + " | " + path).strip();
    String reference = schema.path("$ref").asText().replace("#/components/schemas/", "");
    if (schema.has("properties")) {
      String parent = path.isEmpty() ? "" : path + ".";
      schema.get("properties").forEachEntry((name, it) -> addSchema(owner, parent + name, it));
    } else if (schema.has("items")) {
      addSchema(owner, path + "[]", schema.get("items"));
    } else if (schema.has("enum")) {
      schema.get("enum").forEach(it -> lines.add(prefix + " = " + it.asText()));
    } else if (!schema.isMissingNode()) {
      lines.add(
          prefix + " " + (reference.isEmpty() ? schema.path("type").asText("any") : reference));
    }
  }
}
