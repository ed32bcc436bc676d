package dev.mesh.cli.task;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.client.Reply;
import dev.mesh.persistence.Failures;
import dev.mesh.task.TaskView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh signal}: sends a signal to a task whose handler waits for it. */
@Command(
    name = "signal",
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
    Reply<TaskView> task = mesh.tasks().signal(id, name, Optional.ofNullable(signalId), content());
    mesh.print(
        task.json(),
        "task %s has the signal; it is %s".formatted(id, task.value().status().text()));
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
