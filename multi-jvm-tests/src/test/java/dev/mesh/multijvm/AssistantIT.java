package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.cli.client.Ports;
import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteDecisions;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.protocols.decision.Decision.Status;
import dev.mesh.task.Task;
import dev.mesh.task.data.StreamItem;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskStream;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Runs {@code runtime/examples/Assistant.java} at three peers, and kills one in mid-sentence. */
@Tag("lane2")
@ResourceLock("applications") // six of them would start too slowly on two cores
class AssistantIT {
  private static final Kind<String, String> ASSISTANT =
      Kind.of("assistant", String.class, String.class);
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String TEXT =
      """
      Let me read the log.
      Why have 100000 requests failed?
      My colleague says: v2 leaks. May I roll back?
      The rollback is done.
      """;

  @TempDir Path folder;
  private final List<ChildJvm> peers = new ArrayList<>();

  @AfterEach
  void killPeers() {
    peers.forEach(ChildJvm::close);
  }

  @Test
  void theReaderEndsWithEachTextOnce() throws Exception {
    String[] urls = startPeers();
    RemoteMesh mesh = RemoteMesh.at(urls);
    await("the bid of the first peer")
        .atMost(TestPeer.TIMEOUT)
        .ignoreException(ClientException.class)
        .untilAsserted(
            () -> mesh.run(Task.of("echo").capabilities(List.of("stalls")), TestPeer.TIMEOUT));
    try (Workflows workflows = RemoteWorkflows.at(urls)) {
      awaitFirstAssistant(workflows);
      TaskHandle<String> task =
          workflows.start(
              ASSISTANT
                  .task("Why is the shop down?")
                  .with(it ->
                      it.capabilities(List.of("stalls:preferred"))
                          .placement(Task.Placement.CAPABILITY)));
      TaskStream reader = task.stream();
      assertTrue(reader.next());
      assertEquals("Let ", reader.text());
      peers.get(0).close(); // SIGKILL
      assertTrue(reader.next());
      assertTrue(reader.events().stream().anyMatch(StreamItem::isReset), "the step runs again");

      JsonNode child = callAsEve(mesh, "task_claim", Map.of("wait", "10s"), "/task");
      assertTrue(child.path("payload").asText().contains("Why have 100000"), child::toString);
      callAsEve(
          mesh,
          "task_complete",
          Map.of("id", child.get("id"), "token", child.get("token"), "result", "v2 leaks."),
          "/status");

      String vote =
          callAsEve(mesh, "pending_votes", Map.of("wait", "10s"), "/proposals/0/proposal_id")
              .asText();
      RemoteDecisions decisions = new RemoteDecisions(mesh.client());
      decisions.vote(vote, Optional.of("ada"), true);
      assertEquals(Status.OPEN, decisions.vote(vote, Optional.of("bob"), false).value().status());
      callAsEve(mesh, "daa_consensus", Map.of("proposal_id", vote, "vote", "yes"), "/status");

      assertEquals(TEXT, reader.readToEnd());
      assertEquals(TEXT, task.stream().readToEnd(), "for a reader that comes late");
      assertEquals("The rollback is done.", task.result());
    }
  }

  /** A peer bids for built-in kinds before its application has registered the handler. */
  private static void awaitFirstAssistant(Workflows workflows) throws Exception {
    TaskHandle<String> probe =
        workflows.start(ASSISTANT.task("Ready?").with(it -> it.capabilities(List.of("stalls"))));
    assertTrue(probe.stream().next());
    probe.terminate();
  }

  /** Calls an MCP tool until its answer has a field, and returns that field. */
  private static JsonNode callAsEve(
      RemoteMesh mesh, String tool, Map<String, Object> arguments, String field)
      throws IOException {
    String request =
        JSON.writeValueAsString(
            Map.of(
                "jsonrpc",
                "2.0",
                "id",
                1,
                "method",
                "tools/call",
                "params",
                Map.of("name", tool, "arguments", arguments)));
    String path = "/result/structuredContent" + field;
    return await(tool)
        .atMost(TestPeer.TIMEOUT)
        .until(
            () -> JSON.readTree(mesh.client().callMcp("agent=eve", Map.of(), request)),
            answer -> !answer.at(path).isMissingNode())
        .at(path);
  }

  /** Returns the peers' URLs. The model at the first peer stalls after one word. */
  private String[] startPeers() throws IOException {
    String[] javac = {
      "-proc:none",
      "-cp",
      ChildJvm.testClassPath(),
      "-d",
      folder.toString(),
      "../runtime/examples/Assistant.java"
    };
    assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, javac));
    List<Integer> ports = List.of(Ports.free(), Ports.free(), Ports.free());
    List<String> seeds = ports.stream().map("\"127.0.0.1:%d\""::formatted).toList();
    String[] urls = new String[ports.size()];
    for (int i = 0; i < urls.length; i++) {
      String name = "p" + i;
      Files.writeString(
          folder.resolve(name + ".conf"),
          """
          pekko.remote.artery.canonical.port = %d
          mesh { expect = 3, seeds = %s, capabilities = [%s] }
          """
              .formatted(ports.get(i), seeds, i == 0 ? "stalls" : ""));
      String http = String.valueOf(Ports.free());
      List<String> arguments =
          List.of(folder.resolve(name).toString(), http, i == 0 ? "3600000" : "10");
      peers.add(
          PeerProcess.startApplication("AssistantIT", name, Launcher.class.getName(), arguments));
      urls[i] = "http://127.0.0.1:" + http;
    }
    return urls;
  }

  /** Runs the compiled example. Takes its two arguments, and the milliseconds for a word. */
  public static final class Launcher {
    private Launcher() {}

    public static void main(String[] args) throws Exception {
      System.setProperty("config.file", args[0] + ".conf");
      System.setProperty("millisPerWord", args[2]);
      URL[] classes = {Path.of(args[0]).getParent().toUri().toURL()};
      new URLClassLoader(classes)
          .loadClass("Assistant")
          .getMethod("main", String[].class)
          .invoke(null, (Object) args);
    }
  }
}
