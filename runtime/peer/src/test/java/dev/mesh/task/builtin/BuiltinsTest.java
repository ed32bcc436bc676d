package dev.mesh.task.builtin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import dev.mesh.http.FakeMemory;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.service.Handlers;
import dev.mesh.task.service.TaskSettings;
import dev.mesh.task.usercode.Interceptors;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BuiltinsTest {
  private final Handlers handlers = new Handlers(() -> {}, new Interceptors());
  private final FakeMemory memory = new FakeMemory("files");
  @TempDir private Path folder;

  BuiltinsTest() {
    Builtins.register(handlers, settings("allow = [\"*\"]"), name -> memory, run -> {});
  }

  private static TaskSettings settings(String exec) {
    return TaskSettings.of(
        ConfigFactory.parseString("mesh.tasks.exec {" + exec + "}")
            .withFallback(ConfigFactory.load()));
  }

  private String run(String kind, String payload) throws Exception {
    byte[] result =
        handlers
            .of(kind)
            .orElseThrow()
            .handle(new Context(kind, payload))
            .toCompletableFuture()
            .join();
    return new String(result, StandardCharsets.UTF_8);
  }

  private static String quoted(Path path) {
    return Json.MAPPER.createObjectNode().put("file", path.toString()).toString();
  }

  @Test
  void echoReturnsThePayload() throws Exception {
    assertEquals("hello", run("echo", "hello"));
  }

  @Test
  void sleepAcceptsADurationOrMilliseconds() throws Exception {
    assertEquals("PT0.001S", run("sleep", "PT0.001S"));
    assertEquals("1", run("sleep", "1"));
    PermanentFailure failure = assertThrows(PermanentFailure.class, () -> run("sleep", "long"));
    assertTrue(failure.getMessage().contains("'long'"), failure.getMessage());
    assertThrows(PermanentFailure.class, () -> run("sleep", "PT-1S"));
  }

  @Test
  void computesTheSha256OfAFileOrThePayload() throws Exception {
    Path file = Files.writeString(folder.resolve("abc.txt"), "abc");
    String abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
    assertEquals(abc, run("sha256", quoted(file)));
    assertEquals(abc, run("sha256", "abc"));
  }

  @Test
  void wordCountCountsLikeWc() throws Exception {
    Path file = Files.writeString(folder.resolve("text"), "one two\n\tthree  four\nfive");
    assertEquals("{\"lines\":2,\"words\":5,\"bytes\":25}", run("wordcount", quoted(file)));
  }

  @Test
  void failsPermanentlyAndNamesAMissingFile() {
    Path missing = folder.resolve("missing");
    for (String kind : new String[] {"sha256", "wordcount"}) {
      PermanentFailure failure =
          assertThrows(PermanentFailure.class, () -> run(kind, quoted(missing)));
      assertTrue(failure.getMessage().contains(missing.toString()), failure.getMessage());
    }
    assertThrows(PermanentFailure.class, () -> run("wordcount", quoted(folder)));
    assertThrows(PermanentFailure.class, () -> run("wordcount", "no json"));
  }

  @Test
  void execRunsOnlyTheAllowedProgramsWithTheAllowedVariables() throws Exception {
    Builtins.register(
        handlers, settings("allow = [env], environment = [PATH]"), name -> memory, run -> {});

    JsonNode result = Json.MAPPER.readTree(run("exec", "{\"command\": [\"env\"]}"));
    // Where /bin/sh is bash, that shell adds SHLVL.
    assertEquals(
        "PATH=" + System.getenv("PATH") + "\n",
        result.get("stdout").asText().replace("SHLVL=0\n", ""));
    PermanentFailure refusal =
        assertThrows(
            PermanentFailure.class, () -> run("exec", "{\"command\": [\"/usr/bin/env\"]}"));
    assertTrue(refusal.getMessage().contains("may run only env"), refusal.getMessage());
  }

  @Test
  void execKillsAProgramThatTakesTooLong() {
    Builtins.register(
        handlers, settings("allow = [sleep], timeout = 100ms"), name -> memory, run -> {});

    PermanentFailure failure =
        assertThrows(
            PermanentFailure.class, () -> run("exec", "{\"command\": [\"sleep\", \"999\"]}"));
    assertTrue(failure.getMessage().contains("mesh.tasks.exec.timeout"), failure.getMessage());
  }

  @Test
  void execReturnsOutputAndExitCode() throws Exception {
    JsonNode result =
        Json.MAPPER.readTree(
            run("exec", "{\"command\": [\"sh\", \"-c\", \"echo out; echo err >&2\"]}"));
    assertEquals(0, result.get("exitCode").asInt());
    assertEquals("out\n", result.get("stdout").asText());
    assertEquals("err\n", result.get("stderr").asText());
    assertFalse(result.get("truncated").asBoolean());
  }

  @Test
  void execReadsAFileThatWasSentAlongAndDeletesItsCopy() throws Exception {
    memory.put("0", "one ".getBytes(StandardCharsets.UTF_8));
    memory.put("1", "two".getBytes(StandardCharsets.UTF_8));
    String payload =
        "{\"command\": [\"sh\", \"-c\", \"cat {}; echo ' in {}'\"],"
            + "\"file\": {\"name\": \"a.txt\", \"namespace\": \"files\", \"chunks\": %d}}";
    String printed = Json.MAPPER.readTree(run("exec", payload.formatted(2))).get("stdout").asText();
    assertTrue(printed.startsWith("one two in ") && printed.endsWith("/a.txt\n"), printed);
    assertFalse(Files.exists(Path.of(printed.substring("one two in ".length()).strip())));
    PermanentFailure failure =
        assertThrows(PermanentFailure.class, () -> run("exec", payload.formatted(3)));
    assertTrue(failure.getMessage().contains("'a.txt'; send it again"), failure.getMessage());
  }

  @Test
  void execTruncatesLongOutput() throws Exception {
    JsonNode result =
        Json.MAPPER.readTree(
            run("exec", "{\"command\": [\"head\", \"-c\", \"200000\", \"/dev/zero\"]}"));
    int kept = result.get("stdout").asText().length();
    assertTrue(kept > 0 && kept <= ExecOutput.MAX_OUTPUT, "kept " + kept);
    assertTrue(result.get("truncated").asBoolean());
  }

  @Test
  void execExplainsItsFailure() {
    IllegalStateException failure =
        assertThrows(
            IllegalStateException.class,
            () -> run("exec", "{\"command\": [\"sh\", \"-c\", \"echo no >&2; exit 3\"]}"));
    assertTrue(failure.getMessage().endsWith("exit code 3: no"), failure.getMessage());
    assertThrows(PermanentFailure.class, () -> run("exec", "{\"command\": [\"no-such-program\"]}"));
    assertThrows(PermanentFailure.class, () -> run("exec", "ls"));
  }

  @Test
  void anInterruptedExecLeavesNoProcess() throws Exception {
    Path mark = folder.resolve("pid");
    String script = "echo $$ > " + mark + "; exec sleep 60";
    String payload =
        Json.MAPPER
            .createObjectNode()
            .set("command", Json.MAPPER.createArrayNode().add("sh").add("-c").add(script))
            .toString();
    CompletableFuture<Throwable> ended = new CompletableFuture<>();
    Thread runner =
        new Thread(() ->
            ended.complete(assertThrows(InterruptedException.class, () -> run("exec", payload))));
    runner.start();
    Awaitility.await().until(() -> Files.exists(mark) && Files.size(mark) > 1);
    long pid = Long.parseLong(Files.readString(mark).trim());
    runner.interrupt();
    ended.join();
    Awaitility.await().until(() -> ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isEmpty());
  }

  @Test
  void offersExecOnlyIfItIsAllowed() {
    Handlers others = new Handlers(() -> {}, new Interceptors());
    Builtins.register(others, settings(""), name -> memory, run -> {});
    assertFalse(others.kinds().contains("exec"));
    assertTrue(handlers.kinds().contains("exec"));
  }

  record Context(String kind, String text) implements TaskContext {
    @Override
    public String id() {
      return "t1";
    }

    @Override
    public byte[] payload() {
      return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public int attempt() {
      return 1;
    }

    @Override
    public long token() {
      return 1;
    }

    @Override
    public Optional<Instant> deadline() {
      return Optional.empty();
    }

    @Override
    public void progress(String note) {}

    @Override
    public void print(String output) {}

    @Override
    public boolean cancelled() {
      return false;
    }

    @Override
    public byte[] step(String name, Callable<byte[]> work) throws Exception {
      return work.call();
    }

    @Override
    public void sleep(Duration duration) {
      throw new UnsupportedOperationException("no kind in this test sleeps");
    }

    @Override
    public byte[] signal(String name) {
      throw new UnsupportedOperationException("no built-in kind waits for a signal");
    }

    @Override
    public byte[] run(Task task) {
      throw new UnsupportedOperationException("no built-in kind runs other tasks");
    }

    @Override
    public boolean version(String name) {
      return true;
    }
  }

  @Test
  void aSecurePeerReadsOnlyFilesInTheListedFolders() throws Exception {
    Path open = Files.createDirectory(folder.resolve("open"));
    Path secret = Files.writeString(folder.resolve("secret"), "x");
    Map<String, Object> secure =
        Map.of(
            "mesh.security.keys", "a.pem", "mesh.tasks.readable-folders", List.of(open.toString()));
    Builtins.register(
        handlers,
        TaskSettings.of(ConfigFactory.parseMap(secure).withFallback(ConfigFactory.load())),
        name -> memory,
        run -> {});

    assertEquals(
        run("sha256", "x"), run("sha256", quoted(Files.copy(secret, open.resolve("copy")))));
    for (Path path :
        List.of(
            secret,
            open.resolve("../secret"),
            Files.createSymbolicLink(open.resolve("link"), secret))) {
      assertThrows(PermanentFailure.class, () -> run("sha256", quoted(path)));
    }
  }
}
