package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.route.Route;
import dev.mesh.task.json.NewTask;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Compares the document with the route table. SurfaceTest compares it with real requests. */
class OpenApiRoutesTest extends RouteTest {
  private static final Pattern PATH_PARAMETER = Pattern.compile("\\{(\\w+)");

  private JsonNode document;
  private List<Route> offered;

  @BeforeEach
  void load() throws Exception {
    document = json(get("/v1/openapi.json"));
    try (MeshRoutes routes = new MeshRoutes(peer, FakePeer.settings(0), Runnable::run)) {
      offered = routes.all().stream().filter(it -> !it.has(Route.Trait.MISTAKE)).toList();
    }
  }

  @Test
  void describesExactlyTheOfferedRoutes() {
    Set<String> described = new TreeSet<>();
    for (Map.Entry<String, JsonNode> path : document.get("paths").properties()) {
      path.getValue().forEachEntry((method, it) -> described.add(path.getKey() + " " + method));
    }
    assertEquals(
        new TreeSet<>(offered.stream().map(it -> path(it) + " " + method(it)).toList()), described);
    assertEquals(offered.size(), Set.copyOf(document.findValuesAsText("operationId")).size());
  }

  @Test
  void describesTheParametersAndTheRoleOfEachRoute() {
    for (Route route : offered) {
      JsonNode operation = document.get("paths").path(path(route)).path(method(route));
      String name = route.method() + " " + route.template();
      assertEquals(
          PATH_PARAMETER.matcher(name).results().map(it -> it.group(1)).collect(Collectors.toSet()),
          parameters(operation, "path"),
          name);
      if (!route.has(Route.Trait.OWN_PARAMETERS)) {
        assertEquals(route.parameters(), parameters(operation, "query"), name);
      }
      assertEquals(route.role().text(), operation.path("x-role").asText(), name);
      boolean needsNoToken = route.has(Route.Trait.PUBLIC) || route.has(Route.Trait.PROBE);
      assertEquals(needsNoToken, operation.has("security"), name);
    }
  }

  @Test
  void describesAllFieldsOfATask() {
    Set<String> fields = new TreeSet<>();
    document
        .at("/components/schemas/NewTask/properties")
        .fieldNames()
        .forEachRemaining(fields::add);
    assertEquals(new TreeSet<>(Wire.fields(NewTask.class)), fields);
  }

  private static String path(Route route) {
    return route.template().replace("...", "");
  }

  private static String method(Route route) {
    return route.method().toLowerCase(Locale.ROOT);
  }

  private static Set<String> parameters(JsonNode operation, String place) {
    return operation
        .path("parameters")
        .valueStream()
        .filter(it -> it.get("in").asText().equals(place))
        .map(it -> it.get("name").asText())
        .collect(Collectors.toSet());
  }
}
