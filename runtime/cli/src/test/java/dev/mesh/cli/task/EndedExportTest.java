package dev.mesh.cli.task;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.protocols.directory.Build;
import dev.mesh.task.PermanentFailure;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Exports the ended tasks of a real peer with two ledgers. Each test has a kind of its own. */
class EndedExportTest {
  @TempDir private static Path folder;
  private static TestNode peer;
  private static Workflows worker;

  @BeforeAll
  static void start() {
    peer = TestNode.start(folder.resolve("data"), "mesh.replication.ledgers = 2");
    peer.mesh();
    await().until(() -> peer.run(0, "upgrade --json").contains("\"level\":" + Build.LATEST_LEVEL));
    worker = RemoteWorkflows.at(peer.node().url());
  }

  @AfterAll
  static void stop() {
    worker.close();
    peer.close();
  }

  /** Returns the lines of an export: its tasks by their ids, and its summary under the empty id. */
  private static Map<String, JsonNode> export(String name, String options) throws IOException {
    Path file = folder.resolve(name);
    peer.run(0, ("export --ended " + options).strip(), file.toString());
    Map<String, JsonNode> lines = new TreeMap<>();
    for (String text : Files.readAllLines(file)) {
      JsonNode line = Console.MAPPER.readTree(text);
      assertNull(lines.put(line.path("id").asText(), line), text);
    }
    assertEquals(lines.size() - 1, lines.get("").path("tasks").asInt());
    return lines;
  }

  private static Kind<String, String> handled(String name) {
    Kind<String, String> kind = Kind.workflow(name, String.class, String.class);
    worker.handle(
        kind,
        (text, steps) -> {
          String paid = steps.step("charge", String.class, () -> text);
          if (text.equals("declined")) {
            throw new PermanentFailure("no stock");
          }
          return paid;
        });
    return kind;
  }

  private static void run(Kind<String, String> kind, String id, String text) {
    worker.start(kind.task(text).id(id));
    await()
        .until(() ->
            Console.MAPPER.readTree(peer.run(0, "tasks --json --id-prefix " + id)).has("ended"));
  }

  private static JsonNode stepOf(JsonNode task, String name) {
    return task.path("history")
        .valueStream()
        .filter(it -> it.path("name").asText().equals(name))
        .findFirst()
        .orElseThrow()
        .path("value");
  }

  @Test
  void goesOnFromItsCursorWithWholeHistoriesAndLargeValues() throws IOException {
    Kind<String, String> order = handled("order");
    String large = "é\n".repeat(100_000);
    run(order, "order-1", large);
    run(order, "order-2", "declined");

    Map<String, JsonNode> first = export("first.jsonl", "--kind order");
    run(order, "order-3", "small");
    Map<String, JsonNode> second =
        export("second.jsonl", "--kind order --after " + first.get("").path("cursor").asText());

    assertEquals(Set.of("", "order-1", "order-2"), first.keySet());
    for (String field : List.of("payload", "result")) {
      assertEquals(
          large, Console.MAPPER.readTree(first.get("order-1").path(field).asText()).asText());
    }
    assertEquals(large, stepOf(first.get("order-1"), "charge").asText());
    assertEquals("failed", first.get("order-2").path("status").asText());
    assertEquals("declined", stepOf(first.get("order-2"), "charge").asText());
    assertEquals(Set.of("", "order-3"), second.keySet());
    assertEquals(0, second.get("").path("deleted").size());
  }

  @Test
  void hasAPayloadThatOnlyTheKindsRetentionKeeps() throws IOException {
    String basket = "b".repeat(2_000) + "😀";
    run(handled("basket"), "basket-1", basket);

    JsonNode task = export("baskets.jsonl", "--kind basket").get("basket-1");

    assertEquals(basket, Console.MAPPER.readTree(task.path("payload").asText()).asText());
    assertEquals(basket, stepOf(task, "charge").asText());
  }

  @Test
  void keepsTheReasonOfARepair() throws IOException {
    Kind<String, String> parcel = handled("parcel");
    run(parcel, "parcel-1", "small");
    peer.run(0, "repair rerun parcel-1 --reason lost-in-transit --yes");
    worker.task(parcel, "parcel-1").result();

    JsonNode task = export("parcels.jsonl", "--kind parcel").get("parcel-1");

    assertTrue(task.path("attempts").toString().contains("lost-in-transit"), task.toString());
  }

  @Test
  void writesALargeValueThatIsNoJsonInBase64() throws IOException {
    byte[] noise = new byte[300_000];
    new Random(1).nextBytes(noise);
    Path payload = Files.write(folder.resolve("noise"), noise);
    peer.run(0, "submit --kind echo --wait 1m --id noise --payload @" + payload);

    JsonNode task = export("echo.jsonl", "--kind echo").get("noise");

    assertArrayEquals(noise, task.path("resultBase64").binaryValue());
    assertFalse(export("all.jsonl", "").containsKey("noise"));
  }

  @Test
  void saysThatTasksWereDeletedBeforeItCame() throws IOException {
    Kind<String, String> refund = handled("refund");
    String cursor = export("empty.jsonl", "--kind refund").get("").path("cursor").asText();
    run(refund, "refund-1", "small");
    peer.run(0, "repair delete refund-1 --yes");

    Path file = folder.resolve("late.jsonl");
    String said = peer.run(0, "export --ended --kind refund --after " + cursor, file.toString());

    assertTrue(said.contains("may lack tasks of kind 'refund'"), said);
    assertEquals("refund", Console.MAPPER.readTree(file.toFile()).at("/deleted/0/kind").asText());
  }

  @Test
  void refusesWhatWouldLoseTasks() throws IOException {
    String old = Files.writeString(folder.resolve("old.jsonl"), "kept").toString();
    String next = folder.resolve("next.jsonl").toString();

    assertTrue(peer.run(2, "export --ended", old).contains("name a new file"));
    assertTrue(peer.run(2, "export --ended --after null", next).contains("'null' is no cursor"));
    assertTrue(peer.run(2, "export --ended --after=", next).contains("is empty"));
    assertTrue(peer.run(2, "export --after AAAA", next).contains("add --ended"));
    assertFalse(Files.exists(Path.of(next)));
  }
}
