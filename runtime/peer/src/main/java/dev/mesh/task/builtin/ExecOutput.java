package dev.mesh.task.builtin;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryException;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import java.io.InputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The output of one command, and the result or failure made from that output.
 *
 * <p>While the command runs, operators see the end of both output streams, and the latest line of
 * its standard output is the progress of the task.
 *
 * <p>The result is {@code {"exitCode", "stdout", "stderr", "truncated"}}. It has at most {@value
 * #MAX_OUTPUT} characters of each stream, or fewer if they do not fit into a result. A stream that
 * is not UTF-8 is also in {@code stdoutBase64} or {@code stderrBase64}, unless {@code truncated} is
 * true. {@code cwdMissing} is true if the peer lacks the task's folder. An exit code other than 0
 * is a failure, whose text ({@link CommandFailure}) has the end of both streams.
 *
 * <p>With {@code "output": "whole"} in the payload, output that does not fit into {@value
 * #MAX_INLINE_BYTES} bytes of JSON goes to the shared memory. The result then has the end of both
 * streams, and {@code stored} ({@link StoredOutput}). The text of a failure has two lines: the
 * reason, and the same JSON object.
 */
final class ExecOutput implements AutoCloseable {
  static final int MAX_OUTPUT = 64 * 1024;

  /** Small, because a client may hold a thousand results until it can print them in order. */
  private static final int MAX_INLINE_BYTES = 16 * 1024;

  /** The length at which the text of a failure would be cut. The next three lengths fit into it. */
  private static final int MAX_ERROR_CHARS = 2_000;

  private static final int MAX_COMMAND_CHARS = 600;
  private static final int MAX_END_BYTES = 500;
  private static final int MAX_LAST_LINE_BYTES = 200;
  private static final Duration STORE_PATIENCE = Duration.ofMinutes(5);

  private final TaskContext context;
  private final boolean isWholeWanted;
  private final Optional<String> warning;
  private final int maxResult;
  private final Function<String, Memory> memory;
  private final LatestLine latest = new LatestLine();
  private final CapturedStream stdout;
  private final CapturedStream stderr;

  /**
   * The whole output, or a part of it with the reason why the rest is lost.
   *
   * @param json the output in the form of a result
   */
  private record Delivery(ObjectNode json, Optional<String> loss) {}

  /**
   * @param warning becomes a field of the result
   * @param memory returns a namespace of the shared memory
   */
  ExecOutput(
      TaskContext context,
      boolean isWholeWanted,
      Optional<String> warning,
      int maxResult,
      Function<String, Memory> memory) {
    this.context = context;
    this.isWholeWanted = isWholeWanted;
    this.warning = warning;
    this.maxResult = maxResult;
    this.memory = memory;
    long kept = isWholeWanted ? StoredOutput.MAX_STREAM_BYTES : CapturedStream.HEAP_BYTES;
    this.stdout = new CapturedStream(kept);
    this.stderr = new CapturedStream(kept);
  }

  /** Starts to read the streams of the command. */
  void read(InputStream out, InputStream err) {
    Consumer<String> print = context::print;
    stdout.start(out, print.andThen(latest::append));
    stderr.start(err, print);
  }

  void reportProgress() {
    latest.takeIfNew().ifPresent(context::progress);
  }

  /**
   * Returns the result of a command that has exited, or throws its failure. May wait for room in
   * the shared memory.
   *
   * @param command the command as text, for messages
   * @param lackedFolder whether this peer lacks the folder that the task has asked for
   */
  byte[] result(String command, int exitCode, boolean lackedFolder) throws InterruptedException {
    ObjectNode facts = awaitStreams(lackedFolder).put("exitCode", exitCode);
    String ending = CommandFailure.exited(shorten(command), exitCode);
    if (exitCode != 0) {
      throw new IllegalStateException(errorText(ending, facts));
    }
    warning.ifPresent(text -> facts.put("warning", text));
    if (!isWholeWanted) {
      return Json.bytes(beginnings(facts));
    }
    Delivery delivery = deliver(facts, Math.min(maxResult, MAX_INLINE_BYTES));
    if (delivery.loss().isPresent()) {
      // The command has had its effects, so it must not run again by itself.
      throw new PermanentFailure(twoLines(ending, delivery));
    }
    return Json.bytes(delivery.json());
  }

  /**
   * Returns the error of a command that the peer has ended, with the output so far.
   *
   * @param remark follows the time-out in the text
   */
  String timeoutError(String command, Duration timeout, String remark, boolean lackedFolder)
      throws InterruptedException {
    return errorText(
        CommandFailure.timedOut(shorten(command), timeout) + remark, awaitStreams(lackedFolder));
  }

  /** Waits for the end of both streams, after the command has exited. */
  void awaitEnd() throws InterruptedException {
    stdout.awaitEnd();
    stderr.awaitEnd();
  }

  /** Waits for the end of the streams, and returns the start of a result. */
  private ObjectNode awaitStreams(boolean lackedFolder) throws InterruptedException {
    awaitEnd();
    ObjectNode facts = Json.MAPPER.createObjectNode();
    return lackedFolder ? facts.put("cwdMissing", true) : facts;
  }

  private String errorText(String reason, ObjectNode facts) throws InterruptedException {
    if (isWholeWanted) {
      String said = end(stderr, MAX_LAST_LINE_BYTES);
      String line = reason + prefixed(": ", said.substring(said.lastIndexOf('\n') + 1));
      return twoLines(line, deliver(facts, MAX_ERROR_CHARS - line.length() - 1));
    }
    return CommandFailure.withoutJson(
        reason
            + prefixed(": ", end(stderr, MAX_END_BYTES))
            + prefixed("\nstandard output: ", end(stdout, MAX_END_BYTES))
            + (facts.has("cwdMissing")
                ? "\nIt ran in an empty folder: the peer lacks its 'cwd'."
                : ""));
  }

  private String twoLines(String reason, Delivery delivery) {
    String line =
        reason + delivery.loss().map(it -> "; its output is incomplete: " + shorten(it)).orElse("");
    ObjectNode json = delivery.json();
    if (delivery.loss().isPresent()) {
      json = ends(json, MAX_ERROR_CHARS - line.length() - 1);
    }
    return line.replace('\n', ' ') + "\n" + new String(Json.bytes(json), UTF_8);
  }

  // ---- the output as JSON

  /** Returns as much of the beginning of both streams as fits into a result. */
  private ObjectNode beginnings(ObjectNode facts) {
    String out = new String(stdout.read(0, CapturedStream.HEAP_BYTES), UTF_8);
    String err = new String(stderr.read(0, CapturedStream.HEAP_BYTES), UTF_8);
    boolean isShort = Math.max(out.length(), err.length()) <= MAX_OUTPUT;
    Optional<ObjectNode> whole = isShort ? whole(facts, maxResult) : Optional.empty();
    if (whole.isPresent()) {
      return whole.get();
    }
    for (int max = MAX_OUTPUT; ; max /= 2) {
      ObjectNode json =
          facts
              .deepCopy()
              .put("stdout", out.substring(0, Math.min(max, out.length())))
              .put("stderr", err.substring(0, Math.min(max, err.length())))
              .put("truncated", true);
      if (max == 0 || fits(json, maxResult)) {
        return json;
      }
    }
  }

  /** Returns every byte of both streams; empty if the JSON would exceed {@code maxBytes}. */
  private Optional<ObjectNode> whole(ObjectNode facts, int maxBytes) {
    if (stdout.size() + stderr.size() > maxBytes || fault().isPresent()) {
      return Optional.empty();
    }
    ObjectNode json = facts.deepCopy();
    putExactly(json, "stdout", stdout.read(0, maxBytes));
    putExactly(json, "stderr", stderr.read(0, maxBytes));
    return Optional.of(json.put("truncated", false)).filter(it -> fits(it, maxBytes));
  }

  private static void putExactly(ObjectNode json, String field, byte[] bytes) {
    String text = new String(bytes, UTF_8);
    json.put(field, text);
    if (!Arrays.equals(text.getBytes(UTF_8), bytes)) {
      json.put(field + "Base64", Base64.getEncoder().encodeToString(bytes));
    }
  }

  /** Returns as much of the end of both streams as fits into {@code maxBytes} of JSON. */
  private ObjectNode ends(ObjectNode facts, int maxBytes) {
    for (int max = CapturedStream.TAIL_BYTES; ; max /= 2) {
      ObjectNode json =
          facts
              .deepCopy()
              .put("stdout", new String(stdout.tail(max), UTF_8))
              .put("stderr", new String(stderr.tail(max), UTF_8))
              .put("truncated", true);
      if (max == 0 || fits(json, maxBytes)) {
        return json;
      }
    }
  }

  private static boolean fits(ObjectNode json, int maxBytes) {
    return Json.bytes(json).length <= maxBytes;
  }

  /** Puts the output into {@code maxBytes} of JSON, or else into the shared memory. */
  private Delivery deliver(ObjectNode facts, int maxBytes) throws InterruptedException {
    if (context.attempt() > 1) {
      store().deleteEarlier();
    }
    Optional<ObjectNode> whole = whole(facts, maxBytes);
    if (whole.isPresent()) {
      return new Delivery(whole.get(), Optional.empty());
    }
    long size = Math.max(stdout.size(), stderr.size());
    if (size > StoredOutput.MAX_STREAM_BYTES) {
      String why =
          "a stream has %d bytes, and the mesh carries %d; let the command write to a file";
      return new Delivery(facts, Optional.of(why.formatted(size, StoredOutput.MAX_STREAM_BYTES)));
    } else if (fault().isPresent()) {
      return new Delivery(facts, fault().map("the peer cannot keep it: "::concat));
    }
    try {
      JsonNode stored = store().store(stdout, stderr).toJson();
      return new Delivery(
          ends(facts.deepCopy().set(StoredOutput.FIELD, stored), maxBytes), Optional.empty());
    } catch (MemoryException e) {
      return new Delivery(facts, Optional.of(e.getMessage()));
    }
  }

  private OutputStore store() {
    return new OutputStore(
        memory.apply(StoredOutput.namespace(context.id())), context.token(), STORE_PATIENCE);
  }

  private Optional<String> fault() {
    return stdout.fault().or(stderr::fault);
  }

  // ---- the output as text

  private static String end(CapturedStream stream, int maxBytes) {
    return (stream.size() > maxBytes ? "..." : "")
        + new String(stream.tail(maxBytes), UTF_8).strip();
  }

  private static String prefixed(String prefix, String text) {
    return text.isEmpty() ? "" : prefix + text;
  }

  /** Leaves out the middle of a long text: a command often has its input at the end. */
  private static String shorten(String text) {
    int half = MAX_COMMAND_CHARS / 2;
    return text.length() <= MAX_COMMAND_CHARS
        ? text
        : text.substring(0, half) + "..." + text.substring(text.length() - half);
  }

  @Override
  public void close() {
    try (stderr) {
      stdout.close();
    }
  }
}
