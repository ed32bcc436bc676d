package dev.mesh.multijvm.languages;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static dev.mesh.multijvm.support.Programs.mesh;
import static dev.mesh.multijvm.support.Programs.shell;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Languages;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Follows each tutorial with the unpacked package, and with the commands that its page shows.
 * Python and Node are the oldest ones, and no project sees an optional package.
 */
@Tag("lane2")
@Tag("languages")
@Execution(ExecutionMode.CONCURRENT)
class TutorialsIT {
  private static final String WORKER_PID = "kill -9 (\\d+)\n";
  private static final String RESULT = "shipped with a receipt for Ada";

  @TempDir static Path unpacked;
  @TempDir Path folder;

  private Path project;
  private String page;

  @BeforeAll
  static void unpack() throws Exception {
    Programs.unpackMesh(unpacked);
    Files.createFile(unpacked.resolve("launcher")); // so that no JVM writes a class archive
  }

  /** Deletes the links to Maven's repository and to Python, because JUnit would warn of each. */
  @AfterEach
  void deleteLinks() throws Exception {
    shell(folder, "rm -rf repository bare");
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void java(MeshCluster cluster) throws Exception {
    create("java", "java");
    assertPageQuotes("src/main/java/orders/Orders.java");
    String maven = mavenWithoutTheMesh();
    assertHas("Tests run: 1, Failures: 0", shell(project, maven + shown("mvn test")));
    assertSurvivesAKill(
        cluster.urls(), maven + script(), maven + named("mvn -q compile exec:java"));
  }

  @Test
  void spring() throws Exception {
    create("spring", "java");
    String maven = mavenWithoutTheMesh();
    assertHas("Tests run: 1, Failures: 0", shell(project, maven + shown("mvn test")));
    int http = Ports.free();
    Files.write(
        project.resolve("application.properties"),
        List.of(
            "mesh.http.port=" + http,
            "server.port=0",
            "pekko.remote.artery.canonical.port=" + Ports.free()));
    assertSurvivesAKill(
        "http://127.0.0.1:" + http, maven + script(), maven + named("mvn -q spring-boot:run"));
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void springClientOnBoot4(MeshCluster cluster) throws Exception {
    create("spring-client --boot 4", "java");
    String maven = mavenWithoutTheMesh();
    assertHas("Tests run: 1, Failures: 0", shell(project, maven + shown("mvn test")));
    Files.writeString(project.resolve("application.properties"), "server.port=0");
    assertSurvivesAKill(cluster.urls(), maven + script(), maven + named("mvn -q spring-boot:run"));
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void python(MeshCluster cluster) throws Exception {
    Languages.assumePython();
    create("python", "python");
    assertPageQuotes("orders.py");
    shell(folder, Runtimes.OLDEST_PYTHON.orDefault() + "python3 -m venv --without-pip bare");
    String python = "unset PYTHONPATH; source ../bare/bin/activate\n";
    assertHas("Ran 1 test", shell(project, python + shown("python3 -m unittest")));
    assertSurvivesAKill(cluster.urls(), python + shown("python3 orders.py"));
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void typeScript(MeshCluster cluster) throws Exception {
    Languages.assumeNode();
    create("typescript", "typescript");
    assertPageQuotes("src/orders.ts");
    String node = Runtimes.OLDEST_NODE.orDefault() + "unset NODE_PATH\n";
    shell(project, node + shown("npm install") + " --prefer-offline --no-audit");
    assertEquals("", shell(project, "find . -name ai -o -name @opentelemetry"));
    assertHas("pass 1", shell(project, node + shown("npm test")));
    assertSurvivesAKill(cluster.urls(), node + shown("npm start"));
  }

  @Test
  @Tag("long")
  void threePeersSurviveTheLossOfOneAndKeepTheirData() throws Exception {
    Languages.assumePython();
    create("python", "python");
    String dev =
        "exec '%s/bin/mesh' dev --http %d --port %d"
            .formatted(unpacked, threePorts(), threePorts());
    String urls;
    try (Terminal peers = new Terminal(project, dev)) {
      urls = peers.awaitOutput("export MESH_URL=(.+)\n");
      try (Terminal worker = startWorker(urls, "python3 orders.py")) {
        packFirstParcel(urls, worker);
        peers.awaitProcess("\na +(\\d+)").destroyForcibly();
        peers.awaitOutput("Peer a has ended");
        assertHas(RESULT, submit(urls, "--wait=2m"));
      }
      ProcessHandle survivor = peers.awaitProcess("\nb +(\\d+)");
      peers.terminate();
      assertFalse(survivor.isAlive());
    }
    try (Terminal peers = new Terminal(project, dev)) {
      peers.awaitOutput("export MESH_URL");
      assertHas(RESULT, mesh(0, "task", "order-1", "--mesh", urls));
    }
  }

  private void create(String template, String tutorial) throws Exception {
    project = folder.resolve("my 1st (shop)");
    shell(unpacked, "bin/mesh new $1 \"$2\"", template, project);
    page = Files.readString(Path.of("../runtime/docs/tutorial-%s.md".formatted(tutorial)));
  }

  private void assertPageQuotes(String file) throws IOException {
    String source = Files.readString(project.resolve(file));
    Matcher block = Pattern.compile("(?s)```\\w+\n(.*?)```").matcher(page);
    assertTrue(block.find());
    do {
      String code = block.group(1);
      assertHas(file.endsWith(".java") ? code.replaceAll("(?m)^(?=.)", "  ") : code, source);
    } while (block.find());
  }

  /** Returns a command, after checking that the page and the project both show it. */
  private String shown(String command) throws IOException {
    assertHas("    " + command + "\n", page);
    assertHas("    " + command + "\n", Files.readString(project.resolve("README.md")));
    return command;
  }

  /** Returns a command, after checking that the page and the project both name it in their text. */
  private String named(String command) throws IOException {
    assertHas("`" + command + "`", page);
    assertHas("`" + command + "`", Files.readString(project.resolve("README.md")));
    return command;
  }

  private String script() throws IOException {
    return "MESH_SKIP_ARCHIVE=1 " + shown("./start");
  }

  private void assertSurvivesAKill(String urls, String command) throws Exception {
    assertSurvivesAKill(urls, command, command);
  }

  private void assertSurvivesAKill(String urls, String first, String second) throws Exception {
    try (Terminal worker = startWorker(urls, first)) {
      packFirstParcel(urls, worker);
      worker.awaitProcess(WORKER_PID).destroyForcibly();
      worker.awaitEnd();
      assertHas("charging Ada\n", worker.output());
    }
    try (Terminal worker = startWorker(urls, second)) {
      worker.awaitOutput("packing parcel 6");
      assertHas(RESULT, submit(urls, "--wait=2m"));
      String output = worker.output();
      assertFalse(output.contains("charging") || output.contains("parcel 1"), output);
    }
  }

  private Terminal startWorker(String urls, String command) throws IOException {
    return new Terminal(project, "export MESH_URL=" + urls + "\n" + command);
  }

  private static void packFirstParcel(String urls, Terminal worker) throws IOException {
    worker.awaitOutput(WORKER_PID);
    submit(urls, "--json");
    await()
        .atMost(Terminal.TIMEOUT)
        .untilAsserted(() -> mesh(0, "history", "order-1", "pack~1", "--mesh", urls));
  }

  private static String submit(String urls, String option) {
    String payload = "--payload={\"customer\": \"Ada\", \"parcels\": 6}";
    return mesh(0, "submit", "--kind=order", "--id=order-1", payload, "--mesh", urls, option);
  }

  /**
   * Returns a line of shell that gives Maven this build's local repository without the folder
   * {@code dev}. So the project uses its own copies of the mesh's libraries, and leaves none of
   * them behind.
   */
  private String mavenWithoutTheMesh() throws IOException {
    String usual = System.getProperty("user.home") + "/.m2/repository";
    Path repository = Files.createDirectory(folder.resolve("repository"));
    try (Stream<Path> groups = Files.list(Path.of(System.getProperty("localRepository", usual)))) {
      for (Path group : groups.filter(it -> !it.endsWith("dev")).toList()) {
        Files.createSymbolicLink(repository.resolve(group.getFileName()), group);
      }
    }
    return """
    export MAVEN_OPTS="$MAVEN_OPTS -Dmaven.repo.local=%s"
    export JAVA_TOOL_OPTIONS="$JAVA_TOOL_OPTIONS -XX:TieredStopAtLevel=1" # also for forked JVMs
    """
        .formatted(repository);
  }

  /** Returns the first of three free ports in a row. */
  private static int threePorts() {
    int first;
    do {
      first = Ports.free();
    } while (Ports.free() != first + 1 || Ports.free() != first + 2);
    return first;
  }
}
