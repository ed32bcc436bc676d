package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.Main;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.MemoryUpdates;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.json.JsonValues;
import dev.mesh.json.MeshJson;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.failure.FailureEntries;
import dev.mesh.task.failure.UnreadableFailure;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tries {@code MESH_COMPAT}, {@code MESH_CHECK} and {@code jdk.serialFilter}, which a JVM cannot
 * change, in JVMs of their own.
 */
@Tag("lane2")
class ProcessSettingsTest {
  @TempDir private Path folder;

  private static String text(byte[] bytes) {
    return Bytes.wrap(bytes).asUtf8();
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), text);
  }

  /** Runs a program, and returns the end of its log. */
  private String run(Class<?> main, String compat, String... options) {
    return runWith(Compat.VARIABLE + "=" + compat, main, options);
  }

  private String runWith(String variable, Class<?> main, String... options) {
    List<String> environment = List.of("env", variable);
    try (ChildJvm jvm =
        ChildJvm.start(
            main.getSimpleName(),
            folder.resolve("log"),
            environment,
            ChildJvm.testClassPath(),
            List.of(options),
            main.getName(),
            List.of(folder.resolve("data").toString()))) {
      assertEquals(0, jvm.awaitExit(Duration.ofMinutes(3)), jvm::logTail);
      return jvm.logTail();
    }
  }

  @Test
  void everyDoorAndTheMapperFollowRelease04() {
    run(Of04.class, "0.4");
  }

  @Test
  void anUnknownReleaseIsRefused() {
    run(Unknown.class, "0.3");
  }

  @Test
  void hiddenAndDroppedFieldsAreLogged() {
    String log = run(Fields.class, "");
    for (String part :
        List.of(
            "stores the field 'hash'",
            "memory keeps the fields [pin]",
            "key keeps the fields [hash]")) {
      assertTrue(log.contains(part), log);
    }
    assertFalse(log.contains("'name'"), log);
  }

  @Test
  void storedExceptionsObeyTheFilterOfTheJvm() {
    run(Filtered.class, "", "-Djdk.serialFilter=!dev.mesh.testkit.**");
  }

  @Test
  void workersLogWhatTheirDryReplaysFind() {
    String log = runWith("MESH_CHECK=1", Checked.class);
    assertContains("'remote-2' breaks rule 1", log);
    assertContains("'embedded-2' breaks rule 1", log);
    assertFalse(log.contains("-1' breaks"), log);
  }

  private static MeshNode startPeer(String folder) throws Exception {
    Map<String, Object> settings =
        Map.of(
            "mesh.data-dir",
            folder,
            "mesh.node.grace-period",
            "0s",
            "mesh.http.port",
            0,
            "pekko.fail-mixed-versions",
            "off",
            "pekko.remote.artery.canonical.port",
            Ports.free());
    MeshNode peer = MeshNode.start(MeshNode.configuration(ConfigFactory.parseMap(settings)));
    peer.mesh().orElseThrow().ready().toCompletableFuture().join();
    return peer;
  }

  static final class Checked {
    public static void main(String[] arguments) throws Exception {
      ((Logger) LoggerFactory.getLogger("dev.mesh")).setLevel(Level.WARN);
      try (MeshNode peer = startPeer(arguments[0]);
          Workflows remote = RemoteWorkflows.at(peer.url())) {
        play(remote, "remote");
        play(peer.mesh().orElseThrow().workflows(), "embedded");
      }
      System.exit(0);
    }

    /** Runs a task without steps, a correct one, and one with a random result. */
    private static void play(Workflows flows, String name) {
      Kind<Integer, Double> kind = Kind.of(name, Integer.class, Double.class).exact();
      AtomicInteger works = new AtomicInteger();
      flows.handle(
          kind,
          (number, steps) ->
              number == 0
                  ? works.incrementAndGet()
                  : steps.step("a", Integer.class, works::incrementAndGet)
                      + (number - 1) * Math.random());
      for (int number = 0; number < 3; number++) {
        flows.start(kind.task(number).id(name + "-" + number)).result();
      }
      assertEquals(3, works.get());
    }
  }

  record Name(String name) {}

  static final class Login {
    private final String name;
    private final String hash;

    public Login(String name, String hash) {
      this.name = name;
      this.hash = hash;
    }

    @JsonProperty
    public String name() {
      return name;
    }

    public String hash() {
      return hash;
    }
  }

  private static String updateOfMemory() {
    byte[] stored = MeshJson.write(Map.of("name", "a", "pin", 1));
    return text(MemoryUpdates.writeOver(stored, Name.class, new Name("b")));
  }

  static final class Fields {
    public static void main(String[] arguments) {
      ((Logger) LoggerFactory.getLogger(WorkflowKit.class)).setLevel(Level.WARN);
      assertTrue(updateOfMemory().contains("pin"));
      Workflows flows = WorkflowKit.create().workflows();
      Kind<Void, Void> kind = Kind.of("set", Void.class, Void.class);
      flows.handle(
          kind,
          (none, steps) -> {
            steps.setKeyState(new Login("a", "h"));
            steps.setKeyState(new Name("a"));
            return null;
          });
      flows.start(kind.task(null).key("k")).result();
    }
  }

  static final class Unknown {
    public static void main(String[] arguments) {
      for (Executable it :
          List.<Executable>of(
              WorkflowKit::create, () -> RemoteMesh.at("http://127.0.0.1:" + Ports.free()))) {
        assertContains(
            "MESH_COMPAT is '0.3'", assertThrows(IllegalArgumentException.class, it).getMessage());
      }
    }
  }

  static final class Of04 {
    private static final Kind<Void, Void> FAIL = Kind.of("fail", Void.class, Void.class);
    private static final Request<String, String> ASK =
        Request.of("ask", String.class, String.class);

    public static void main(String[] arguments) throws Exception {
      assertEquals("{\"name\":\"a\"}", text(MeshJson.write(new Login("a", "h"))));
      assertEquals("{\"Name[name=a]\":1}", text(MeshJson.write(Map.of(new Name("a"), 1))));
      assertEquals("{\"name\":\"b\"}", updateOfMemory());
      askInVain(WorkflowKit.create().workflows());
      try (MeshNode peer = startPeer(arguments[0])) {
        try (Workflows remote = RemoteWorkflows.at(peer.url())) {
          askInVain(remote);
        }
        MeshClient client =
            new MeshClient(
                List.of(URI.create(peer.url())), Credentials.NONE, Duration.ofMinutes(1));
        assertEquals("fail", client.get("/v1/compat").at("/kinds/0").asText());
        client.put("/v1/work/kinds/fail/compat", MeshJson.write(Map.of("release", "0.5")));
        String id = askInVain(peer.mesh().orElseThrow().workflows());
        assertEquals("fail", client.get("/v1/compat").at("/kinds/0").asText());
        PrintWriter out = new PrintWriter(new StringWriter());
        assertEquals(
            1, Main.execute(out, out, "signal", id, "ask", "--wait=1m", "--mesh=" + peer.url()));
        URI route = URI.create(peer.url() + "/v1/tasks/" + id + "/signals/ask?id=1&wait=1s");
        HttpRequest ofOtherClient =
            HttpRequest.newBuilder(route).POST(HttpRequest.BodyPublishers.noBody()).build();
        assertEquals(
            424,
            HttpClient.newHttpClient()
                .send(ofOtherClient, HttpResponse.BodyHandlers.discarding())
                .statusCode());
      }
      System.exit(0);
    }

    private static String askInVain(Workflows flows) {
      flows.handle(
          FAIL,
          (none, steps) -> {
            throw new PermanentFailure("no");
          });
      TaskHandle<Void> task = flows.start(FAIL.task(null));
      assertEquals(
          TaskStatus.FAILED,
          assertThrows(TasksException.NoReply.class, () -> task.request(ASK, "")).status());
      return task.id();
    }
  }

  static final class Filtered {
    static final class Plain extends Exception {}

    static final class WithCode extends Exception {
      private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
        in.defaultReadObject();
      }
    }

    /** Returns an entry that has only the form of release 0.3. */
    static Bytes serialized(Exception failure) {
      Bytes entry = FailureEntries.write(failure, it -> it, true);
      return JsonValues.write(JsonValues.read(entry, ObjectNode.class).without("data"));
    }

    public static void main(String[] arguments) {
      ClassLoader loader = Plain.class.getClassLoader();
      Bytes data = FailureEntries.write(new Plain(), it -> it);
      assertEquals(Plain.class, FailureEntries.read(data, loader).getClass());
      assertEquals(
          "no", FailureEntries.read(serialized(new IOException("no")), loader).getMessage());
      Bytes withCode =
          Bytes.utf8(data.asUtf8().replace(Plain.class.getName(), WithCode.class.getName()));
      for (Bytes entry : List.of(serialized(new Plain()), withCode)) {
        assertContains(
            "jdk.serialFilter rejects dev.mesh.testkit",
            assertThrows(UnreadableFailure.class, () -> FailureEntries.read(entry, loader))
                .getMessage());
      }
    }
  }
}
