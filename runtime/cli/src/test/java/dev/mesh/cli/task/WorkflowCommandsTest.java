package dev.mesh.cli.task;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.Main;
import dev.mesh.cli.client.ByteWriter;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.node.TestNode;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tags, large values, requests, streams, repairs and retentions, at a real peer. */
class WorkflowCommandsTest {
  @TempDir private static Path folder;
  private static TestNode peer;

  @BeforeAll
  static void start() {
    peer = TestNode.start(folder.resolve("data"), "mesh.tasks.slots = 4");
    peer.mesh();
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  private static int execute(OutputStream out, OutputStream err, String words) {
    return Main.execute(
        new ByteWriter(out),
        new ByteWriter(err),
        (words + " --mesh=" + peer.node().url()).split(" "));
  }

  private static byte[] stdout(String words) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    assertEquals(0, execute(out, System.err, words));
    return out.toByteArray();
  }

  private static JsonNode json(String words) throws IOException {
    return Console.MAPPER.readTree(stdout(words + " --json"));
  }

  @Test
  void findsTasksByTheTagsOfAllThreeCommands() throws IOException {
    String tag = "--tag=who= Zoë & Co, a=b+c%20";
    peer.run(0, "submit --kind echo --id tagged --tag tier=gold", tag);
    peer.run(0, "submit --kind echo --id other --tag who=Zoë");
    peer.run(0, "schedule add @yearly --name timed --kind echo", tag);
    peer.run(0, "schedule run timed");
    Path lines =
        Files.writeString(
            folder.resolve("tags.jsonl"),
            "{\"id\":\"line\",\"kind\":\"echo\",\"tags\":{\"own\":\"1\"}}");
    peer.run(0, "run " + lines, tag);
    await().until(() -> peer.run(0, "tasks --json", tag).lines().count() == 3);
    assertEquals(
        "line",
        Console.MAPPER.readTree(peer.run(0, "tasks --json --tag own=1", tag)).path("id").asText());
    assertHas("gold", peer.run(0, "task tagged"));
    Path own =
        Files.writeString(
            folder.resolve("own.jsonl"), TestNode.json("kind = echo, tags.a = \"\"").toString());
    assertHas("is ignored: the value of tag", peer.run(0, "run " + own));
    assertHas("not like customer=ada", peer.run(2, "tasks --tag who"));
    assertHas("give only one", peer.run(2, "submit --kind echo --tag a=1 --tag a=2"));
    assertHas("0 characters", peer.run(2, "run --tag a= " + lines));
  }

  @Test
  void printsLargeValuesExactly() throws IOException {
    byte[] noise = new byte[300_001];
    new Random(1).nextBytes(noise);
    String base64 = Base64.getEncoder().encodeToString(noise);
    String submit = "submit --kind echo --wait 1m --payload @";
    assertTrue(
        peer.run(0, submit + Files.write(folder.resolve("noise"), noise) + " --id noise")
            .endsWith("\n" + base64));
    assertArrayEquals(noise, stdout("task noise --result"));
    assertEquals(base64, json("task noise").path("resultBase64").asText());
    String lookAlike = "{\"mesh.value\":\"%s-9\"}".formatted("0".repeat(64));
    for (String text : List.of("\u009b\"é😀\n\0x".repeat(30_000), lookAlike)) {
      assertEquals(
          text,
          json(submit + Files.writeString(folder.resolve("text"), text)).path("result").asText());
      Path line =
          Files.writeString(
              folder.resolve("large.jsonl"),
              Console.MAPPER.writeValueAsString(Map.of("kind", "echo", "payload", text)));
      assertEquals(text + "\n", new String(stdout("run " + line), StandardCharsets.UTF_8));
      assertEquals(text, json("run " + line).path("result").asText());
    }
    peer.run(
        0,
        "submit --kind idle --id idle --payload @%1$s --signal first=@%1$s"
            .formatted(folder.resolve("noise")));
    peer.run(0, "signal idle second --file " + folder.resolve("noise"));
    for (String words :
        List.of("task idle --payload", "history idle signal:first", "history idle signal:second")) {
      assertArrayEquals(noise, stdout(words), words);
    }
    assertHas("signal:second  (300001 bytes)", peer.run(0, "history idle"));
    assertHas("has no result", peer.run(4, "task idle --result"));
    assertHas("more than 16777216 bytes", peer.run(2, submit + "/dev/zero"));
  }

  @Test
  void startsAWorkflowByASignalAndGetsEachReplyOnce() {
    Request<Integer, Integer> add = Request.of("add", Integer.class, Integer.class);
    peer.mesh()
        .workflows()
        .handle(
            Kind.of("sum", Void.class, Void.class),
            (none, steps) -> {
              for (int sum = 0; sum < 100; ) {
                var asked = steps.request(add);
                sum += asked.value();
                steps.publish(List.of(sum));
                asked.reply(sum);
              }
              return null;
            });
    assertEquals("sum", peer.run(0, "submit --kind sum --id sum --signal add=1"));
    assertHas("there already", peer.run(0, "submit --kind sum --id sum --signal add=2"));
    assertEquals("7", peer.run(0, "signal sum add 4 --id r --wait 1m"));
    assertEquals("7", peer.run(0, "signal sum add 4 --id r --wait 1m"));
    await().untilAsserted(() -> assertHas("[7]", peer.run(0, "tasks --kind sum --state")));
    assertHas("repeat the command with --id", peer.run(4, "signal sum unknown --wait 10ms"));
    assertEquals("107", peer.run(0, "signal sum add 100 --wait 1m"));
    assertHas("without a reply", peer.run(1, "signal sum add 1 --wait 1m"));
    assertHas("--id", peer.run(2, "submit --kind sum --signal add=1"));
  }

  @Test
  void followsAStreamAndTellsOfWithdrawnText() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    peer.mesh()
        .workflows()
        .handle(
            Kind.of("talk", Void.class, Void.class),
            (none, steps) -> {
              steps.step("greet", () -> steps.emit("Grüße, "));
              steps.step("say", () -> steps.emit("take " + runs.incrementAndGet()));
              steps.signal("end");
              return null;
            });
    peer.run(0, "submit --kind talk --id talk");
    ByteArrayOutputStream live = new ByteArrayOutputStream();
    FutureTask<Integer> follower = new FutureTask<>(() -> execute(live, live, "stream talk"));
    new Thread(follower).start();
    await()
        .until(() ->
            live.toString(StandardCharsets.UTF_8).equals("Grüße, take 1")
                && peer.run(0, "history talk").contains("  say"));
    peer.run(0, "repair rerun talk --from say --yes");
    peer.run(0, "signal talk end");
    assertEquals(0, follower.get());
    assertTrue(
        live.toString(StandardCharsets.UTF_8)
            .matches("Grüße, take 1mesh: step say runs again.*\ntake 2"),
        live::toString);
    assertEquals("Grüße, take 2", peer.run(0, "stream talk"));
    assertEquals("take 2", peer.run(0, "stream talk --step say"));
    assertHas("{\"type\":\"end\",\"status\":\"completed\"}", peer.run(0, "stream talk --json"));
    assertHas("no task", peer.run(1, "stream nobody"));
  }

  @Test
  void repairsOnlyAfterAConfirmation() {
    AtomicInteger calls = new AtomicInteger();
    peer.mesh()
        .workflows()
        .handle(
            Kind.of("bill", Void.class, Integer.class),
            (none, steps) ->
                100 * steps.step("count", Integer.class, calls::incrementAndGet)
                    + 10 * steps.step("price", Integer.class, calls::incrementAndGet)
                    + steps.signal(Signal.of("tip", Integer.class)));
    peer.run(1, "submit --kind bill --id bill --signal tip=plenty --wait 1m");
    assertHas("add --yes", peer.run(2, "repair drop-signal bill tip"));
    assertEquals("plenty", peer.run(0, "history bill signal:tip"));
    peer.run(0, "repair drop-signal bill tip --yes");
    peer.run(0, "retry bill");
    assertHas("bill", peer.run(1, "repair delete bill --yes"));
    peer.run(0, "signal bill tip 5");
    assertEquals("125", peer.run(0, "task bill --result --wait 1m"));
    assertEquals(
        "plan: run task bill again from price\n  runs again  price\n  runs again  signal:tip",
        peer.run(0, "repair rerun bill --from price --dry-run --yes"));
    assertHas("'prize'", peer.run(2, "repair rerun bill --from prize --yes"));
    assertHas("is empty", peer.run(2, "repair rerun bill --yes", "--from", ""));
    peer.run(0, "repair copy bill --from price --yes");
    assertEquals("135", peer.run(0, "task bill:copy --result --wait 1m"));
    peer.run(0, "repair rerun bill --yes", "--reason", "100% wrong");
    assertEquals("455", peer.run(0, "task bill --result --wait 1m"));
    assertHas("100% wrong", peer.run(0, "task bill"));
    peer.run(0, "repair delete bill --yes");
    peer.run(0, "submit --kind echo --id bill --wait 1m");
  }

  @Test
  void zeroRetriesOverrideATypedKindOrCauseAWarning() throws IOException {
    AtomicInteger runs = new AtomicInteger();
    peer.mesh()
        .workflows()
        .handle(
            Kind.of("once", Void.class, Void.class).retries(1),
            (none, steps) -> {
              throw new IOException("run " + runs.incrementAndGet());
            });
    assertHas("run 1", peer.run(1, "submit --kind once --retries 0 --wait 1m"));
    peer.run(0, "schedule add @yearly --name once --kind once --retries 0");
    assertHas("run 2", peer.run(1, "task --wait 1m", peer.run(0, "schedule run once")));

    String warned = peer.run(1, "submit --kind once --id once --retries 0 --wait 1m");
    assertHas("add --backoff 1s", warned);
    assertHas("run 4", warned);
    String mended = "submit --kind once --id once2 --retries 0 --backoff 1s --wait 1m";
    assertHas("run 5", peer.run(1, mended));

    Path file = Files.writeString(folder.resolve("once"), "{\"kind\":\"echo\"}\n".repeat(2));
    String printed = peer.run(0, "run --retries 0", file.toString());
    assertEquals(1, printed.lines().filter(it -> it.contains("--retries 0")).count(), printed);
  }

  @Test
  void aRetryOfAnOpenTaskSaysThatNothingChanges() throws IOException {
    peer.run(0, "submit --kind echo --id tomorrow --not-before 1d");
    String printed = peer.run(0, "retry tomorrow");
    assertTrue(printed.startsWith("mesh: task tomorrow has not failed, so nothing"), printed);
    assertEquals(1, printed.lines().count(), printed);
    assertEquals("queued", json("retry tomorrow").path("status").asText());
  }

  @Test
  void aRetryNamesTheRepairForAStoredFailure() {
    AtomicInteger charges = new AtomicInteger();
    peer.mesh()
        .workflows()
        .handle(
            Kind.of("saga", Void.class, Integer.class).retries(0),
            (none, steps) -> {
              try {
                return steps.step("charge", Integer.class, () -> 6 / charges.getAndIncrement());
              } catch (ArithmeticException e) {
                steps.step("release", Boolean.class, () -> true);
                throw e;
              }
            });
    peer.run(1, "submit --kind saga --id saga --wait 1m");
    String repair = "repair rerun saga --from charge";
    assertHas("use 'mesh " + repair + "'", peer.run(0, "retry saga"));
    peer.run(1, "task saga --wait 1m");
    assertEquals(1, charges.get());
    peer.run(0, repair + " --yes");
    assertEquals("6", peer.run(0, "task saga --result --wait 1m"));
  }

  @Test
  void setsAndRemovesARetention() {
    assertHas("7d", peer.run(0, "retention invoice 168h"));
    assertHas("operator", peer.run(0, "retention"));
    peer.run(2, "retention invoice 0s");
    peer.run(2, "retention invoice 1h --remove");
    assertHas("retention of the mesh", peer.run(0, "retention invoice --remove"));
  }

  @Test
  void raisesARateForATaskThatWaits() {
    String limit = " --kind echo --limit acme=1/1h";
    peer.run(0, "submit --wait 60s" + limit);
    peer.run(0, "submit --id behind-rate" + limit);
    assertHas("1 per 1h", peer.run(0, "limits"));
    assertHas("add --per", peer.run(0, "limits acme 1000"));
    assertHas("1000 per 1h", peer.run(0, "limits acme 1000 --per 1h"));
    peer.run(0, "task behind-rate --wait 60s");
    peer.run(2, "limits acme 0");
    peer.run(2, "limits acme --per 1h");
    peer.run(2, "limits acme 5 --remove");
    assertFalse(peer.run(0, "limits acme --remove").contains("1000"));
  }
}
