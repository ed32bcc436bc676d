package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.Job;
import dev.mesh.cli.client.Progress;
import dev.mesh.cli.client.TaskText;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/**
 * Prints the results of {@code mesh run} as they arrive. Also shows the progress and lists the
 * failed inputs.
 */
final class RunReport implements Job.Listener {
  /** The maximum number of failed inputs that are listed at the end. */
  private static final int MAX_LISTED = 20;

  private final Console console;
  private final boolean json;
  private final Progress progress;
  private final BiConsumer<String, Boolean> onEnd;
  private final Map<String, String> inputs = new ConcurrentHashMap<>();
  private final Set<String> failed = new ConcurrentSkipListSet<>();
  private final AtomicInteger done = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();
  private volatile boolean stopped;

  /**
   * Creates the report.
   *
   * @param total the number of tasks; empty if it is not known
   * @param onEnd called at the end of each task, with the task's id and whether the task succeeded
   */
  RunReport(Console console, boolean json, OptionalInt total, BiConsumer<String, Boolean> onEnd) {
    this.console = console;
    this.json = json;
    this.progress = new Progress(console, total);
    this.onEnd = onEnd;
  }

  /** Remembers the input of a task, so that the report can name the input if the task fails. */
  void begins(String id, String input) {
    inputs.put(id, input);
  }

  /** Reports no failures from now on, because the user has cancelled the run. */
  void stop() {
    stopped = true;
  }

  int failures() {
    return failures.get();
  }

  @Override
  public void accepted(String id) {}

  @Override
  public void refused(String id, JsonNode error) {
    failed(id, error, error.path("message").asText());
  }

  @Override
  public void lost(String id, String reason) {
    failed(id, Console.MAPPER.createObjectNode().put("id", id).put("error", reason), reason);
  }

  @Override
  public void ended(JsonNode task) {
    String id = task.path("id").asText();
    if (!TaskText.isCompleted(task)) {
      failed(id, task, TaskText.reason(task));
      return;
    }
    if (json) {
      console.print(task);
    } else {
      printResult(task);
    }
    end(id, true);
  }

  private void failed(String id, JsonNode answer, String reason) {
    failures.incrementAndGet();
    if (stopped) {
      return;
    } else if (json) {
      console.print(answer);
    } else {
      console.report("mesh: task " + id + ": " + reason);
    }
    failed.add(inputs.getOrDefault(id, id));
    end(id, false);
  }

  private void end(String id, boolean completed) {
    inputs.remove(id);
    onEnd.accept(id, completed);
    progress.update(done.incrementAndGet(), failures.get());
  }

  /**
   * Prints the result. A command's standard error is written to the standard error of this process.
   */
  private void printResult(JsonNode task) {
    Optional<JsonNode> output = TaskText.commandOutput(task);
    String result =
        output.map(streams -> streams.path("stdout").asText()).orElse(TaskText.result(task));
    String errors = output.map(streams -> streams.path("stderr").asText()).orElse("");
    if (!result.isBlank()) {
      console.printData(result.stripTrailing());
    }
    if (!errors.isBlank()) {
      console.reportData(errors.stripTrailing());
    }
    if (output.isPresent() && output.get().path("truncated").asBoolean()) {
      console.report(
          "mesh: the output of task %s was truncated".formatted(task.path("id").asText()));
    }
  }

  /**
   * Lists the failed inputs, and says how to run them again.
   *
   * @param group the group of the tasks
   */
  void finish(String group) {
    console.status("");
    if (failures.get() == 0 || json || stopped) {
      return;
    }
    console.report("mesh: %d of %d have failed:".formatted(failures.get(), done.get()));
    failed.stream().limit(MAX_LISTED).forEach(input -> console.report("  " + input));
    if (failed.size() > MAX_LISTED) {
      console.report("  and %d more".formatted(failed.size() - MAX_LISTED));
    }
    console.report("mesh: to run them again: mesh run --failed " + group);
  }
}
