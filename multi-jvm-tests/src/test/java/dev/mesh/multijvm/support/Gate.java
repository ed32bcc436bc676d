package dev.mesh.multijvm.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.testkit.TestClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Keeps tasks running until the test opens the gate, so that tests do not depend on the machine's
 * speed. The gate is a file: its tasks end when the file is deleted. The tasks therefore also end
 * when the test deletes its folder, even if their peer was killed. Used by one thread.
 */
public final class Gate {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Path file;

  private Gate(Path file) {
    this.file = file;
  }

  /** Creates a closed gate with a file in {@code folder}. */
  public static Gate closed(Path folder) {
    try {
      return new Gate(Files.writeString(folder.resolve("gate"), "closed", UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns tasks that end only when the gate is open. Their ids are the prefix and a number. */
  public List<ObjectNode> tasks(String prefix, int count) {
    ObjectNode payload = JSON.createObjectNode();
    payload
        .putArray("command")
        .add("sh")
        .add("-c")
        .add("while test -e '" + file + "'; do sleep 0.2; done");
    return IntStream.range(0, count)
        .mapToObj(i -> TestClient.task(prefix + "-" + i, "exec", payload.toString()))
        .toList();
  }

  /** Lets all tasks of this gate end, including those that start later. */
  public void open() {
    try {
      Files.delete(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
