package dev.mesh.testkit.workflow;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.Main;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.protocols.directory.Build;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Exports the tasks of a real peer, and replays them against the same and against other code. */
@Tag("lane2")
class ExportReplayTest {
  private static final Kind<String, String> ORDER = Kind.of("order", String.class, String.class);
  private static final String LARGE = "x".repeat(300_000);
  private static final AtomicInteger EFFECTS = new AtomicInteger();

  @TempDir private static Path folder;
  private static MeshNode peer;
  private static Path open;

  private static Handler<String, String> order(String step, String signal) {
    return (text, steps) -> {
      if (text.equals("marked") && steps.version("v2")) {
        steps.step("check", EFFECTS::incrementAndGet);
      }
      assertEquals(text, steps.step(step, String.class, () -> effect(text)));
      try {
        steps.signal(signal);
      } catch (Cancelled e) {
        steps.uncancellable(() -> steps.signal("undone"));
        throw e;
      }
      return steps.step("ship", String.class, () -> effect(text));
    };
  }

  private static String effect(String text) {
    EFFECTS.incrementAndGet();
    if (text.equals("failed")) {
      throw new PermanentFailure("declined");
    }
    return text;
  }

  @BeforeAll
  static void export() {
    Map<String, Object> settings =
        Map.of(
            "mesh.data-dir",
            folder.resolve("data").toString(),
            "mesh.node.grace-period",
            "0s",
            "mesh.http.port",
            0,
            "pekko.fail-mixed-versions", // the multi-node testkit has another version
            "off",
            "pekko.remote.artery.canonical.port",
            Ports.free());
    peer = MeshNode.start(MeshNode.configuration(ConfigFactory.parseMap(settings)));
    peer.mesh().orElseThrow().ready().toCompletableFuture().join();
    awaitOutput("upgrade --json", "\"level\":" + Build.LATEST_LEVEL);
    try (Workflows worker = RemoteWorkflows.at(peer.url())) {
      worker.handle(ORDER, order("pay", "go"));
      worker.start(ORDER.task(LARGE).id("large"));
      for (String id : List.of("marked", "woken", "cancelled", "failed")) {
        worker.start(ORDER.task(id).id(id));
      }
      List.of("large", "marked", "woken", "cancelled").forEach(id -> awaitWait(id, "go"));
      run(0, "cancel cancelled");
      awaitWait("cancelled:cleanup", "undone");
      awaitOutput("tasks --status failed --json", "declined");
    }
    run(0, "signal woken go");
    run(0, "submit --kind order --id new --payload \"new\"");
    run(0, "submit --kind echo --id later --not-before 1h");
    open = folder.resolve("open.jsonl");
    run(0, "export", open.toString());
  }

  private static String run(int exitCode, String words, String... more) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    String[] arguments =
        Stream.concat(Stream.of((words + " --mesh=" + peer.url()).split(" ", -1)), Stream.of(more))
            .toArray(String[]::new);
    assertEquals(exitCode, Main.execute(out, out, arguments), text::toString);
    return text.toString();
  }

  private static void awaitOutput(String command, String part) {
    await().atMost(SOON).untilAsserted(() -> assertTrue(run(0, command).contains(part)));
  }

  private static void awaitWait(String id, String signal) {
    awaitOutput("task --json " + id, "\"awaitedSignals\":[\"%s\"]".formatted(signal));
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  private static <P> int replay(Path file, Kind<P, String> kind, Handler<P, String> handler) {
    WorkflowKit kit = WorkflowKit.create();
    kit.workflows().handle(kind, handler);
    int before = EFFECTS.get();
    try {
      return kit.replay(file).passed();
    } finally {
      assertEquals(before, EFFECTS.get());
    }
  }

  private static List<String> matches(String pattern, String text) {
    return Pattern.compile(pattern)
        .matcher(text)
        .results()
        .map(it -> it.group(1))
        .sorted()
        .toList();
  }

  private static List<String> stoppedBy(String reason, Runnable replay) {
    String message = assertThrows(AssertionError.class, replay::run).getMessage();
    String stops = message.split("the replay cannot know", 2)[0];
    return matches("task '(.*?)' of kind 'order': .*" + reason, stops);
  }

  @Test
  void theSameCodeStopsNoTaskAndRunsNoStep() {
    assertEquals(5, replay(open, ORDER, order("pay", "go")));
  }

  @Test
  void addsFailedTasksOnRequest() {
    Path all = folder.resolve("all.jsonl");
    run(0, "export --failed --kind order", all.toString());
    assertEquals(6, replay(all, ORDER, order("pay", "go")));
  }

  private static Handler<String, String> saga(String complaint) {
    return (way, steps) -> {
      try {
        return steps.step("pay", String.class, () -> effect("failed"));
      } catch (PermanentFailure e) {
        steps.step("undo", EFFECTS::incrementAndGet);
        throw way.equals("same") ? e : new PermanentFailure(complaint);
      }
    };
  }

  @Test
  void aFailedTaskPassesIfItFailsAsBefore() {
    Kind<String, String> kind = Kind.of("saga", String.class, String.class);
    try (Workflows worker = RemoteWorkflows.at(peer.url())) {
      worker.handle(kind, saga("not paid"));
      for (String way : List.of("same", "own")) {
        assertThrows(TasksException.class, worker.start(kind.task(way))::result);
      }
    }
    Path file = folder.resolve("sagas.jsonl");
    run(0, "export --failed --kind saga", file.toString());
    assertEquals(2, replay(file, kind, saga("not paid")));

    String other =
        assertThrows(AssertionError.class, () -> replay(file, kind, saga("a bug"))).getMessage();
    assertTrue(other.startsWith("1 of 2"), other);
    Handler<String, String> early =
        (way, steps) -> {
          throw new PermanentFailure("not paid");
        };
    String both = assertThrows(AssertionError.class, () -> replay(file, kind, early)).getMessage();
    assertTrue(both.startsWith("2 of 2"), both);
  }

  @Test
  void namesEachTaskThatHasPassedAChangedStep() {
    assertEquals(
        List.of("cancelled:cleanup", "large", "marked", "woken"),
        stoppedBy("left out 'pay'", () -> replay(open, ORDER, order("charge", "go"))));
  }

  @Test
  void namesTasksThatWaitForASignalThatTheCodeNoLongerAwaits() {
    assertEquals(
        List.of("large", "marked"),
        stoppedBy("waits for the signal 'go'", () -> replay(open, ORDER, order("pay", "ok"))));
  }

  @Test
  void aVersionKeepsTheWaitOfOlderTasks() {
    Handler<String, String> guarded =
        (text, steps) -> {
          steps.step("pay", String.class, () -> effect(text));
          steps.signal(steps.version("v3") ? "ok" : "go");
          return text;
        };
    assertEquals(
        List.of("cancelled:cleanup", "marked"),
        stoppedBy("", () -> replay(open, ORDER, guarded)),
        "only their calls are left out");
  }

  @Test
  void cannotKnowTheVersionOfATaskThatASignalHasJustWoken() {
    Handler<String, String> guarded =
        (text, steps) -> {
          steps.step("pay", String.class, () -> effect(text));
          boolean isNew = steps.version("v3");
          steps.signal("go");
          return String.valueOf(isNew);
        };
    String message =
        assertThrows(AssertionError.class, () -> replay(open, ORDER, guarded)).getMessage();
    assertEquals(List.of("woken"), matches("task '(.*?)' .* may just have woken it", message));
  }

  @Test
  void namesTasksWithoutAHandler() {
    assertEquals(5, stoppedBy("no handler", () -> WorkflowKit.create().replay(open)).size());
  }

  @Test
  void readsOnlyThePayloadOfATaskThatHasNotBegun() {
    Kind<Integer, String> numbers = Kind.of("order", Integer.class, String.class);
    assertTrue(
        stoppedBy("as Integer", () -> replay(open, numbers, (n, steps) -> "")).contains("new"));
    Handler<String, String> plain = (text, steps) -> text.equals("new") ? effect(text) : "";
    assertEquals(4, stoppedBy("", () -> replay(open, ORDER, plain)).size());
  }

  @Test
  void listsTheTasksThatNeedAVersion() {
    String list = "tasks --json --kind order ";
    String id = "(?m)^\\{\"id\":\"(.*?)\"";
    assertEquals(List.of("marked"), matches(id, run(0, list + "--with-version v2 --limit 1")));
    assertEquals(
        List.of("cancelled:cleanup", "failed", "large", "woken"),
        matches(id, run(0, list + "--without-version v2")));
    assertTrue(run(2, "tasks --with-version v2").contains("add --kind"));
  }

  @Test
  void listsNoTaskForARetiredVersion() {
    Kind<String, byte[]> kind = Kind.of("retiring", String.class, byte[].class).exact();
    try (Workflows worker = RemoteWorkflows.at(peer.url())) {
      worker.handle(
          kind,
          (text, steps) -> {
            steps.retireVersion("v2");
            return steps.signal("go");
          });
      worker.start(kind.task("").id("retired"));
      awaitWait("retired", "go");
    }
    for (String option : List.of("--with-version", "--without-version")) {
      assertEquals(
          List.of(),
          matches("(retired)", run(0, "tasks --json --kind retiring " + option + " v2")));
    }
  }

  @Test
  void takesBlankLinesAfterTheEnd() throws IOException {
    String text = "{\"meshExport\":1}\n{\"tasks\":0}\n\n \r\n";
    Path padded = Files.writeString(folder.resolve("padded"), text);
    assertEquals(0, WorkflowKit.create().replay(padded).passed());
    Files.writeString(padded, text + "{}");
    assertThrows(IllegalArgumentException.class, () -> WorkflowKit.create().replay(padded));
  }

  @Test
  void takesAMarkAndUtf16ButNoOtherEncoding() throws IOException {
    String text = "{\"meshExport\":1,\"note\":\"süß\"}\r\n{\"tasks\":0}\r\n";
    Path saved = folder.resolve("saved");
    for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
      Files.writeString(saved, "\uFEFF" + text, Charset.forName(charset));
      assertEquals(0, WorkflowKit.create().replay(saved).passed());
    }
    Files.writeString(saved, text, Charset.forName("windows-1252"));
    assertThrows(IllegalArgumentException.class, () -> WorkflowKit.create().replay(saved));
  }

  @Test
  void refusesOtherFiles() throws IOException {
    List<String> lines = new ArrayList<>(Files.readAllLines(open));
    String cut = String.join("\n", lines.subList(0, lines.size() - 1));
    lines.remove(lines.size() - 2);
    String gap = String.join("\n", lines);
    for (String text : List.of("", "{}", "{\"meshExport\":1}\n{\"claim\":", cut, gap)) {
      Path other = Files.writeString(folder.resolve("other"), text);
      assertThrows(IllegalArgumentException.class, () -> WorkflowKit.create().replay(other));
    }
    assertTrue(run(2, "export", folder.toString()).contains("name a plain file"));
  }
}
