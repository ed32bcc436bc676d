package dev.mesh.task.builtin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.http.FakeMemory;
import dev.mesh.process.LeftProcess;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.service.ExecSettings;
import dev.mesh.task.service.TaskSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ExecKindTest {
  private final FakeMemory memory = new FakeMemory("files");
  private final List<AwardId> givenBack = new ArrayList<>();
  private ExecSettings settings = allow("*", List.of(), Duration.ofHours(1));
  @TempDir private Path folder;

  private static ExecSettings allow(String program, List<String> settable, Duration timeout) {
    return new ExecSettings(List.of(program), List.of("PATH"), settable, timeout);
  }

  /** Runs a payload with ' for ", ~ for ', and FOLDER for the test's folder. */
  private JsonNode run(String payload) throws Exception {
    String json =
        payload.replace('\'', '"').replace('~', '\'').replace("FOLDER", folder.toString());
    return Json.MAPPER.readTree(
        new ExecKind(settings, 100_000, name -> memory, this::giveBack)
            .handle(new BuiltinsTest.Context("exec", json))
            .toCompletableFuture()
            .join());
  }

  /** Acts as a peer that notices its stop at the second question. */
  private void giveBack(AwardId run) {
    givenBack.add(run);
    if (givenBack.size() == 2) {
      Thread.currentThread().interrupt();
    }
  }

  private String stdout(String payload) throws Exception {
    return run(payload).path("stdout").asText();
  }

  private void assertFails(Class<? extends Exception> type, String part, String payload) {
    String message = assertThrows(type, () -> run(payload)).getMessage();
    assertTrue(message.contains(part), message);
  }

  @Test
  void obeysFolderAndVariables() throws Exception {
    JsonNode result =
        run("{'command': ['sh', '-c', 'pwd; printenv A'], 'cwd': 'FOLDER', 'env': {'A': '$x~ *'}}");
    assertEquals(folder.toRealPath() + "\n$x' *\n", result.path("stdout").asText());
    assertFalse(result.has("cwdMissing"));
  }

  @Test
  void runsInThePeersFolderWithAnEmptyInputByDefault() throws Exception {
    assertEquals(Path.of("").toRealPath() + "\n", stdout("{'command': ['pwd'], 'cwd': null}"));
    assertEquals("", stdout("{'command': ['cat']}"));
    assertEquals("5 true\n", stdout("{'command': ['echo', 5, true]}"));
  }

  @Test
  void runsInATemporaryEmptyFolderIfItsOwnIsMissing() throws Exception {
    JsonNode result = run("{'command': ['sh', '-c', 'ls -A; pwd; touch x'], 'cwd': 'FOLDER/no'}");
    assertTrue(result.path("cwdMissing").asBoolean());
    String used = result.path("stdout").asText();
    assertTrue(used.matches("/.*/mesh-cwd-\\w+\n"), used);
    assertFalse(Files.exists(Path.of(used.strip())));
    assertFails(
        PermanentFailure.class, "lacks the folder", "{'command': ['./x'], 'cwd': 'FOLDER/no'}");
  }

  @Test
  void takesASentFileWithAnyName() throws Exception {
    memory.put("0", new byte[] {'x'});
    String payload =
        "{'command': ['sh', '-c', 'cat $0; basename $0'],"
            + " 'file': {'name': {'base64': 'K+kl'}, 'namespace': 'files', 'chunks': 1}}";
    assertEquals("eCvpJQo=", run(payload).path("stdoutBase64").asText());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'command': ['true'], 'timout': '1s'}          | did you mean 'timeout'?
          {'command': ['true'], 'cdw': '/'}              | did you mean 'cwd'?
          {'command': 'true'}                            | the payload of an 'exec' is
          {'command': ['true', ['a']]}                   | a word of the command is ["a"]
          {'command': ['true', 'a\\u0000']}              | without a zero byte
          {'command': ['true', '\\ud800']}               | a word of the command
          {'command': ['true', {'base64': '?'}]}         | a word of the command
          {'command': ['true'], 'cwd': 'a'}              | give an absolute path
          {'command': ['true'], 'env': ['A=1']}          | give an object
          {'command': ['true'], 'env': {'A;b': '1'}}     | the name 'A;b'
          {'command': ['true'], 'env': {'A': null}}      | A is null
          {'command': ['true'], 'timeout': 30}           | 'timeout' is 30
          {'command': ['true'], 'timeout': '0s'}         | give a duration
          {'command': ['true'], 'file': {}}              | the name of the file is missing
          {'command': ['exit']}                          | 'exit': No such file
          {'command': ['/etc/passwd']}                   | Permission denied
          """)
  void refusesForGood(String payload, String message) {
    assertFails(PermanentFailure.class, message, payload);
  }

  @Test
  void warnsOfFieldsOfTheUsersOwn() throws Exception {
    JsonNode result = run("{'command': ['echo', 'a'], 'comment': 'nightly', 'output': 'a.pdf'}");
    assertEquals("a\n", result.path("stdout").asText());
    assertTrue(
        result.path("warning").asText().contains("ignored 'comment', 'output'"), result::toString);
    assertFalse(run("{'command': ['true'], 'output': null}").has("warning"));
    assertFalse(run("{'command': ['true'], 'output': 'whole'}").has("warning"));
  }

  @Test
  void onlyACommandThatSucceedsLeavesBackgroundProcesses() throws Exception {
    String payload =
        "{'command': ['sh', '-c', 'sleep 600 >/dev/null 2>&1 & echo $! > pid; %s'], 'cwd': 'FOLDER', 'timeout': '%s'}";
    run(payload.formatted("true", "5m"));
    assertTrue(LeftProcess.endIfRunning(folder.resolve("pid")));
    assertFails(IllegalStateException.class, "exit code 1", payload.formatted("false", "5m"));
    assertFalse(LeftProcess.endIfRunning(folder.resolve("pid")));
    assertFails(IllegalStateException.class, "killed after", payload.formatted("wait", "500ms"));
    assertFalse(LeftProcess.endIfRunning(folder.resolve("pid")));
  }

  @Test
  void aPeerWithAListOfProgramsLetsTasksSetOnlyListedVariables() throws Exception {
    settings = allow("printenv", List.of("A"), Duration.ofHours(1));
    assertEquals("1\n", stdout("{'command': ['printenv', 'A'], 'env': {'A': '1'}}"));
    for (String name : List.of("PATH", "LD_PRELOAD", "BASH_ENV", "PYTHONPATH")) {
      String payload = "{'command': ['printenv'], 'env': {'%s': 'FOLDER'}}".formatted(name);
      assertFails(PermanentFailure.class, "lets no task set " + name, payload);
    }
  }

  @Test
  void aTasksFolderCannotSupplyAnAllowedProgram() throws Exception {
    Files.createSymbolicLink(folder.resolve("tool"), Path.of("/bin/sh"));
    String payload = "{'command': ['./tool', '-c', 'echo ran'], 'cwd': 'FOLDER'}";
    assertEquals("ran\n", stdout(payload));
    settings = allow("./tool", List.of(), Duration.ofHours(1));
    assertFails(PermanentFailure.class, "cannot run './tool'", payload);
  }

  @ParameterizedTest
  @ValueSource(strings = {"PATH", "LD_AUDIT", "A=1"})
  void refusesASettableVariableThatChoosesCode(String name) {
    var config = ConfigFactory.parseString("mesh.tasks.exec.settable = [\"%s\"]".formatted(name));
    assertThrows(
        ConfigException.class, () -> TaskSettings.of(config.withFallback(ConfigFactory.load())));
  }

  @Test
  void theShorterTimeOutCounts() {
    String payload = "{'command': ['sleep', 600], 'timeout': '%s'}";
    assertFails(IllegalStateException.class, "killed after PT0.01S", payload.formatted("10ms"));
    settings = allow("*", List.of(), Duration.ofMillis(10));
    assertFails(PermanentFailure.class, "mesh.tasks.exec.timeout", payload.formatted("999999d"));
  }

  @Test
  void offersItsTaskBackOnlyAfterASignalThatStopsPeers() {
    assertFails(IllegalStateException.class, "exit code 1", "{'command': ['false']}");
    assertEquals(List.of(), givenBack);
    assertThrows(InterruptedException.class, () -> run("{'command': ['sh', '-c', 'kill $$']}"));
    assertEquals(new AwardId("t1", 1), givenBack.get(0));
  }
}
