package dev.mesh.cli.node;

import static dev.mesh.cli.node.TestNode.assertHas;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.Main;
import dev.mesh.cli.operations.PeerOptions;
import dev.mesh.http.HttpSettings;
import dev.mesh.security.Exposure;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Peers with the configuration files of release c4a46ca, and the clients of that release. */
@Tag("lane2")
class OldConfigFilesTest {
  private static final String TOKEN = "a secret of the test";

  /** Replaces the addresses of a file, so that one peer founds a mesh on this machine. */
  private static final String ALONE =
      """
      mesh { seeds = [], expect = 1, manage-cluster = on, replication.groups = 2, http.port = 0 }
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      """;

  private static final String EXEC =
      "submit --kind exec --wait 60s --payload {\"command\":[\"echo\",\"ran\"]}";

  @TempDir Path folder;

  private final HttpClient http = HttpClient.newHttpClient();

  @Test
  void runsCommandsWithTheFilesForALocalCluster() {
    try (TestNode peer = start(include("fast") + include("local-cluster"), "")) {
      assertHas("ran", peer.run(0, EXEC));
    }
  }

  @Test
  void startsWithACopyOfAllDefaultsAndRunsNoCommands() throws IOException {
    try (TestNode peer = start(include("defaults"), "")) {
      assertHas("hello", peer.run(0, "submit --kind echo --payload hello --wait 60s"));
      assertHas("expired", peer.run(1, EXEC + " --deadline 500ms"));

      Path file = folder.resolve("tasks.jsonl");
      Files.writeString(file, "{\"kind\":\"echo\",\"payload\":\"x\",\"comment\":1}\n".repeat(2));
      List<String> printed = peer.run(0, "run " + file).lines().toList();
      assertEquals(2, printed.stream().filter("x"::equals).count(), printed::toString);
      assertEquals(1, printed.stream().filter(it -> it.contains("no field 'comment'")).count());
    }
  }

  @Test
  void needsTheTokenAtEveryRoute() throws Exception {
    try (TestNode peer = start(include("node"), "mesh.http.token = \"%s\"".formatted(TOKEN))) {
      String reads =
          "health ready status peers tasks tasks/a memory/a memory/a/b events metrics consensus"
              + " report history schedules kinds locks decisions tokens backups live nothing";
      List<String> requests = new ArrayList<>(List.of("GET /metrics", "POST /mcp"));
      List.of(reads.split(" ")).forEach(path -> requests.add("GET /v1/" + path));
      requests.addAll(
          List.of(
              "POST /v1/tasks",
              "POST /v1/work",
              "POST /v1/tokens",
              "POST /v1/sessions",
              "PUT /v1/memory/a/b",
              "DELETE /v1/tasks/a"));
      for (String request : requests) {
        for (String sent : List.of("", "Bearer wrong", "Bearer " + TOKEN + "x", TOKEN)) {
          HttpResponse<String> refusal = send(peer, request, sent);
          assertEquals(401, refusal.statusCode(), request + " with " + sent);
          assertFalse(refusal.body().contains(TOKEN));
        }
      }
      for (String request : List.of("GET /v1/ready", "GET /metrics", "PUT /v1/memory/a/b")) {
        assertEquals(200, send(peer, request, "Bearer " + TOKEN).statusCode(), request);
      }
      assertEquals(200, send(peer, "GET /", "").statusCode(), "the page asks for the token");

      assertHas("MESH_TOKEN is deprecated", peers(peer, 0, Map.of("MESH_TOKEN", TOKEN)));
      peers(peer, 0, Map.of("MESH_HTTP_TOKEN", TOKEN, "MESH_TOKEN", "7"));
      String inLock = peers(peer, 1, Map.of("MESH_TOKEN", TOKEN, "MESH_SESSION", "s"));
      assertHas("needs the token", inLock);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "mesh.http { host = \"0.0.0.0\", token = secret }"})
  void acceptsTheAddressesThatAnOldFileNames(String settings) {
    Config config = configuration(include("node") + settings);
    Exposure.check(config);
    assertEquals(!settings.isEmpty(), HttpSettings.of(config).sharedToken().isPresent());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mesh.http { host = \"0.0.0.0\", token = \"\" }",
        "mesh.http { host = \"0.0.0.0\", token = \"  \" }",
        "mesh.http.token = null",
        "mesh.security.insecure = off",
        "mesh.replication.link-host = \"0.0.0.0\""
      })
  void opensNoOtherAddress(String settings) {
    assertRefused("other machines could reach", configuration(include("node") + settings));
  }

  @Test
  void opensNoAddressThatWasOnlyDerived() {
    Map<String, String> derived = Map.of("pekko.remote.artery.canonical.hostname", "10.0.0.1");
    assertRefused(
        "other machines could reach",
        ConfigFactory.parseMap(derived, Exposure.DERIVED_ADDRESS)
            .withFallback(configuration("mesh.http.token = secret")));
  }

  @Test
  void refusesTheTokenTogetherWithKeys() {
    assertRefused(
        "exclude each other",
        configuration("mesh { http.token = secret, security.keys = peer.pem }"));
  }

  @Test
  void keepsTheLimitsOfRequests() {
    HttpSettings settings =
        HttpSettings.of(
            configuration("mesh.http { max-wait = 2s, batch-tasks = 3, batch-bytes = 4 }"));
    assertEquals(Duration.ofSeconds(2), settings.maxWait());
    assertEquals(3, settings.batchTasks());
    assertEquals(4, settings.batchBytes());
  }

  @Test
  void letsAnOptionOverrideAnOldKey() throws IOException {
    Path file = Files.writeString(folder.resolve("peer.conf"), "mesh.work.allow-exec = on");
    PeerOptions options = new PeerOptions();
    new CommandLine(CommandLine.Model.CommandSpec.create())
        .addMixin("peer", options)
        .parseArgs("--config=" + file, "--allow-exec=wc");
    Config config = MeshNode.configuration(options.overrides());
    assertEquals(List.of("wc"), config.getStringList("mesh.tasks.exec.allow"));
  }

  @Test
  void treatsDifferingKeysAsWrongUsage() throws IOException {
    Path file =
        Files.writeString(folder.resolve("peer.conf"), "mesh { work.slots = 1, tasks.slots = 2 }");
    assertHas(
        "remove mesh.work.slots",
        TestNode.command(2, "up --port=0 --http=0 --config=" + file, "--data=" + folder));
  }

  private static String include(String name) {
    return "include required(classpath(\"old-settings/%s.conf\"))\n".formatted(name);
  }

  private static Config configuration(String settings) {
    return MeshNode.configuration(ConfigFactory.parseString(settings));
  }

  private static void assertRefused(String part, Config config) {
    assertHas(part, assertThrows(ConfigException.class, () -> Exposure.check(config)).getMessage());
  }

  private TestNode start(String files, String settings) {
    String data = "mesh.data-dir = \"%s\"\n".formatted(folder.resolve("data"));
    TestNode peer = TestNode.start(folder, files + ALONE + data + settings);
    peer.mesh();
    return peer;
  }

  private HttpResponse<String> send(TestNode peer, String methodAndPath, String authorization)
      throws IOException, InterruptedException {
    String[] words = methodAndPath.split(" ", 2);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(peer.node().url() + words[1]))
            .method(words[0], HttpRequest.BodyPublishers.noBody());
    if (!authorization.isEmpty()) {
      request.header("Authorization", authorization);
    }
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  /** Runs {@code mesh peers} in a process with this environment, and returns its output. */
  private static String peers(TestNode peer, int exitCode, Map<String, String> environment)
      throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    ProcessBuilder builder =
        new ProcessBuilder(
            java,
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Main.class.getName(),
            "peers",
            "--mesh=" + peer.node().url());
    builder.environment().keySet().removeIf(name -> name.startsWith("MESH_"));
    builder.environment().putAll(environment);
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(exitCode, process.waitFor(), output);
    return output;
  }
}
