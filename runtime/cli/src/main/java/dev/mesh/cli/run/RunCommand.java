package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.AnyValue;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.OnSignal;
import dev.mesh.cli.client.TagOptions;
import dev.mesh.cli.job.Job;
import dev.mesh.cli.task.ZeroRetries;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.TaskCalls;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.protocols.Plural;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.json.ForeignFields;
import dev.mesh.task.json.ForeignFields.TagUse;
import dev.mesh.task.json.NewTask;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code mesh run}: runs many tasks in parallel. {@link Inputs} makes the tasks, {@link Job}
 * submits and follows them, and {@link JobOutput} prints, counts and logs their outcomes.
 */
@Command(
    name = "run",
    customSynopsis = {
      "mesh run [OPTIONS] [--each GLOB [--send] | -a FILE] -- CMD [ARG|{}]...",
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
  @Mixin private FlowOptions flow;
  @Mixin private TagOptions tags;

  private TagUse tagUse; // null until a task has tags, headers or a tenant of its own

  @Option(
      names = {"-k", "--keep-order"},
      description = "Print the results in the order of the inputs, not as they arrive.")
  private boolean keepOrder;

  @Option(
      names = "--as-lines",
      description =
          "Print up to 65,536 characters of each stream, without trailing blanks and with one line end. Print no output of failed commands.")
  private boolean asLines;

  @Option(
      names = "--failed",
      parameterConsumer = AnyValue.class,
      paramLabel = "RUN",
      description =
          "Run the failed tasks of an earlier run again. A run prints its name if any of its tasks fail. May be repeated.")
  private List<String> failedGroups = new ArrayList<>();

  @Option(
      names = "--failed-ids",
      parameterConsumer = AnyValue.class,
      paramLabel = "ID",
      split = ",",
      description = "Run these tasks again if they have failed. Separate the ids with commas.")
  private List<String> failedIds = new ArrayList<>();

  @Option(
      names = "--placement",
      description = "How the mesh chooses a peer: auction (default), hash or capability.")
  private String placement;

  @Option(names = "--retries", description = "How often to retry a failed task, 0 to 100.")
  private Integer retries;

  @Option(
      names = "--patience",
      paramLabel = "DURATION",
      defaultValue = "60s",
      description = "How long to retry while no peer or no quorum answers (60s).")
  private Duration patience;

  private final String group = "run-" + UUID.randomUUID().toString().substring(0, 8);

  @Override
  public Integer call() {
    return failedGroups.isEmpty() && failedIds.isEmpty() ? runInputs() : runFailed();
  }

  private int runInputs() {
    Optional<Halt> halt = flow.halt();
    var _ = tags.toMetadata(); // refuses a wrong tag or header before anything runs

    try (JobLog log = flow.joblog().orElse(null);
        Inputs inputs = inputOptions.open()) {
      if (log != null) {
        inputs.skip(log::has);
      }
      if (inputOptions.isDryRun()) {
        inputs.print(mesh.console(), mesh.json());
        return ExitCode.DONE;
      }
      Tally tally = new Tally(halt, inputs.count());
      MeshClient client = mesh.client(patience);
      JobOutput report =
          new JobOutput(client, mesh, group, tally, Optional.ofNullable(log), asLines);
      run(
          client,
          report,
          group,
          job -> {
            if (log != null) {
              log.open(); // only now, so that a wrong address leaves an old log as it is
            }
            job.run(tasks(inputs, report, job));
          });
      return report.summarize(again(), Optional.empty());
    }
  }

  private int runFailed() {
    if (inputOptions.areGiven()
        || flow.needsInputs()
        || !tags.toMetadata().equals(TaskMetadata.NONE)) {
      throw new ParameterException(
          spec.commandLine(),
          "--failed runs the tasks as they were; give no inputs, command, --tag, --header, --timeout or --joblog");
    } else if (placement != null || retries != null) {
      mesh.console().report("mesh: with --failed, tasks keep their --placement and --retries");
    }
    MeshClient client = mesh.client(patience);
    FailedSelection selection = new FailedSelection(client, failedGroups, failedIds);
    Tally tally = new Tally(flow.halt(), OptionalInt.of(selection.count()));
    JobOutput report = new JobOutput(client, mesh, group, tally, Optional.empty(), asLines);
    String name = failedGroups.isEmpty() ? group : failedGroups.get(0);
    run(client, report, name, job -> job.retry(selection.ids()));
    return report.summarize(again(), Optional.of(FailedInputs.options(failedGroups, failedIds)));
  }

  /** Returns this command with the options that a retry of the failed tasks needs too. */
  private String again() {
    OptionalInt jobs = flow.jobs();
    return "mesh run"
        + mesh.address()
        + (asLines ? " --as-lines" : "")
        + (jobs.isPresent() ? " -j " + jobs.getAsInt() : "");
  }

  private void run(MeshClient client, JobOutput report, String name, Consumer<Job> tasks) {
    Console console = report.console();
    Job.Options options =
        new Job.Options(
            keepOrder ? Job.Order.AS_SUBMITTED : Job.Order.AS_ENDED,
            flow.limit(client),
            new EarlierRuns(client, console, group, report.inputs())::rejoin);
    Job job = new Job(client, patience, report, options);
    OnSignal onSignal = new OnSignal(() -> cancel(job, report));
    try {
      report.start(job);
      mark(client, console, name, false);
      tasks.accept(job);
    } finally {
      onSignal.close();
      console.status("");
    }
    report.deleteUnusedFiles();
    try {
      mark(client, console, name, true);
    } catch (ClientException e) {
      console.report("mesh: the job has no report: " + e.getMessage());
    }
  }

  /**
   * Asks a peer to record the job's beginning or end, and to run the matching hook from {@code
   * mesh.hooks}.
   */
  private static void mark(MeshClient client, Console console, String name, boolean hasEnded) {
    new TaskCalls(client).markJob(name, hasEnded).ifPresent(it -> console.report("mesh: " + it));
  }

  private static void cancel(Job job, JobOutput report) {
    report.stop();
    int cancelled = job.cancel();
    report.console().status("");
    report.console().report("mesh: cancelled " + Plural.of(cancelled, "task"));
  }

  private Iterator<ObjectNode> tasks(Inputs inputs, JobOutput report, Job job) {
    AtomicBoolean hasWarned = new AtomicBoolean();
    AtomicBoolean warnsOfRetries = new AtomicBoolean(retries != null && retries == 0);
    boolean wantsWholeOutput =
        !mesh.json()
            && !asLines
            && spec.commandLine().getParseResult().originalArgs().contains("--");
    return inputs.tasks(input -> {
      ObjectNode task = input.task();
      boolean needsLevel =
          task.path("tags").isObject() || task.has("fairTenant") || task.has(NewTask.HEADERS);
      ForeignFields.removeOwn(task, needsLevel ? tagUse() : TagUse.IF_VALID, Instant.now())
          .filter(warning -> !hasWarned.getAndSet(true))
          .ifPresent(
              warning -> report.console().report("mesh: %s: %s".formatted(input.name(), warning)));
      applyOptions(task);
      if (warnsOfRetries.get()) {
        ZeroRetries.warning(task, "give each task a \"backoff\"")
            .filter(warning -> warnsOfRetries.getAndSet(false))
            .ifPresent(report.console()::report);
      }
      report.begins(input);
      if (wantsWholeOutput) {
        task.withObjectProperty("payload").put("output", "whole");
      }
      input.fileToSend().ifPresent(file -> report.files().send(task, file, job::checkFailure));
    });
  }

  private TagUse tagUse() {
    if (tagUse == null) {
      int level = new RemoteOperator(mesh.client(patience)).upgrade().value().level();
      tagUse = TagUse.at(level);
    }
    return tagUse;
  }

  private void applyOptions(ObjectNode task) {
    flow.applyTo(task);
    tags.addTo(task);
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
