package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueType;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.http.RawClient;
import dev.mesh.persistence.OldSettings;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares what this build offers to scripts and programs with the lists in {@code
 * src/test/resources/surface}. A listed item must stay. {@code -Dmesh.surface.update=true} adds new
 * items to the lists. The routes must also keep their {@link Contract}.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lane2")
class SurfaceTest {
  /** The mesh's own metrics, and those of Micrometer that every JVM has from its start. */
  private static final Pattern METRIC =
      Pattern.compile(
          "(# TYPE )?((?:mesh|jvm_memory_(?:used|committed|max)_bytes|jvm_threads|process_uptime|process_cpu_usage)\\w*)(.*)");

  private static final Pattern LABEL = Pattern.compile("[{,](\\w+)=\"");

  /** The order of tests that leave data behind, which the lists would show. */
  private static final int LAST = Order.DEFAULT + 1;

  @TempDir static Path folder;
  private static TestNode peer;
  private static SamplePeer samples;
  private static Contract contract;

  @BeforeAll
  static void start() {
    peer = TestNode.start(folder.resolve("peer"), "");
    samples = new SamplePeer(folder.resolve("samples"));
    contract = new Contract(peer.client(Credentials.NONE).get("/v1/openapi.json"));
    peer.mesh();
  }

  @AfterAll
  static void stop() {
    samples.close();
    peer.node().abort();
  }

  @Test
  void keepsCommandsAndOptions() throws Exception {
    SurfaceList.named("commands").verify(Commands.offered());
  }

  @Test
  void keepsExitCodesAndPrintedJson(@TempDir Path empty) throws Exception {
    Set<String> lines =
        new CommandOutput(peer.node().url(), folder.resolve("peer"), samples, empty).run();
    for (Field code : ExitCode.class.getFields()) {
      lines.add("mesh | exit code " + code.get(null) + " is " + code.getName());
    }
    SurfaceList.named("command-output").verify(lines);
  }

  @Test
  @Order(1) // it lists all decisions and locks, so the other tests must not have added any
  void keepsRoutesAndTheirJson() throws IOException {
    Set<String> lines = new Routes(peer.node().url(), samples, contract).use();
    // revokeKey succeeds only in a secure mesh; SecureMeshTest has that request.
    assertEquals(
        Set.of("revokeKey"),
        contract.unusedOperations(),
        "Routes needs a request for each of these");
    lines.add("DELETE /v1/keys/{name}");
    SurfaceList.named("routes").verify(lines);
  }

  @Test
  @Order(LAST)
  void keepsTheJsonOfEachState() throws IOException {
    SurfaceList.named("states").verify(new States(peer.node().url(), contract).visit());
  }

  @Test
  void keepsTheNamesThatGeneratedClientsUse() throws IOException {
    JsonNode document = peer.client(Credentials.NONE).get("/v1/openapi.json");
    SurfaceList.named("openapi").verify(OpenApiNames.of(document));
  }

  @Test
  void theExamplesFitTheirSchemas() {
    assertEquals(List.of(), contract.faultsOfExamples());
  }

  @Test
  @Order(LAST)
  void refusesNumbersAndDurationsOutOfRange() {
    assertEquals("", String.join("\n", new Ranges(unrecorded()).faults()));
  }

  @Test
  @Order(LAST)
  void aLongPollWhoseClientHasGoneClaimsNothing() throws IOException {
    String claim = "{'worker':'%s','kinds':['orphan'],'wait':'30s','lease':'1h'}";
    try (RawClient gone = new RawClient(URI.create(peer.node().url()).getPort())) {
      gone.post("/v1/work", claim.formatted("gone").replace('\'', '"'));
      unrecorded().ok("POST /v1/work", "{'worker':'w','kinds':['orphan'],'wait':'100ms'}");
      assertTimeout(Duration.ofSeconds(20), () -> gone.closeOutput().readRest());
    }
    unrecorded().call("POST /v1/tasks").json("{'id':'orphan','kind':'orphan'}").expect(202);

    JsonNode claimed = unrecorded().ok("POST /v1/work", claim.formatted("next"));
    assertEquals("orphan", claimed.at("/0/id").asText());
    assertEquals(1, claimed.at("/0/attempt").asInt());
  }

  private static RouteRecorder unrecorded() {
    return new RouteRecorder(peer.node().url(), new HashSet<>(), contract);
  }

  @Test
  void keepsMcpToolsAndTheirArguments() throws IOException {
    SurfaceList.named("mcp-tools").verify(new McpTools(peer.node().url()).offered());
  }

  @Test
  void keepsMetrics() throws IOException {
    Set<String> lines = new TreeSet<>();
    for (String url : List.of(peer.node().url(), samples.url())) {
      MeshClient client =
          new MeshClient(List.of(URI.create(url)), Credentials.NONE, Duration.ofMinutes(1));
      client.read("/metrics"); // starts the timing of requests
      client.get("/v1/health");
      new String(client.read("/metrics").body(), StandardCharsets.UTF_8)
          .lines()
          .map(METRIC::matcher)
          .filter(Matcher::matches)
          .forEach(line -> addMetric(line, lines));
    }
    SurfaceList.named("metrics").verify(lines);
  }

  private static void addMetric(Matcher line, Set<String> lines) {
    String name = line.group(2);
    if (line.group(1) != null) {
      lines.add(name + " | type" + line.group(3));
    } else {
      lines.add(name);
      LABEL
          .matcher(line.group(3))
          .results()
          .forEach(it -> lines.add(name + " | label " + it.group(1)));
    }
  }

  @Test
  void keepsSettings() throws IOException {
    Set<String> lines = new TreeSet<>();
    ConfigFactory.parseResources("reference.conf")
        .resolve()
        .withOnlyPath("mesh")
        .entrySet()
        .forEach(it -> {
          boolean isList = it.getValue().valueType() == ConfigValueType.LIST;
          lines.add(it.getKey() + (isList ? " | list" : ""));
        });
    SurfaceList list = SurfaceList.named("settings");
    list.items().stream().filter(SurfaceTest::isOldSetting).forEach(lines::add);
    list.verify(lines);
  }

  /** Returns whether a peer still accepts the listed key, with a warning. */
  private static boolean isOldSetting(String line) {
    return OldSettings.isOld(line.replace(" | list", ""));
  }
}
