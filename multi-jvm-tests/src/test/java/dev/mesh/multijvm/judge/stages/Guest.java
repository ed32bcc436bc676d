package dev.mesh.multijvm.judge.stages;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Json;
import dev.mesh.multijvm.judge.world.Stage;
import dev.mesh.multijvm.support.Languages;
import dev.mesh.testkit.PeerLogs;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The process of an interpreter in Python or TypeScript. It reads and writes lines of JSON. */
final class Guest implements AutoCloseable {
  private final Process process;
  private final BufferedReader output;
  private final BufferedWriter input;
  private final Path log;

  /** Starts a worker for the peers with these URLs, or a kit if there are none. */
  Guest(Dialect dialect, String urls) {
    log = PeerLogs.of("judge", dialect.word() + (urls.isEmpty() ? "-kit" : "-worker"));
    ProcessBuilder builder =
        dialect == Dialect.TYPESCRIPT
            ? new ProcessBuilder("node", Languages.TYPESCRIPT + "/dist/test/judge/guest.js", urls)
            : new ProcessBuilder(
                "python3", Languages.PYTHON + "/tests/judge/guest.py", urls, dialect.word());
    builder.environment().put("PYTHONPATH", Languages.PYTHON.toString());
    try {
      Files.createDirectories(log.getParent());
      process = builder.redirectError(ProcessBuilder.Redirect.appendTo(log.toFile())).start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    output = process.inputReader(UTF_8);
    input = process.outputWriter(UTF_8);
  }

  synchronized void write(Object line) {
    try {
      input.write(Json.MAPPER.writeValueAsString(line) + "\n");
      input.flush();
    } catch (IOException e) {
      throw ended();
    }
  }

  JsonNode read() {
    try {
      return Json.read(Optional.ofNullable(output.readLine()).orElseThrow(this::ended));
    } catch (IOException | UncheckedIOException e) {
      throw ended();
    }
  }

  private Stage.Refusal ended() {
    return new Stage.Refusal("the interpreter has ended, or was too slow; see " + log);
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** Asks a worker to stop, and goes on reading its lines. */
  void stop() {
    process.toHandle().destroy();
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    process.onExit().join();
  }
}
