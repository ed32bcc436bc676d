package dev.mesh.limits;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.limits.TrialPeer.object;
import static dev.mesh.limits.TrialPeer.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The trials of {@code mesh run} and of the kind {@code exec}. */
final class CommandTrials {
  private CommandTrials() {}

  static void sentFile(TrialPeer peer, Row row) throws IOException {
    int max = row.number(0);
    String fits = file(peer, "fits", max);
    assertHas("" + max, peer.run(0, "--send", "--each", fits, "--", "wc", "-c", "{}"));

    String tooLarge = file(peer, "too-large", max + 1);
    assertHas("" + (max + 1), peer.run(2, "--send", "--each", tooLarge, "--", "wc", "-c", "{}"));
  }

  private static String file(TrialPeer peer, String name, int bytes) throws IOException {
    String path = peer.folder.resolve(name).toString();
    try (RandomAccessFile file = new RandomAccessFile(path, "rw")) {
      file.setLength(bytes);
    }
    return path;
  }

  static void inputLine(TrialPeer peer, Row row) throws IOException {
    String task = object("id", "line", "kind", "echo", "payload", text(256 * 1024)).toString();
    String longest = " ".repeat(row.number(0) - task.length()) + task;
    Path file = peer.folder.resolve("tasks.jsonl");

    assertHas("longer than", peer.run(2, Files.writeString(file, " " + longest).toString()));
    peer.run(0, Files.writeString(file, longest).toString());
    assertEquals(256 * 1024, peer.completes("line").length());
  }

  static void streams(TrialPeer peer, Row row) throws IOException {
    int max = row.number(0);
    for (int bytes : List.of(max, max + 1)) {
      String print = "yes | head -c " + bytes;
      JsonNode result = resultOf(peer, exec(peer, print + "; " + print + " >&2", null));
      assertEquals(max, result.get("stdout").asText().length());
      assertEquals(max, result.get("stderr").asText().length());
      assertEquals(bytes > max, result.get("truncated").asBoolean());
    }
    JsonNode escaped = resultOf(peer, exec(peer, "head -c %d /dev/zero".formatted(max), null));
    assertTrue(escaped.get("truncated").asBoolean());

    int shown = row.number(1);
    String failing = "head -c %d /dev/zero | tr '\\0' e >&2; exit 1".formatted(shown + 1);
    String error = peer.ends("failed", exec(peer, failing, null)).get("error").asText();
    assertTrue(error.endsWith("..." + "e".repeat(shown)), error);
  }

  static void wholeOutput(TrialPeer peer, Row row) throws IOException {
    int max = row.number(0);
    String id = exec(peer, "yes | head -c " + max, "whole");
    assertEquals(max, resultOf(peer, id).at("/stored/stdoutBytes").asInt());
    peer.afterRestart(() -> {
      JsonNode usage = peer.get("/v1/memory/output-%s?usage=true".formatted(id));
      assertTrue(usage.get("bytes").asInt() >= max, usage::toString);
    });

    peer.fails(exec(peer, "yes | head -c " + (max + 1), "whole"), "a stream has " + (max + 1));
  }

  private static String exec(TrialPeer peer, String script, String output) {
    ObjectNode payload = object("command", List.of("sh", "-c", script), "output", output);
    return peer.submit(object("kind", "exec", "payload", payload));
  }

  private static JsonNode resultOf(TrialPeer peer, String id) throws IOException {
    return TrialPeer.JSON.readTree(peer.completes(id));
  }
}
