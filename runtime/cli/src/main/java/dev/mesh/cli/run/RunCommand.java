package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.DurationConverter;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Job;
import dev.mesh.cli.client.OnSignal;
import dev.mesh.cli.task.FailedTasks;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import dev.mesh.http.json.ExtraFields;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code mesh run}: runs many tasks in parallel. {@link Inputs} makes the tasks, {@link Job}
 * submits and follows them, and {@link RunReport} prints their results.
 */
@Command(
    name = "run",
    mixinStandardHelpOptions = true,
    customSynopsis = {
      "mesh run [OPTIONS] [--each GLOB [--send]] -- CMD [ARG|{}]...",
      "mesh run [OPTIONS] FILE.jsonl",
      "mesh run [OPTIONS] --failed RUN"
    },
    description = {
      "Run a command for each input, in parallel, like xargs. The inputs are the lines of standard"
          + " input, or with --each the matching files. {} is replaced with the input; without {}"
          + " the input becomes the last argument. The peers must run with --allow-exec.",
      "Or run the tasks in a file. Each line is a JSON object like"
          + " {\"kind\":\"echo\",\"payload\":\"x\"}.",
      "Ctrl-C cancels all tasks that have not ended."
    })
public final class RunCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;
  @Mixin private ClientOptions mesh;
  @Mixin private InputOptions inputOptions;

  @Option(
      names = {"-k", "--keep-order"},
      description = "Print the results in the order of the inputs, not as they arrive.")
  private boolean keepOrder;

  @Option(
      names = "--failed",
      paramLabel = "RUN",
      description =
          "Run the failed tasks of an earlier run again. A run prints its name if any of its tasks fail.")
  private String failed;

  @Option(
      names = "--placement",
      description = "How the mesh chooses a peer: auction (default), hash or capability.")
  private String placement;

  @Option(names = "--retries", description = "How often to retry a failed task, 0 to 100.")
  private Integer retries;

  @Option(
      names = "--patience",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      defaultValue = "60s",
      description = "How long to retry while no peer or no quorum answers (60s).")
  private Duration patience;

  private final String group = "run-" + UUID.randomUUID().toString().substring(0, 8);

  @Override
  public Integer call() {
    MeshClient client = mesh.client(patience);
    if (failed != null) {
      if (inputOptions.areGiven()) {
        throw wrongUsage("--failed runs the tasks as they were; give neither inputs nor a command");
      }
      List<String> ids = FailedTasks.list(client, failed, task -> true);
      if (ids.isEmpty()) {
        throw new CliException(
            ExitCode.FAILED, "there is no failed task in the group '%s'".formatted(failed));
      }
      RunReport report = report(OptionalInt.of(ids.size()), (id, completed) -> {});
      return run(client, report, failed, job -> job.retry(ids));
    }
    FileSender files = new FileSender(client);
    try (Inputs inputs = inputOptions.open()) {
      RunReport report = report(inputs.count(), files::ended);
      return run(client, report, group, job -> job.run(tasks(inputs, report, files, job)));
    }
  }

  private RunReport report(OptionalInt total, BiConsumer<String, Boolean> onEnd) {
    return new RunReport(mesh.console(), mesh.json(), total, onEnd);
  }

  private int run(MeshClient client, RunReport report, String name, Consumer<Job> tasks) {
    mark(client, name, "begin");
    Job job =
        new Job(client, patience, report, keepOrder ? Job.Order.AS_SUBMITTED : Job.Order.AS_ENDED);
    OnSignal onSignal = new OnSignal(() -> cancel(job, report));
    try {
      tasks.accept(job);
    } finally {
      onSignal.close();
    }
    try {
      mark(client, name, "end");
    } catch (ClientException e) {
      mesh.console().report("mesh: the job has no report: " + e.getMessage());
    }
    report.finish(name);
    return report.failures() == 0 ? ExitCode.DONE : ExitCode.SOME_FAILED;
  }

  /**
   * Asks a peer to record the job's beginning or end, and to run the matching hook from {@code
   * mesh.hooks}.
   */
  private void mark(MeshClient client, String name, String moment) {
    JsonNode record =
        client.post(
            "/v1/groups/%s/%s".formatted(Urls.encode(name), moment),
            Console.MAPPER.createObjectNode());
    if (record.has("warning")) {
      mesh.console().report("mesh: " + record.path("warning").asText());
    }
  }

  private void cancel(Job job, RunReport report) {
    report.stop();
    mesh.console().report("mesh: cancelled %d tasks".formatted(job.cancel()));
  }

  private ParameterException wrongUsage(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  private Iterator<ObjectNode> tasks(Inputs inputs, RunReport report, FileSender files, Job job) {
    AtomicBoolean hasWarned = new AtomicBoolean();
    return inputs.tasks(
        input -> {
          ExtraFields.removeFrom(input.task())
              .filter(warning -> !hasWarned.getAndSet(true))
              .ifPresent(
                  warning ->
                      mesh.console().report("mesh: %s: %s".formatted(input.name(), warning)));
          applyOptions(input.task());
          report.begins(input.task().path("id").asText(), input.name());
          input.fileToSend().ifPresent(file -> files.send(input.task(), file, job::checkFailure));
        });
  }

  private void applyOptions(ObjectNode task) {
    if (placement != null) {
      task.put("placement", placement);
    }
    if (retries != null) {
      task.put("retries", retries);
    }
    if (!task.hasNonNull("group")) {
      task.put("group", group);
    }
  }
}
