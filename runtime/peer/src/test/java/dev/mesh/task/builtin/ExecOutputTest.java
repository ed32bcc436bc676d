package dev.mesh.task.builtin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.FakeMemory;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryException;
import dev.mesh.memory.MemoryUsage;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.replay.host.RunTexts;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class ExecOutputTest {
  private static final boolean WHOLE = true;
  private static final boolean PLAIN = false;
  private static final long GROUP_BYTES = 1 << 20;

  private final FakeMemory chunks = new FakeMemory("output-t");

  /** The next answers to the question how many bytes the group holds; afterwards 0. */
  private final Queue<Long> usages = new ArrayDeque<>();

  private final Memory memory =
      proxy(
          Memory.class,
          (self, method, arguments) ->
              method.getName().equals("usage")
                  ? CompletableFuture.completedStage(
                      new MemoryUsage(
                          3, 0, 100, usages.isEmpty() ? 0 : usages.remove(), GROUP_BYTES))
                  : method.invoke(chunks, arguments));

  private final AtomicBoolean hasPrinted = new AtomicBoolean();
  private int attempt = 1;

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private ExecOutput output(boolean wanted) {
    int number = attempt;
    TaskContext context =
        proxy(
            TaskContext.class,
            (self, method, arguments) ->
                switch (method.getName()) {
                  case "id" -> "t";
                  case "attempt" -> number;
                  case "token" -> 8L + number;
                  case "print" -> hasPrinted.getAndSet(true);
                  default -> null;
                });
    return new ExecOutput(context, wanted, Optional.empty(), 256 * 1024, name -> memory);
  }

  private JsonNode result(boolean wanted, int exitCode, byte[] out, byte[] err) throws Exception {
    try (ExecOutput output = output(wanted)) {
      output.read(new ByteArrayInputStream(out), new ByteArrayInputStream(err));
      return Json.MAPPER.readTree(output.result("job " + "x".repeat(3_000), exitCode, false));
    }
  }

  private String error(boolean wanted, byte[] out, byte[] err) {
    String error =
        assertThrows(IllegalStateException.class, () -> result(wanted, 3, out, err)).getMessage();
    assertEquals(error, RunTexts.shortenError(error));
    return error;
  }

  private static byte[] random(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }

  private static byte[] utf8(String text) {
    return text.getBytes(UTF_8);
  }

  private List<Listing.Keyed> entries() {
    return chunks.listAll("", Consistency.STALE).toCompletableFuture().join();
  }

  @Test
  void smallOutputKeepsItsBytesWithoutAWrite() throws Exception {
    byte[] latin = "café".getBytes(ISO_8859_1);
    for (boolean wanted : List.of(PLAIN, WHOLE)) {
      assertEquals(
          "{\"exitCode\":0,\"stdout\":\"caf\ufffd\",\"stdoutBase64\":\"Y2Fm6Q==\",\"stderr\":\"é\",\"truncated\":false}",
          result(wanted, 0, latin, utf8("é")).toString());
    }
    assertTrue(error(WHOLE, latin, utf8("no\n")).contains("exit code 3: no\n{\"exitCode\":3,"));
    assertEquals(List.of(), entries());
  }

  @Test
  void aPlainResultHasTheBeginningAndCountsCharacters() throws Exception {
    String text = "€".repeat(ExecOutput.MAX_OUTPUT);
    assertFalse(result(PLAIN, 0, utf8(text), utf8("")).get("truncated").asBoolean());
    JsonNode cut = result(PLAIN, 0, utf8(text + "x".repeat(200_000)), utf8(""));
    assertEquals(text, cut.get("stdout").asText());
    assertTrue(cut.get("truncated").asBoolean());
    assertEquals(List.of(), entries());
  }

  @Test
  void aFailureHasTheExitCodeAndTheEndOfBothStreams() {
    String error =
        error(PLAIN, utf8("€".repeat(99_999) + "sum\n"), utf8("w\n".repeat(999) + "why"));
    assertTrue(error.contains("x' ended with exit code 3: ..."), error);
    assertTrue(error.contains("w\nwhy\nstandard output: ...€") && error.endsWith("€sum"), error);
  }

  @Test
  void storesLargeOutputOfTheLastAttemptOnly() throws Exception {
    error(WHOLE, random(500_000), random(10));
    attempt++;
    byte[] out = random(300_000);
    byte[] err = random(100_000);
    String[] lines = error(WHOLE, out, err).split("\n", -1);

    StoredOutput stored = StoredOutput.of(Json.MAPPER.readTree(lines[1])).orElseThrow();
    assertEquals(new StoredOutput(10, out.length, err.length), stored);
    assertEquals(List.of("10-0", "10-1", "10-2"), entries().stream().map(it -> it.key()).toList());
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    entries().forEach(it -> all.writeBytes(it.entry().value().toArray()));
    assertEquals(
        new String(out, ISO_8859_1) + new String(err, ISO_8859_1), all.toString(ISO_8859_1));
    assertTrue(entries().stream().allMatch(it -> it.entry().expires().isPresent()));
  }

  @Test
  void waitsForRoom() throws Exception {
    usages.add(GROUP_BYTES * 3 / 4);
    byte[] out = random(20_000);
    assertTrue(result(WHOLE, 0, out, utf8("")).has("stored"));
    assertArrayEquals(out, entries().get(0).entry().value().toArray());
  }

  @Test
  void givesUpIfNoRoomComes() throws Exception {
    usages.add(GROUP_BYTES);
    try (CapturedStream empty = new CapturedStream(0)) {
      OutputStore store = new OutputStore(memory, 1, Duration.ZERO);
      MemoryException full = assertThrows(MemoryException.class, () -> store.store(empty, empty));
      assertEquals(MemoryException.Code.FULL, full.code());
    }
  }

  @Test
  void failsForGoodIfTheOutputCannotBeCarried() {
    String error =
        assertThrows(PermanentFailure.class, () -> result(WHOLE, 0, random(800_000), utf8("")))
            .getMessage();
    assertTrue(error.contains("exit code 0; its output is incomplete: Raft group 3 "), error);
    assertEquals(error, RunTexts.shortenError(error));
    assertEquals(List.of(), entries());
  }

  @Test
  void aTimeOutKeepsTheOutputAndTellsOfAMissingFolder() throws Exception {
    try (ExecOutput output = output(WHOLE)) {
      output.read(new ByteArrayInputStream(utf8("so far")), InputStream.nullInputStream());
      assertEquals(
          "'job' was killed after PT1S; too slow\n{\"cwdMissing\":true,\"stdout\":\"so far\",\"stderr\":\"\",\"truncated\":false}",
          output.timeoutError("job", Duration.ofSeconds(1), "; too slow", true));
    }
  }

  @Test
  void succeedsWhileADaemonHoldsThePipeOpen() throws Exception {
    Pipe pipe = Pipe.open();
    try (ExecOutput output = output(WHOLE);
        Pipe.SinkChannel daemon = pipe.sink()) {
      daemon.write(ByteBuffer.wrap(utf8("started")));
      output.read(Channels.newInputStream(pipe.source()), InputStream.nullInputStream());
      Awaitility.await().untilTrue(hasPrinted);
      JsonNode result = Json.MAPPER.readTree(output.result("job", 0, false));
      assertEquals("started", result.get("stdout").asText());
    }
  }
}
