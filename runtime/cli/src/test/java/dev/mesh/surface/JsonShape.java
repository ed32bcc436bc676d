package dev.mesh.surface;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.body.Json;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;

/** Describes JSON by the paths and types of its values, like {@code history[].time string}. */
final class JsonShape {
  /** The objects whose keys are data, such as names of voters. A path has {@code *} for them. */
  private static final Set<String> MAPS = Set.of("votes", "versions", "outcomes", "pbftGroups");

  private JsonShape() {}

  static JsonNode parse(String text) {
    return Json.readTree(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Describes each value. An empty array or object adds nothing, and neither does a null. */
  static void describe(JsonNode json, Consumer<String> lines) {
    describe("", json, lines);
  }

  private static void describe(String path, JsonNode json, Consumer<String> lines) {
    if (json.isArray()) {
      json.forEach(element -> describe(path + "[]", element, lines));
    } else if (json.isObject()) {
      boolean isMap = MAPS.contains(path.substring(path.lastIndexOf('.') + 1));
      String prefix = path.isEmpty() ? "" : path + ".";
      json.forEachEntry((name, value) -> describe(prefix + (isMap ? "*" : name), value, lines));
    } else if (!json.isNull()) {
      lines.accept(path + " " + json.getNodeType().name().toLowerCase(Locale.ROOT));
    }
  }
}
