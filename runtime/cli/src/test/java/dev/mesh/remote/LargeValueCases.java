package dev.mesh.remote;

import static dev.mesh.cli.node.TestNode.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Large values, for our client and for one that knows no references. {@link RemoteClientTest} runs
 * these.
 */
abstract class LargeValueCases extends RemoteFixture {
  static final String LOOK_ALIKE = "{\"mesh.value\":\"%s-300000\"}".formatted("0".repeat(64));

  private static final int PIECE = 256 * 1024;

  /** Draws texts whose characters and faults lie across the ends of pieces. */
  private static List<byte[]> values() {
    Random random = new Random(Long.getLong("mesh.sim.seed", 1));
    List<String> signs = List.of("a", "\"", "\\", "\n", "\0", "é", "€", "😀");
    List<byte[]> all = new ArrayList<>(List.of(LOOK_ALIKE.getBytes(UTF_8), new byte[PIECE + 1]));
    for (int before = 1; before <= 3; before++) {
      String rest =
          random.ints(160_000, 0, signs.size()).mapToObj(signs::get).collect(Collectors.joining());
      byte[] text = ("a".repeat(PIECE - before) + "😀" + rest + "😀").getBytes(UTF_8);
      all.addAll(List.of(text, Arrays.copyOf(text, text.length - before)));
    }
    return all;
  }

  private static byte[] bytesOf(JsonNode json, String field) {
    return json.has(field)
        ? json.get(field).asText().getBytes(UTF_8)
        : Base64.getDecoder().decode(json.get(field + "Base64").asText());
  }

  @Test
  void everyAnswerHasTheValueItself() {
    for (byte[] value : values()) {
      String id = mesh.submit("echo", value);
      assertArrayEquals(value, mesh.awaitResult(id, LONG));

      JsonNode plain = mesh.client().get("/v1/tasks/" + id);
      assertArrayEquals(value, bytesOf(plain, "result"));
      assertEquals(
          Arrays.equals(value, new String(value, UTF_8).getBytes(UTF_8)), plain.has("result"));
      assertArrayEquals(
          value, bytesOf(mesh.client().get("/v1/tasks?ids=unknown," + id).get(1), "result"));
    }
  }

  @Test
  void linesKeepTheirOrderAroundLargeValues() {
    List<String> texts = List.of("a", "b\n".repeat(PIECE), "c", "d".repeat(PIECE + 1));
    List<ObjectNode> tasks =
        texts.stream().map(it -> json("kind: echo").put("payload", it)).toList();

    List<JsonNode> answers = mesh.client().postLines("/v1/tasks?wait=30s", tasks);

    assertEquals(texts, answers.stream().map(it -> it.path("result").asText()).toList());
  }

  @Test
  void aPlainWorkerGetsValuesInBoundedAnswers() {
    String large = "p".repeat(9 << 20);
    String medium = "m".repeat(PIECE + 1);
    mesh.run(Task.of("echo", "").payload(Bytes.utf8(medium)).id("plain-0"), LONG);
    Task task = Task.of("plain", "").payload(Bytes.utf8(large)).after("plain-0");
    Task tooLarge = task.payload(Bytes.wrap(new byte[(16 << 20) + 1])).id("plain-3");
    assertEquals(
        Set.of("plain-3"),
        mesh.submitAll(List.of(tooLarge, task.id("plain-1"), task.id("plain-2"))).keySet());

    for (int i = 0; i < 2; i++) {
      JsonNode claimed =
          mesh.client().post("/v1/work", json("worker: w, kinds: [plain], max: 9, wait: 20s"));
      assertEquals(1, claimed.size());
      JsonNode run = claimed.get(0);
      assertEquals(large, run.path("payload").asText());
      assertEquals(medium, run.at("/predecessors/0/result").asText());
      assertTrue(run.path("moreSteps").asBoolean());
      String path = "/v1/tasks/" + run.get("id").asText();
      assertEquals(
          medium,
          mesh.client()
              .get(path + "/steps?token=" + run.get("token"))
              .at("/steps/0/value")
              .asText());
      JsonNode ended =
          mesh.client()
              .post(path + "/result", json("token: " + run.get("token")).put("result", medium + i));
      assertEquals(medium + i, ended.path("result").asText());
    }
  }

  @Test
  void aWorkerTakesAndReturnsTheLargestValue() {
    byte[] value = new byte[16 << 20];
    new Random(1).nextBytes(value);
    Kind<byte[], byte[]> shift = Kind.of("shift", byte[].class, byte[].class);
    try (Workflows workflows = RemoteWorkflows.at(url())) {
      workflows.handle(shift, (bytes, steps) -> Arrays.copyOfRange(bytes, 1, bytes.length + 1));
      assertArrayEquals(
          Arrays.copyOfRange(value, 1, value.length + 1),
          workflows.start(shift.task(value)).result());
    }
  }

  @Test
  void refusesALongerBodyBeforeItComesAndForgetsBrokenUploads() throws IOException {
    String head =
        "POST /v1/tasks/t/values?kind=echo HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: %s\r\n\r\n";
    assertTrue(firstLine(head.formatted((16 << 20) + 1)).contains(" 413 "));
    for (long sent = 0; sent < Runtime.getRuntime().maxMemory() / 6; sent += 16 << 20) {
      assertTrue(firstLine(head.formatted(16 << 20)).contains(" 100 "));
    }
  }

  private static String firstLine(String request) throws IOException {
    try (Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), URI.create(url()).getPort())) {
      socket.setSoTimeout(20_000);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
    }
  }
}
