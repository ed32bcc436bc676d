package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigValue;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Route;
import dev.mesh.metrics.Metric;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The route {@code /v1/openapi.json}, which describes all routes. The source is in the resource
 * folder {@code mesh-openapi}; begin with {@code openapi.conf}. The document is made at the first
 * request. It contains no mesh data, so it is served without a token.
 */
final class OpenApiRoutes {
  private final Executor threads;
  private Optional<CompletionStage<Response>> response = Optional.empty();

  /**
   * @param threads runs the work that would hold up an event loop
   */
  OpenApiRoutes(Executor threads) {
    this.threads = threads;
  }

  List<Route> routes() {
    return List.of(Route.get("/v1/openapi.json", call -> response()).with(Route.Trait.PUBLIC));
  }

  private synchronized CompletionStage<Response> response() {
    if (response.isEmpty()) {
      response =
          Optional.of(CompletableFuture.supplyAsync(() -> JsonResponses.ok(document()), threads));
    }
    return response.get();
  }

  private static ObjectNode document() {
    Config written =
        ConfigFactory.parseResources(OpenApiRoutes.class, "/mesh-openapi/openapi.conf");
    Config source = written.withFallback(derived(written)).resolve(ConfigResolveOptions.noSystem());
    ObjectNode document = (ObjectNode) json(source.getValue("document"));
    document.set("paths", json(source.getValue("paths")));
    document.withObjectProperty("components").set("schemas", json(source.getValue("schemas")));
    return document;
  }

  /** Returns the keys {@code ref} and {@code metrics}, which the source uses. */
  private static Config derived(Config written) {
    Map<String, Object> keys = new HashMap<>();
    for (String name : written.getObject("schemas").keySet()) {
      keys.put("ref.%s.\"$ref\"".formatted(name), "#/components/schemas/" + name);
    }
    for (Metric metric : Metric.values()) {
      String[] path = metric.path().split("\\.", 2);
      keys.put("metrics.%s.type".formatted(path[0]), "object");
      keys.put(
          "metrics.%s.properties.%s".formatted(path[0], path[1]),
          Map.of("type", "number", "format", "double", "description", metric.help()));
    }
    return ConfigFactory.parseMap(keys);
  }

  private static JsonNode json(ConfigValue value) {
    if (value instanceof ConfigObject object) {
      return json(object);
    } else if (value instanceof ConfigList list) {
      ArrayNode array = JsonNodeFactory.instance.arrayNode();
      list.forEach(element -> array.add(json(element)));
      return array;
    }
    return value.unwrapped() instanceof String text
        ? JsonNodeFactory.instance.textNode(text)
        : JsonNodeFactory.instance.pojoNode(value.unwrapped());
  }

  /**
   * Writes out the short forms. The keys are sorted, which puts JSON first among the content types;
   * generators use only the first.
   */
  private static ObjectNode json(ConfigObject object) {
    if (object.containsKey("json")) {
      ConfigObject content =
          object.get("json").atPath("content.\"application/json\".schema").root();
      return json(content.withFallback(object.withoutKey("json")));
    }
    ObjectNode json = JsonResponses.object();
    new TreeMap<>(object)
        .forEach((key, value) -> {
          if (key.matches("\\d{3}") && !(value instanceof ConfigObject)) {
            json.putObject(key).put("$ref", "#/components/responses/" + value.unwrapped());
          } else {
            json.set(key, json(value));
          }
        });
    return json;
  }
}
