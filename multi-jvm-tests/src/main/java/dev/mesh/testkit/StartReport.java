package dev.mesh.testkit;

import com.typesafe.config.Config;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;

/**
 * The file in which a peer tells the test how the latest start of its applications has ended. The
 * file is empty after a success.
 */
record StartReport(String peer, Path file) {
  static final String SETTING = "mesh-testkit.start-report";

  /** Returns the report that a peer's settings ask for. */
  static Optional<StartReport> of(Config settings) {
    return settings.hasPath(SETTING)
        ? Optional.of(
            new StartReport(
                settings.getString("mesh.peer-name"), Path.of(settings.getString(SETTING))))
        : Optional.empty();
  }

  void writeSuccess() {
    write("");
  }

  void writeFailure(String application, Throwable cause) {
    StringWriter trace = new StringWriter();
    cause.printStackTrace(new PrintWriter(trace));
    write("the application %s has failed to start at %s: %s".formatted(application, peer, trace));
  }

  private void write(String text) {
    try {
      Path draft = Files.writeString(Path.of(file + ".new"), text);
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  boolean isWritten() {
    return Files.exists(file);
  }

  Optional<String> failure() {
    try {
      return isWritten()
          ? Optional.of(Files.readString(file)).filter(it -> !it.isEmpty())
          : Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
