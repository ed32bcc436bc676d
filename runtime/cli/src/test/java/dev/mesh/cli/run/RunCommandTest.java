package dev.mesh.cli.run;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.CommandTest;
import dev.mesh.cli.job.Job;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

@ResourceLock("System.in")
class RunCommandTest extends CommandTest {
  @Test
  void runsTheTasksInAFile() throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("tasks.jsonl"),
            "{\"kind\":\"echo\",\"payload\":\"one\"}\n\n{\"kind\":\"echo\",\"payload\":\"two\"}\n");
    assertEquals(0, mesh("run", file.toString()), err.toString());
    assertEquals(List.of("one", "two"), printed().lines().sorted().toList());
  }

  @Test
  void hasAnExitCodeForSomeFailedTasks() throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("tasks.jsonl"),
            "{\"id\":\"f\",\"kind\":\"fail\"}\n{\"kind\":\"nonsense\"}\n{\"kind\":\"echo\"}\n");
    assertEquals(5, mesh("run", file.toString(), "--json"));
    assertEquals(3, printed().lines().count());
  }

  @Test
  void runsNothingIfALineIsNotJson() throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("tasks.jsonl"), "{\"id\":\"x\",\"kind\":\"echo\"}\n{oops\n");
    assertEquals(2, mesh("run", file.toString()));
    assertTrue(err.toString().contains("tasks.jsonl:2"), err.toString());
    assertEquals(1, mesh("task", "x"));
  }

  @Test
  void runsNothingIfATaskHasAnUnknownField() throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("tasks.jsonl"),
            "{\"id\":\"x\",\"kind\":\"echo\"}\n{\"kind\":\"echo\",\"retrys\":3}\n");
    assertEquals(2, mesh("run", file.toString()));
    assertTrue(
        err.toString().contains("tasks.jsonl:2: a task has no field 'retrys'"), err::toString);
    assertEquals(1, mesh("task", "x"));
  }

  @Test
  void runsACommandForEachFile() throws Exception {
    for (String name : List.of("b.txt", "a.txt", "c.bin")) {
      Files.writeString(folder.resolve(name), name);
    }
    assertEquals(
        0, mesh("run", "--each", folder + "/*.txt", "--", "wc", "-c", "{}"), err.toString());
    List<String> results = printed().lines().sorted().toList();
    assertEquals(2, results.size());
    assertEquals("[wc][-c][" + folder.resolve("a.txt") + "]", results.get(0));
  }

  @Test
  void sendsFilesAlongAndDeletesThemAtTheEnd() throws Exception {
    Files.writeString(folder.resolve("a.txt"), "content");
    Files.writeString(folder.resolve("b.txt"), "");
    assertEquals(
        0,
        mesh("run", "--each", folder + "/*.txt", "--send", "-k", "--", "wc", "-c", "{}"),
        err.toString());
    assertEquals("[wc][-c][{}]a.txt\n[wc][-c][{}]b.txt\n", printed());
    assertEquals(Set.of(), peer.keysInAllMemories());
  }

  @Test
  void runsTheFailedTasksOfARunAgain() throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("tasks.jsonl"),
            "{\"kind\":\"echo\"}\n{\"id\":\"f\",\"kind\":\"fail\"}\n");
    assertEquals(5, mesh("run", file.toString()));
    List<String> lines = err.toString().lines().toList();
    assertEquals("mesh: 1 of 2 failed:", lines.get(1));
    assertEquals("  " + file + ":2", lines.get(2));
    String again = lines.get(3).substring(lines.get(3).indexOf("mesh run"));
    err.getBuffer().setLength(0);
    assertEquals(5, mesh(again.substring("mesh ".length()).split(" ")));
    assertTrue(err.toString().startsWith("mesh: task f: it was meant to fail"), err::toString);
  }

  @Test
  void runsACommandForEachLineOfInput() {
    InputStream before = System.in;
    System.setIn(new ByteArrayInputStream("one\n\ntwo words\n".getBytes(UTF_8)));
    try {
      assertEquals(0, mesh("run", "--retries", "2", "--", "echo", "-n"), err.toString());
    } finally {
      System.setIn(before);
    }
    List<String> results = printed().lines().sorted().toList();
    assertEquals(List.of("[echo][-n][one]", "[echo][-n][two words]"), results);
  }

  @Test
  void stopsAtALineWithAZeroByte() {
    InputStream before = System.in;
    System.setIn(new ByteArrayInputStream(new byte[] {'a', '\n', 0, '\n', 'b'}));
    try {
      assertEquals(2, mesh("run", "--", "echo"));
    } finally {
      System.setIn(before);
    }
    assertEquals("[echo][a]\n", printed());
    assertTrue(
        err.toString().contains("standard input:2: this line has a zero byte"), err::toString);
  }

  @Test
  void keepsTheNumbersOfAPayload() throws Exception {
    String numbers = "[99999999999999.99,1e400,1.10,-0.0,123456789012345678901234567890]";
    Path file =
        Files.writeString(
            folder.resolve("tasks.jsonl"), "{\"kind\":\"echo\",\"payload\":" + numbers + "}");
    assertEquals(0, mesh("run", file.toString()));
    assertEquals(numbers + "\n", printed());
  }

  @Test
  void runsMoreTasksThanMayBeOpenAtOnce() throws Exception {
    int count = 2 * Job.MAX_OPEN + 7;
    StringBuilder tasks = new StringBuilder();
    for (int i = 0; i < count; i++) {
      tasks.append("{\"kind\":\"echo\",\"payload\":\"").append(i).append("\"}\n");
    }
    Path file = Files.writeString(folder.resolve("tasks.jsonl"), tasks);
    assertEquals(0, mesh("run", file.toString()));
    assertEquals(count, printed().lines().distinct().count());
  }
}
