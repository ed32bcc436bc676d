package dev.mesh.cli.task;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.ClientException;
import dev.mesh.client.Reply;
import dev.mesh.client.SignalCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.ShellWords;
import dev.mesh.task.TaskView;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.SignalFields;
import dev.mesh.wire.Refusal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh signal}: sends a signal to a task whose handler waits for it. */
@Command(
    name = "signal",
    description =
        "Send a signal to a task. The signal is kept until the task's handler asks for it. Only"
            + " the first value sent under each name counts, unless the kind is exact or --id queues it.")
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

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description =
          "Queue the signal as a request, wait this long for the handler's reply, and print it. Exit code 1: it is rejected or no reply will come, 4: no reply yet.")
  private Duration wait;

  @Option(
      names = "--header",
      paramLabel = "NAME=VALUE",
      description = "A header of the signal, such as its sender. May be repeated.")
  private Map<String, String> headers = new LinkedHashMap<>();

  @Override
  public void run() {
    if (wait != null) {
      request(signalId == null ? UUID.randomUUID().toString() : signalId);
      return;
    }
    Reply<TaskView> task =
        new SignalCalls(mesh.tasks()).send(signalId == null ? signal() : signal().id(signalId));
    if (SignalCalls.isRepeat(task.json())) {
      mesh.console()
          .report(
              signalId == null
                  ? "mesh: warning: " + SignalFields.warningOfRepeat(id, name)
                  : "mesh: the task had the signal with this id already");
    }
    mesh.print(
        task.json(),
        "task %s has the signal; it is %s".formatted(id, TaskText.status(task.value())));
  }

  private void request(String requestId) {
    SignalCalls calls = new SignalCalls(mesh.tasks());
    Reply<Answers.Replied> answer =
        ClientException.unless(
                Refusal.NO_REPLY_YET, () -> calls.request(signal().id(requestId), wait))
            .orElseThrow(() ->
                CliException.timedOut(
                    "task %s has failed before its reply, and may still reply after a retry; then repeat the command with %s"
                        .formatted(id, ShellWords.option("--id", requestId))));
    mesh.printIfJson(answer.json());
    Bytes reply =
        answer
            .value()
            .reply()
            .orElseThrow(() ->
                CliException.timedOut(
                    "task %s has not replied yet; to wait on, repeat the command with %s"
                        .formatted(id, ShellWords.option("--id", requestId))));
    if (!mesh.json()) {
      mesh.console().printData(TaskText.textOf(reply));
    }
  }

  private OutgoingSignal signal() {
    return OutgoingSignal.of(id, name, content()).headers(headers);
  }

  private Bytes content() {
    if (file != null && !value.isEmpty()) {
      throw CliException.wrongUsage("VALUE and --file exclude each other; give only one");
    }
    return file == null ? Bytes.utf8(value) : ValueInput.read("--file " + file, file);
  }
}
