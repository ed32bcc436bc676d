package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.protocols.DurationText;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * The options of {@code mesh run} that say how many tasks run, for how long, and what is logged.
 */
final class FlowOptions {
  private static final Duration MIN_TIMEOUT = Duration.ofMillis(100);
  private static final Duration MAX_TIMEOUT = Duration.ofDays(30);

  @Option(
      names = {"-j", "--jobs", "-P", "--max-procs"},
      paramLabel = "N",
      converter = JobsConverter.class,
      description =
          "Run at most N tasks at once in the whole mesh. Default, and 0: as many as the peers have slots.")
  private int jobs;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = TimeoutConverter.class,
      description =
          "Stop a task that runs longer, and count it as failed. A bare number is seconds.")
  private Duration timeout;

  @Option(
      names = {"--halt", "--halt-on-error"},
      paramLabel = "WHEN,WHAT=N",
      description =
          "End the run early, as in now,fail=1 or soon,fail=20%%. WHEN: now cancels the running tasks, soon"
              + " waits for them. WHAT: fail, success or done. The exit code is that of GNU parallel.")
  private String halt = "never";

  @Option(
      names = "--joblog",
      paramLabel = "FILE",
      description =
          "Write a line for each ended task, with the columns of GNU parallel. +FILE appends.")
  private String joblog;

  @Option(
      names = "--resume",
      description = "Skip the inputs whose numbers are in the --joblog, and append to it.")
  private boolean resume;

  Optional<Halt> halt() {
    return Halt.parse(halt);
  }

  /** Returns the limit that the user has given. */
  OptionalInt jobs() {
    return jobs == 0 ? OptionalInt.empty() : OptionalInt.of(jobs);
  }

  /**
   * Returns how many tasks may be in the mesh at once. A task in the mesh may start at any moment,
   * so a run that may halt submits no more than can run.
   */
  OptionalInt limit(MeshClient client) {
    if (jobs().isPresent() || halt().isEmpty()) {
      return jobs();
    }
    int slots = 0;
    for (Reply<PeerInfo> it : new RemoteOperator(client).peers()) {
      PeerInfo peer = it.value();
      slots += peer.status().equals("up") ? peer.load().getOrDefault("slots", 0.0).intValue() : 0;
    }
    return OptionalInt.of(Math.max(1, slots));
  }

  /** Returns the log, which is not opened yet. */
  Optional<JobLog> joblog() {
    if (resume && joblog == null) {
      throw CliException.wrongUsage("--resume needs the --joblog FILE of the earlier run");
    }
    return Optional.ofNullable(joblog).map(name -> new JobLog(name, resume));
  }

  /** Returns whether an option is given that only new tasks can obey. */
  boolean needsInputs() {
    return timeout != null || joblog != null || resume;
  }

  /** Sets the time-out. A command watches its own, so that its failure has its output. */
  void applyTo(ObjectNode task) {
    if (timeout == null) {
      return;
    }
    boolean isCommand = task.path("kind").asText().equals("exec");
    ObjectNode owner =
        isCommand && task.path("payload") instanceof ObjectNode payload ? payload : task;
    owner.put("timeout", timeout.toString());
  }

  /** Reads the value of {@code -j}. */
  static final class JobsConverter implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      if (!text.matches("[0-9]{1,9}")) {
        throw new TypeConversionException(
            "'%s' is not a number of tasks, or 0; forms that count processors, like 50%% or +2, are not supported"
                .formatted(text));
      }
      return Integer.valueOf(text);
    }
  }

  /** Reads a duration, or a number with a fraction and an optional unit, such as {@code 1.5m}. */
  static final class TimeoutConverter implements ITypeConverter<Duration> {

    @Override
    public Duration convert(String text) {
      String withDigit = text.startsWith(".") ? "0" + text : text;
      return DurationText.parse(text.matches("[0-9.]+") ? withDigit + "s" : withDigit)
          .filter(it -> it.compareTo(MIN_TIMEOUT) >= 0 && it.compareTo(MAX_TIMEOUT) <= 0)
          .orElseThrow(() ->
              new TypeConversionException(
                  "'%s' is not a time from 0.1 seconds to 30 days, like 30, 1.5m or 1m30s%s"
                      .formatted(
                          text, text.endsWith("%") ? "; percentages are not supported" : "")));
    }
  }
}
