package dev.mesh.cli.start;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Writes and runs scripts that stand in for {@code java} and {@code mvn}. */
final class Scripts {
  private Scripts() {}

  /** Writes in another process: Linux refuses to run a file that a forking JVM still has open. */
  static Path write(Path file, String body) throws IOException, InterruptedException {
    String writing = "mkdir -p \"${1%/*}\" && printf %s \"$2\" >\"$1\" && chmod +x \"$1\"";
    run(
        Map.of(),
        List.of("sh", "-c", writing, "sh", file.toString(), "#!/usr/bin/env bash\n" + body));
    return file;
  }

  /** Runs a command with only the PATH and {@code variables}, and returns its output. */
  static String run(Map<String, String> variables, List<String> command)
      throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().keySet().retainAll(List.of("PATH"));
    builder.environment().putAll(variables);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), output);
    return output;
  }
}
