package dev.mesh.cli;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Console;
import dev.mesh.http.FakePeer;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Runs commands in this process against a {@link FakePeer}, and keeps their output. */
public abstract class CommandTest {
  private static final Set<String> WITHOUT_MESH_OPTION = Set.of("demo", "kv", "frobnicate");

  @TempDir protected Path folder;

  protected final StringWriter out = new StringWriter();
  protected final StringWriter err = new StringWriter();
  protected FakePeer peer;

  @BeforeEach
  final void startPeer() {
    peer =
        FakePeer.start(
            Map.of(
                "echo",
                Task::payload,
                "exec",
                CommandTest::command,
                "fail",
                task -> {
                  throw new IllegalStateException("it was meant to fail");
                }));
  }

  /**
   * Pretends to run the command of a task. The output is each word of the command in brackets,
   * followed by the name of the attached file.
   */
  private static Bytes command(Task task) {
    try {
      StringBuilder words = new StringBuilder();
      for (JsonNode word : json(task.payload().asUtf8()).path("command")) {
        words.append('[').append(word.asText()).append(']');
      }
      words.append(json(task.payload().asUtf8()).path("file").path("name").asText());
      return Bytes.utf8(
          Console.MAPPER
              .createObjectNode()
              .put("stdout", words + "\n")
              .put("stderr", "")
              .toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @AfterEach
  final void stopPeer() {
    peer.close();
  }

  /** Runs a command with {@code --mesh}, if it has that option, and returns its exit code. */
  protected final int mesh(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    if (!WITHOUT_MESH_OPTION.contains(arguments[0])) {
      all.addAll(1, List.of("--mesh", peer.url()));
    }
    return execute(all.toArray(String[]::new));
  }

  /** Runs a command with exactly these arguments, and returns its exit code. */
  protected final int execute(String... arguments) {
    return Main.execute(new PrintWriter(out, true), new PrintWriter(err, true), arguments);
  }

  /** Returns what the commands have printed since the last call. */
  protected final String printed() {
    String text = out.toString();
    out.getBuffer().setLength(0);
    return text;
  }

  protected static JsonNode json(String text) throws IOException {
    return Console.MAPPER.readTree(text);
  }
}
