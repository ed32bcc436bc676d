package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.Urls;
import dev.mesh.persistence.Failures;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh signal}: sends a signal to a task whose handler waits for it. */
@Command(
    name = "signal",
    mixinStandardHelpOptions = true,
    description =
        "Send a signal to a task. The signal is kept until the task's handler asks for it. Only"
            + " the first value sent under each name counts, unless --id queues it.")
public final class SignalCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(index = "0", paramLabel = "ID", description = "The id of the task.")
  private String id;

  @Parameters(index = "1", paramLabel = "NAME", description = "The name of the signal.")
  private String name;

  @Parameters(
      index = "2",
      arity = "0..1",
      paramLabel = "VALUE",
      defaultValue = "",
      description = "The value for the handler. Default: empty.")
  private String value;

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description = "Send the content of this file as the value.")
  private Path file;

  @Option(
      names = "--id",
      paramLabel = "SIGNAL_ID",
      description =
          "Queue the signal behind the others of its name. Sending the same id again has no"
              + " effect.")
  private String signalId;

  @Override
  public void run() {
    String path = "/v1/tasks/%s/signals/%s".formatted(Urls.encode(id), Urls.encode(name));
    JsonNode task =
        mesh.client()
            .post(signalId == null ? path : path + "?id=" + Urls.encode(signalId), content());
    mesh.print(task, "task %s has the signal; it is %s".formatted(id, TaskText.status(task)));
  }

  private byte[] content() {
    if (file == null) {
      return value.getBytes(StandardCharsets.UTF_8);
    } else if (!value.isEmpty()) {
      throw CliException.wrongUsage("VALUE and --file exclude each other; give only one");
    }
    try {
      return Files.readAllBytes(file);
    } catch (IOException e) {
      throw CliException.wrongUsage(
          "cannot read --file %s: %s".formatted(file, Failures.describe(e)));
    }
  }
}
