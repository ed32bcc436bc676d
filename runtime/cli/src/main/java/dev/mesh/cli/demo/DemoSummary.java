package dev.mesh.cli.demo;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Table;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The outcome of the demo.
 *
 * @param seconds the time from the first submission to the last result
 * @param shares how many tasks each peer completed
 * @param verified whether every result equals the expected result from {@link PlainCount}
 * @param broken present after {@code --break}
 * @param notes further lines for the user
 */
record DemoSummary(
    Counts counts,
    double seconds,
    Map<String, Integer> shares,
    boolean verified,
    Optional<BreakReport> broken,
    List<String> notes) {

  /**
   * The task counts of the demo.
   *
   * @param lost tasks that the mesh accepted and that never ended
   * @param runTwice tasks whose handler was started more than once
   */
  record Counts(int tasks, int completed, int failed, int lost, long runTwice) {}

  double tasksPerSecond() {
    return seconds > 0 ? counts.completed() / seconds : 0;
  }

  /**
   * Returns 0 if all tasks completed, 5 if some failed, and 1 if a task is lost or a result is
   * wrong.
   */
  int exitCode() {
    if (counts.lost() > 0 || !verified) {
      return ExitCode.FAILED;
    }
    if (counts.failed() > 0) {
      return ExitCode.SOME_FAILED;
    }
    return counts.completed() == counts.tasks() ? ExitCode.DONE : ExitCode.FAILED;
  }

  ObjectNode json() {
    ObjectNode json =
        Console.MAPPER
            .createObjectNode()
            .put("tasks", counts.tasks())
            .put("completed", counts.completed())
            .put("failed", counts.failed())
            .put("lost", counts.lost())
            .put("runTwice", counts.runTwice())
            .put("seconds", rounded(seconds))
            .put("tasksPerSecond", rounded(tasksPerSecond()));
    ArrayNode peers = json.putArray("peers");
    shares.forEach((id, completed) -> peers.addObject().put("id", id).put("completed", completed));
    broken.ifPresent(it -> json.set("broken", Console.MAPPER.valueToTree(it)));
    return json.put("verified", verified);
  }

  private static double rounded(double value) {
    return Math.round(value * 100) / 100.0;
  }

  void print(Console console) {
    Table summary = new Table("", "");
    summary.row("tasks", counts.tasks());
    summary.row("completed", counts.completed());
    summary.row("failed", counts.failed());
    summary.row("lost", counts.lost());
    summary.row("run twice", counts.runTwice());
    summary.row("seconds", String.format(Locale.ROOT, "%.2f", seconds));
    summary.row("tasks/s", String.format(Locale.ROOT, "%.0f", tasksPerSecond()));
    summary.lines().stream().skip(1).forEach(console::print);
    console.print("");
    broken.ifPresentOrElse(it -> it.print(console), () -> printShares(console));
    console.print("");
    console.print(
        verified
            ? "Every result equals a plain single-threaded count in this process."
            : "Some results differ from a plain single-threaded count in this process.");
    notes.forEach(console::print);
  }

  private void printShares(Console console) {
    Table peers = new Table("peer", "completed", "share");
    shares.forEach((id, count) ->
        peers.row(
            id, count, String.format(Locale.ROOT, "%.0f%%", 100.0 * count / counts.completed())));
    peers.lines().forEach(console::print);
  }
}
