package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.TagOptions;
import dev.mesh.cli.job.UnhandledKinds;
import dev.mesh.client.ClientException;
import dev.mesh.client.Reply;
import dev.mesh.client.SignalCalls;
import dev.mesh.client.TaskCalls;
import dev.mesh.http.json.CallerTrace;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.DurationText;
import dev.mesh.task.Agreement;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.Turns;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.NewTask;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code mesh submit}: submits one task. */
@Command(
    name = "submit",
    description = "Submit one task. Prints the task's id when a majority has stored it.")
public final class SubmitCommand implements Callable<Integer> {
  private static final Pattern AGREE = Pattern.compile("([0-9]{1,9})/([0-9]{1,9})");

  @Mixin private ClientOptions mesh;
  @Mixin private TurnOptions turns;
  @Mixin private TagOptions tags;

  @Option(
      names = "--kind",
      required = true,
      description =
          "Kind of the task: echo, sleep, sha256, wordcount, exec, or a kind that your application"
              + " defines.")
  private String kind;

  @Option(
      names = "--payload",
      paramLabel = "TEXT|@FILE",
      description = "The input: a text, or the content of a file.")
  private String payload;

  @Option(
      names = "--id",
      description =
          "Id of the task. Submitting the same id again does not run the task twice. Default:"
              + " random.")
  private String id;

  @Option(names = "--again", description = "Start a new task if the one with this --id has ended.")
  private boolean again;

  @Option(
      names = "--request-id",
      description = "With --again: sending the same id again has no effect. Default: random.")
  private String requestId;

  @Option(
      names = "--capabilities",
      split = ",",
      paramLabel = "A,B",
      description =
          "Capabilities that the task asks for, such as gpu:required, ssd:preferred, or arm:3 (3 is"
              + " a weight).")
  private List<String> capabilities = new ArrayList<>();

  @Option(
      names = "--placement",
      description = "How the mesh chooses a peer: auction (default), hash or capability.")
  private String placement;

  @Option(names = "--priority", description = "-100 to 100. Higher priorities run first.")
  private int priority;

  @Option(names = "--retries", description = "How often to retry after a failure, 0 to 100.")
  private Integer retries;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description = "Fail an attempt that takes longer than this, like 30s.")
  private Duration timeout;

  @Option(
      names = "--backoff",
      paramLabel = "FIRST[..LONGEST]",
      description =
          "The pause before a retry: 1s..1m doubles it from 1s up to 1m, 5s keeps it at 5s.")
  private String backoff;

  @Option(
      names = "--not-before",
      paramLabel = "DURATION",
      description = "Time until the task may start, like 30s.")
  private Duration notBefore;

  @Option(
      names = "--deadline",
      paramLabel = "DURATION",
      description = "Time until the task expires, like 30s.")
  private Duration deadline;

  @Option(
      names = "--after",
      split = ",",
      paramLabel = "ID",
      description = "Start when these tasks have completed. Fail if any of them does not complete.")
  private List<String> after = new ArrayList<>();

  @Option(
      names = "--after-any",
      split = ",",
      paramLabel = "ID",
      description = "Start when these tasks have ended, even if they have failed.")
  private List<String> afterAny = new ArrayList<>();

  @Option(
      names = "--limit",
      paramLabel = "KEY=MAX[/DURATION]",
      description =
          "Share a limit with all tasks that name this KEY: github=10 lets 10 of them run at the"
              + " same time, github=10/1s lets 10 start in a second.")
  private String limit;

  @Option(
      names = "--group",
      description = "Add the task to this group. 'mesh group' can wait for all tasks of a group.")
  private String group;

  @Option(
      names = "--notify",
      paramLabel = "URL",
      description = "Call this URL when the task has ended. The peers must allow the URL's host.")
  private String notify;

  @Option(
      names = "--agree",
      paramLabel = "MATCHING/OF",
      description = "Verify the result: 2/3 runs the task at 3 peers, of which 2 must agree.")
  private String agree;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "Wait this long for the task to end, and print it.")
  private Duration wait;

  @Option(
      names = "--signal",
      paramLabel = "NAME[=TEXT|=@FILE]",
      description =
          "Queue this signal for the task --id, and submit the task only if it is not open.")
  private String signal;

  @Option(
      names = "--signal-id",
      description = "With --signal: sending the same id again has no effect. Default: random.")
  private String signalId;

  @Override
  public Integer call() {
    if (again ? id == null || "".equals(requestId) : requestId != null) {
      throw CliException.wrongUsage(
          "--again needs --id, and --request-id needs --again and a value; add what is missing");
    } else if (signal != null || signalId != null) {
      return signalOrStart();
    } else if (wait != null) {
      return WaitForEnd.submitAndPrint(mesh, task(), wait);
    }
    TaskCalls tasks = mesh.tasks();
    Reply<TaskView> answer = tasks.submit(task());
    mesh.print(answer.json(), answer.value().id());
    Answers.Accepted accepted = Reply.of(answer.json(), Answers.Accepted.class).value();
    accepted.replaces().ifPresent(it -> mesh.console().report("mesh: the task replaces " + it));
    accepted
        .supersededBy()
        .ifPresent(it -> mesh.console().report("mesh: the task is dropped in favour of " + it));
    if (answer.value().status() == TaskStatus.QUEUED) {
      warnIfUnhandled(tasks, answer.value().id());
    } else if (accepted.status() == TaskStatus.COMPLETED && !again) {
      mesh.console()
          .report(
              "mesh: the task has completed already; give a new --id to run another, or add --again");
    }
    return ExitCode.DONE;
  }

  private int signalOrStart() {
    if (signal == null || id == null) {
      throw CliException.wrongUsage("a signal needs --signal NAME and the task's --id; give both");
    }
    String[] parts = signal.split("=", 2);
    JsonNode task = task();
    OutgoingSignal outgoing =
        OutgoingSignal.of(
                NewTask.idOf(task),
                parts[0],
                parts.length == 1 ? Bytes.EMPTY : ValueInput.of("--signal", parts[1]))
            .id(signalId == null ? UUID.randomUUID().toString() : signalId);
    Reply<Tasks.Submitted> answer = new SignalCalls(mesh.tasks()).sendOrStart(task, outgoing);
    String taskId = answer.value().view().id();
    if (answer.value().existing()) {
      mesh.console().report("mesh: the task was there already, and has the signal");
    }
    if (wait != null) {
      return WaitForEnd.awaitAndPrint(mesh, taskId, wait);
    }
    mesh.print(answer.json(), taskId);
    return ExitCode.DONE;
  }

  private void warnIfUnhandled(TaskCalls tasks, String taskId) {
    try {
      tasks
          .getAll(List.of(taskId), Duration.ZERO)
          .get(0)
          .task()
          .ifPresent(it -> new UnhandledKinds(mesh.console()).check(it.value()));
    } catch (ClientException e) {
      // The mesh has the task, so the command has succeeded.
    }
  }

  private ObjectNode task() {
    ObjectNode task = taskAsGiven();
    CallerTrace.ofEnvironment(System.getenv()).ifPresent(it -> it.addTo(task));
    if (retries != null && retries == 0) {
      if (id == null) {
        ZeroRetries.enforce(task);
      } else {
        ZeroRetries.warning(task, "add --backoff 1s").ifPresent(mesh.console()::report);
      }
    }
    return task;
  }

  private ObjectNode taskAsGiven() {
    return Wire.write(
        new NewTask(
            Optional.of(idWithKey()),
            kind,
            ValueInput.of("--payload", payload),
            capabilities,
            Optional.ofNullable(placement)
                .map(it -> Wire.constant("placement", it, Task.Placement.class)),
            priority,
            retries == null ? 0 : retries,
            Optional.ofNullable(notBefore).map(Duration::toString),
            Optional.ofNullable(deadline).map(Duration::toString),
            Optional.ofNullable(timeout),
            Optional.ofNullable(backoff).map(SubmitCommand::backoff),
            after,
            afterAny,
            Optional.ofNullable(limit).map(it -> TurnOptions.limit("--limit", it)),
            Optional.ofNullable(group),
            Optional.ofNullable(agree).map(SubmitCommand::agreement),
            Optional.ofNullable(notify).map(it -> JsonFields.url("notify", it)),
            tags.toMetadata()
                .with(turns.toTurns())
                .withStartAgain(
                    again ? Optional.of(requestId == null ? "" : requestId) : Optional.empty())
                .forOneCall()));
  }

  /** A peer of 0.3 refuses such an id, and so does not run a keyed task out of its order. */
  private String idWithKey() {
    String own = id == null ? UUID.randomUUID().toString() : id;
    return turns
        .toTurns()
        .key()
        .map(it -> Turns.idWithKey(it, own))
        .orElseGet(() -> ClientOptions.team().idOfNew(own));
  }

  private static Task.Backoff backoff(String text) {
    List<Optional<Duration>> pauses =
        Stream.of(text.split("\\.\\.", 2)).map(DurationText::parse).toList();
    if (pauses.contains(Optional.<Duration>empty())) {
      throw CliException.wrongUsage("--backoff %s is not like 1s..1m or 5s".formatted(text));
    }
    return new Task.Backoff(pauses.get(0).get(), pauses.get(pauses.size() - 1).get());
  }

  private static Agreement agreement(String text) {
    Matcher parts = AGREE.matcher(text);
    if (!parts.matches()) {
      throw CliException.wrongUsage("--agree %s is not like 2/3".formatted(text));
    }
    return new Agreement(Integer.parseInt(parts.group(2)), Integer.parseInt(parts.group(1)));
  }
}
