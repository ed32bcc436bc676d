package dev.mesh.served;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.Config;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.CheckedConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An operator's command from {@code mesh.hooks}. If the command fails, the failure is logged and
 * the peer continues.
 *
 * @param command empty if the operator has set none
 */
public record Hook(String name, List<String> command, Duration timeout) {
  private static final Logger LOG = LoggerFactory.getLogger(Hook.class);

  static Hook of(Config root, String name) {
    CheckedConfig hooks = CheckedConfig.section(root, "mesh.hooks");
    return new Hook(
        name,
        hooks.config().getStringList(name),
        hooks.duration("timeout", Duration.ofMillis(100), Duration.ofSeconds(20)));
  }

  public boolean isSet() {
    return !command.isEmpty();
  }

  /**
   * Runs the command with {@code input} on its standard input. Returns the reason if the command
   * fails; the stage itself never fails.
   */
  public CompletionStage<Optional<String>> run(JsonNode input) {
    if (!isSet()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    try {
      Process process = start(input);
      return process
          .onExit()
          .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
          .handle((ended, late) -> {
            if (late != null) {
              process.descendants().forEach(ProcessHandle::destroyForcibly);
              process.destroyForcibly();
              return failure("was killed after %s (mesh.hooks.timeout)".formatted(timeout));
            }
            return ended.exitValue() == 0
                ? Optional.empty()
                : failure("ended with exit code " + ended.exitValue());
          });
    } catch (IOException e) {
      return CompletableFuture.completedStage(failure("did not start: " + Failures.describe(e)));
    }
  }

  /**
   * Starts the command. The input is passed in a file, because writing to a pipe could block if the
   * command does not read its input.
   */
  private Process start(JsonNode input) throws IOException {
    Path file = Files.createTempFile("mesh-hook-", ".json");
    try {
      Files.writeString(file, input + "\n");
      return new ProcessBuilder(command).inheritIO().redirectInput(file.toFile()).start();
    } finally {
      Files.delete(file);
    }
  }

  private Optional<String> failure(String what) {
    LOG.warn("The hook {} {}", name, what);
    return Optional.of("the hook %s %s".formatted(name, what));
  }
}
