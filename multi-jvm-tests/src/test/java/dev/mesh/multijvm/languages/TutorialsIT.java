package dev.mesh.multijvm.languages;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static dev.mesh.multijvm.support.Programs.mesh;
import static dev.mesh.multijvm.support.Programs.shell;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Languages;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.multijvm.support.Timed;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
@Timed(minutes = 5)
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
    create("java", "start/tutorial-java");
    assertPageQuotes("src/main/java/orders/Orders.java");
    String maven = mavenWithoutTheMesh();
    assertHas("Tests run: 1, Failures: 0", shell(project, maven + shown("mvn test")));
    assertSurvivesAKill(cluster, maven + script(), maven + named("mvn -q compile exec:java"));
  }

  @Test
  void spring() throws Exception {
    create("spring", "start/tutorial-java");
    assertHas(
        "Tests run: 1, Failures: 0", shell(project, mavenWithoutTheMesh() + shown("mvn test")));
  }

  @Test
  @Tag("long")
  void springSurvivesAKill() throws Exception {
    create("spring", "start/tutorial-java");
    String maven = mavenWithoutTheMesh();
    int http = Ports.free();
    Files.write(
        project.resolve("application.properties"),
        List.of(
            "mesh.http.port=" + http,
            "server.port=0",
            "pekko.remote.artery.canonical.port=" + Ports.free()));
    killAfterFirstParcel("http://127.0.0.1:" + http, maven + script());
    assertGoesOn("http://127.0.0.1:" + http, maven + named("mvn -q spring-boot:run"));
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  @Tag("long")
  void springClientOnBoot4(MeshCluster cluster) throws Exception {
    create("spring-client --boot 4", "start/tutorial-java");
    String maven = mavenWithoutTheMesh();
    assertHas("Tests run: 1, Failures: 0", shell(project, maven + shown("mvn test")));
    Files.writeString(project.resolve("application.properties"), "server.port=0");
    assertSurvivesAKill(cluster, maven + script(), maven + named("mvn -q spring-boot:run"));
  }

  @Test
  void pekko() throws Exception {
    create("pekko", "languages/multi-node");
    assertPageQuotesParts("java", "src/test/java/orders/PartitionTest.java");
    assertPageQuotesParts("xml", "pom.xml");
    String maven = mavenWithoutTheMesh();
    assertHas("Tests run: 2, Failures: 0", shell(project, maven + "mvn test -Dtest=OrdersTest"));
  }

  @Test
  @Tag("long")
  void pekkoSurvivesAKill() throws Exception {
    create("pekko", "languages/multi-node");
    String maven = mavenWithoutTheMesh();
    int http = Ports.free();
    String start =
        "MESH_SKIP_ARCHIVE=1 JDK_JAVA_OPTIONS='-Dmesh.replication.call-timeout=1m -Dmesh.http.port=%d -Dpekko.remote.artery.canonical.port=%d' ./start"
            .formatted(http, Ports.free());
    for (int run = 1; run <= 2; run++) { // the orders keep their items after a kill
      try (Terminal member = new Terminal(project, maven + start)) {
        assertHas("result=%d]".formatted(run), member.awaitOutput("clerk: (.*)\n"));
        assertHas("Completed[id=ada.milk", member.awaitOutput("stream: (.*)\n"));
        member.awaitOutput("event: ");
        assertEquals(2 + run, addItem(http));
      }
    }
  }

  @Test
  @Tag("long")
  void pekkoPassesItsMultiNodeTest() throws Exception {
    create("pekko", "languages/multi-node");
    assertHas(
        "Tests run: 3, Failures: 0", shell(project, mavenWithoutTheMesh() + shown("mvn test")));
  }

  @Test
  @Tag("long")
  void clusterBootstrapFormsAMeshOfThree() throws Exception {
    create("pekko", "languages/cluster-bootstrap");
    Path pom = project.resolve("pom.xml");
    String end = "\n  </dependencies>";
    Files.writeString(pom, Files.readString(pom).replace(end, blocks("xml").get(0) + end));
    String http = portPrefix();
    Map<String, String> ports = Map.of("707", http, "760", portPrefix(), "762", portPrefix());
    Files.writeString(
        project.resolve("src/main/resources/bootstrap.conf"),
        Pattern.compile("707|760|762")
                .matcher(blocks("hocon").get(0))
                .replaceAll(it -> ports.get(it.group()))
            + "mesh.replication { call-timeout = 1m, election-timeout = 3s }\n"
            + "pekko.cluster.failure-detector.acceptable-heartbeat-pause = 1m");
    String start = " JDK_JAVA_OPTIONS=-Dconfig.resource=bootstrap.conf ./start";
    assertHas("N=1" + start, page);
    String maven = mavenWithoutTheMesh();
    List<Terminal> members = new ArrayList<>();
    try {
      for (int n = 1; n <= 3; n++) {
        members.add(new Terminal(project, maven + "MESH_SKIP_ARCHIVE=1 N=" + n + start));
        members.get(0).awaitOutput(" INFO ");
      }
      for (Terminal member : members) {
        assertHas("Completed[id=ada.milk", member.awaitOutput("stream: (.*)\n"));
      }
      String peers = mesh(0, "peers", "--mesh", "http://127.0.0.1:" + http + 1);
      for (int n = 1; n <= 3; n++) {
        assertHas("member-" + n, peers);
        assertEquals(2 + n, addItem(Integer.parseInt(http + n)));
      }
    } finally {
      members.forEach(Terminal::close);
    }
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void python(MeshCluster cluster) throws Exception {
    Languages.assumePython();
    create("python", "start/tutorial-python");
    assertPageQuotes("orders.py");
    shell(folder, Runtimes.OLDEST_PYTHON.orDefault() + "python3 -m venv --without-pip bare");
    String python = "unset PYTHONPATH; source ../bare/bin/activate\n";
    assertHas("Ran 1 test", shell(project, python + shown("python3 -m unittest")));
    assertSurvivesAKill(cluster, python + shown("python3 orders.py"));
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void typeScript(MeshCluster cluster) throws Exception {
    Languages.assumeNode();
    create("typescript", "start/tutorial-typescript");
    assertPageQuotes("src/orders.ts");
    String node = "unset NODE_PATH\n";
    shell(project, node + shown("npm install") + " --prefer-offline --no-audit");
    assertEquals("", shell(project, "find . -name ai -o -name @opentelemetry"));
    assertHas("pass 1", shell(project, node + shown("npm test")));
    assertSurvivesAKill(cluster, node + shown("npm start"));
  }

  @Test
  @Tag("long")
  void threePeersSurviveTheLossOfOneAndKeepTheirData() throws Exception {
    Languages.assumePython();
    create("python", "start/tutorial-python");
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

  private void create(String template, String pageName) throws Exception {
    project = folder.resolve("my 1st (shop)");
    shell(unpacked, "bin/mesh new $1 \"$2\"", template, project);
    page = Files.readString(Path.of("../runtime/docs/%s.md".formatted(pageName)));
  }

  private void assertPageQuotes(String file) throws IOException {
    String source = Files.readString(project.resolve(file));
    for (String code : blocks("\\w+")) {
      assertHas(file.endsWith(".java") ? code.replaceAll("(?m)^(?=.)", "  ") : code, source);
    }
  }

  /** Ignores the indentation, and the last brace of a class whose end the page leaves out. */
  private void assertPageQuotesParts(String language, String file) throws IOException {
    String source = Files.readString(project.resolve(file)).replaceAll("(?m)^ +", "");
    for (String code : blocks(language)) {
      assertHas(code.replaceAll("(?m)^ +|^}\n\\z", ""), source);
    }
  }

  private List<String> blocks(String language) {
    Matcher block = Pattern.compile("(?s)```" + language + "\n(.*?)```").matcher(page);
    List<String> blocks = block.results().map(it -> it.group(1)).toList();
    assertFalse(blocks.isEmpty());
    return blocks;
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

  private void assertSurvivesAKill(MeshCluster cluster, String command) throws Exception {
    assertSurvivesAKill(cluster, command, command);
  }

  /** Takes the task from the dead worker at once, as the end of its lease would after 30 s. */
  private void assertSurvivesAKill(MeshCluster cluster, String first, String second)
      throws Exception {
    killAfterFirstParcel(cluster.urls(), first);
    TestClient client = cluster.client(0);
    String token = "{\"token\": %s}".formatted(client.task("order-1").body().get("token"));
    assertEquals(200, client.post("/v1/tasks/order-1/return", token).status());
    assertGoesOn(cluster.urls(), second);
  }

  private void killAfterFirstParcel(String urls, String command) throws Exception {
    try (Terminal worker = startWorker(urls, command)) {
      packFirstParcel(urls, worker);
      worker.awaitProcess(WORKER_PID).destroyForcibly();
      worker.awaitEnd();
      assertHas("charging Ada with key ", worker.output());
    }
  }

  private void assertGoesOn(String urls, String command) throws IOException {
    try (Terminal worker = startWorker(urls, command)) {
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

  /** Adds an item in the Pekko application, and returns the item's position. */
  private static int addItem(int port) throws IOException {
    String payload = "--payload={\"order\": \"ada\", \"name\": \"sugar\"}";
    String url = "--mesh=http://127.0.0.1:" + port;
    String task = mesh(0, "submit", "--kind=add-item", payload, url, "--wait", "2m", "--json");
    return Console.MAPPER.readTree(task).findPath("result").asInt();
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

  /** Returns digits that make a free port with each of the last digits 1 to 3. */
  private static String portPrefix() {
    int first;
    do {
      first = threePorts();
    } while (first % 10 != 1);
    return Integer.toString(first / 10);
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
