package dev.mesh.cli.run;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.cli.Main;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.node.TestNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Limits, halts, logs and repeats runs at a real peer. */
@Tag("lane2")
class RunFlowTest {
  private static TestNode peer;

  @TempDir private Path folder;

  @BeforeAll
  static void start(@TempDir Path data) {
    peer = TestNode.start(data, "mesh.tasks { exec.allow = [sh, test], slots = 3 }");
    peer.mesh();
    await().untilAsserted(() -> assertHas("\"slots\":3", peer.run(0, "peers --json")));
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  /** Runs a script in the test's folder for each input, which the script finds in {@code $0}. */
  private String run(int exitCode, String options, String script, String inputs)
      throws IOException {
    Path list = Files.writeString(folder.resolve("inputs"), inputs.replace(' ', '\n'));
    return peer.run(
        exitCode,
        "run " + options,
        "-a",
        list.toString(),
        "--",
        "sh",
        "-c",
        "cd '%s'; %s".formatted(folder, script));
  }

  private String read(String name) throws IOException {
    return Files.readString(folder.resolve(name));
  }

  /** Runs the command that a run has suggested; its words need no quotes. */
  private static String follow(int exitCode, String report) {
    return TestNode.command(exitCode, report.substring(report.indexOf("again: mesh ") + 12));
  }

  @Test
  void runsOneTaskAfterTheOtherWithOneJob() throws Exception {
    run(0, "-P1", "echo $0 >> trace; sleep 0.05; echo $0 >> trace", "a b c");
    assertEquals("a\na\nb\nb\nc\nc\n", read("trace"));
  }

  @Test
  void givesTheFreePlaceToTheNextTaskWhileAnEarlierResultIsAwaited() throws Exception {
    String script = "touch $0; while [ $0 = a -a ! -e d ]; do sleep 0.02; done; echo $0";
    assertEquals("a\nb\nc\nd", run(0, "-k -j2", script, "a b c d"));
  }

  @Test
  void haltsWithTheExitCodeOfTheCommandAndResumes() throws Exception {
    String options = "-j1 --joblog " + folder.resolve("log");
    String script = "echo $0 | tee -a trace; exit $0";
    run(7, options + " --halt soon,fail=1", script, "0 7 00");
    assertEquals("0\n7\n", read("trace"));
    assertEquals("00", run(0, options + " --resume", script, "0 7 00"));
    assertEquals(List.of("Seq Receive Exitval Signal", "1 2 0 0", "2 2 7 0", "3 3 0 0"), log());
  }

  private List<String> log() throws IOException {
    return read("log")
        .lines()
        .map(line -> line.split("\t"))
        .map(columns -> String.join(" ", columns[0], columns[5], columns[6], columns[7]))
        .toList();
  }

  @Test
  void cancelsTheRunningTasksAndLogsNoneOfThem() throws Exception {
    String options = "-k --halt now,success=1 --joblog " + folder.resolve("log");
    assertHas("found", run(0, options, "touch $0.began; sleep $0; echo found", "600 0 601 602"));
    assertEquals(List.of("Seq Receive Exitval Signal", "2 6 0 0"), log());
    assertFalse(Files.exists(folder.resolve("602.began")));
  }

  @Test
  void stopsACommandAfterBareSeconds() throws Exception {
    run(5, "--timeout 0.2 --joblog " + folder.resolve("log"), "sleep $0", "100");
    assertEquals("1 0 -1 15", log().get(1));
  }

  @Test
  void takesTheExitCodeFromNeitherTheOutputNorTheWordsOfACommand() throws Exception {
    String says = "'upload' ended with exit code 7";
    String json = "{\"exitCode\":7,\"stdout\":\"\",\"stdoutBase64\":\"?\",\"truncated\":false}";
    assertEquals("1 0 -1 15", failure(1, "sleep 100", says));
    assertEquals("1 0 -1 15", failure(1, "sleep 100", "failed:\n" + json));
    assertEquals("1 0 3 0", failure(3, "exit 3", "'upload' was killed after 1s"));
    assertEquals("1 0 3 0", failure(3, "exit 3", says + "\n" + json));
  }

  /** Runs a task whose command prints a text that it has among its words, and returns its log. */
  private String failure(int exitCode, String end, String text) throws IOException {
    Map<String, Object> payload =
        Map.of(
            "command",
            List.of("sh", "-c", "echo \"$0\" >&2; " + end, text),
            "timeout",
            exitCode == 1 ? "500ms" : "5m");
    Path file = folder.resolve("tasks");
    Console.MAPPER.writeValue(file.toFile(), Map.of("kind", "exec", "payload", payload));
    peer.run(exitCode, "run --halt now,fail=1 --joblog " + folder.resolve("log"), file.toString());
    return log().get(1);
  }

  @Test
  void printsLinesOfSuccessfulCommandsOnRequest() throws Exception {
    assertEquals("ab", run(0, "-k", "printf $0", "a b"));
    assertEquals("a\nb", run(0, "-k --as-lines", "printf $0", "a b"));
    assertEquals("a\nb", run(0, "-k --as-lines", "printf \"$0 \\n\\n\"", "a b"));
    assertEquals("a\nb", run(0, "-k --as-lines", "[ $0 = blank ] || echo $0; echo", "a blank b"));
    String report = run(5, "--as-lines", "echo $((6 * 7))-$0; false", "a");
    assertFalse(report.lines().anyMatch("42-a"::equals), report);
  }

  @Test
  void passesOnTheWarningAboutAFieldOfThePayloadOnce() throws Exception {
    String task = "{\"kind\":\"exec\",\"payload\":{\"command\":[\"test\",\"a\"],\"by\":\"me\"}}\n";
    Path file = Files.writeString(folder.resolve("tasks"), task + task);
    String report = peer.run(0, "run", file.toString());
    assertHas("ignored 'by'", report);
    assertEquals(1, report.lines().count(), report);
  }

  @Test
  void refusesFormsThatItDoesNotSupport() throws Exception {
    assertHas("not supported", run(2, "-j 50%", "true", "a"));
    assertHas("not supported", run(2, "--timeout 200%", "true", "a"));
    assertHas("needs the --joblog", run(2, "--resume", "true", "a"));
  }

  @Test
  void runsAFileWithIdsTwiceAndItsTasksOnce() throws Exception {
    String task = "{\"id\":\"%s\",\"kind\":\"echo\",\"payload\":\"%s\"}\n";
    Path file = Files.writeString(folder.resolve("tasks"), task.formatted("j1", "one"));
    assertEquals("one", peer.run(0, "run", file.toString()));
    Files.writeString(file, task.formatted("j1", "one") + task.formatted("j2", "two"));
    assertHas("do not run again\none\ntwo", peer.run(0, "run -k", file.toString()));
    Files.writeString(file, task.formatted("j1", "other"));
    assertHas("another task already has the id", peer.run(5, "run", file.toString()));
  }

  @Test
  void suggestsACommandThatRetriesOnlyTheFailedTasksOfTheRun() throws Exception {
    String task =
        "{%s\"kind\":\"exec\",\"payload\":{\"command\":[\"test\",\"-e\",\"%s\"]}}\n"
            .formatted("%s", folder.resolve("mended"));
    Path file = folder.resolve("tasks");
    Files.writeString(file, task.formatted("\"id\":\"older\",\"group\":\"nightly\","));
    peer.run(5, "run", file.toString());
    Files.writeString(
        file,
        task.formatted("\"id\":\"-k\",\"group\":\"nightly\",")
            + task.formatted("\"id\":\"repeated\",")
            + task.formatted(""));
    peer.run(5, "run", file.toString());
    String report = follow(5, peer.run(5, "run", file.toString()));
    assertHas("3 of 3 failed", report);
    Files.createFile(folder.resolve("mended"));
    follow(0, report);
    assertHas("1 completed, 1 failed", peer.run(5, "group nightly"));
  }

  @Test
  void saysThatNoPeerHandlesAKindWhileTheTaskWaits() throws Exception {
    assertHas("has a handler for kind 'ehco'", peer.run(0, "submit --kind ehco"));
    Path file = Files.writeString(folder.resolve("tasks"), "{\"id\":\"typo\",\"kind\":\"ecoh\"}");
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    CompletableFuture<Integer> run =
        CompletableFuture.supplyAsync(
            () -> Main.execute(out, out, "run", "--mesh", peer.node().url(), file.toString()));
    await().untilAsserted(() -> assertHas("has a handler for kind 'ecoh'", text));
    peer.run(0, "cancel typo");
    assertEquals(5, run.get(scaledSeconds(120).toSeconds(), TimeUnit.SECONDS));
  }

  @Test
  void leadsTheCommandsThatAPeerSuggestsToThatPeer() {
    String message = peer.run(0, "drain " + peer.mesh().self().value());
    String hint = message.substring(message.indexOf("'mesh ") + 6, message.lastIndexOf('\''));
    assertHas("--mesh " + peer.node().url(), hint);
    assertHas("gets new tasks again", TestNode.command(0, hint));
  }
}
