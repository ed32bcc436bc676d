package dev.mesh.cli.task;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Terminal;
import dev.mesh.client.Reply;
import dev.mesh.client.WorkflowCalls;
import dev.mesh.protocols.tasks.history.CallName;
import dev.mesh.task.data.TaskRepair;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The options that all repairs share, and their course: the plan, the question, and then exactly
 * that plan.
 */
final class RepairOptions {
  @Parameters(index = "0", paramLabel = "ID", description = "The task's id.")
  private String id;

  @Option(names = "--reason", description = "Why, for the note that the repair leaves.")
  private String reason = "";

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask. Needed without a terminal.")
  private boolean isConfirmed;

  @Option(names = "--dry-run", description = "Only print the plan.")
  private boolean isDryRun;

  @Option(
      names = "--force",
      description =
          "Go on from work that may be undone, leave an open parent with an old result, let a copy undo the work of its original, or supply a step that the history does not show.")
  private boolean isForced;

  void repair(ClientOptions mesh, TaskRepair wanted) {
    TaskRepair repair = wanted.reason(reason).force(isForced);
    WorkflowCalls calls = new WorkflowCalls(mesh.tasks());
    Reply<TaskRepair.Plan> plan = calls.planRepair(id, repair);
    mesh.print(plan.json(), describe(repair, plan.value()));
    plan.value().warnings().forEach(it -> mesh.console().report("mesh: warning: " + it));
    if (isDryRun) {
      return;
    } else if (!isConfirmed) {
      ask(mesh.console());
    }
    mesh.print(calls.repair(id, repair.check(plan.value().check())).json(), "done");
  }

  private String describe(TaskRepair repair, TaskRepair.Plan plan) {
    String from = repair.entry().isEmpty() ? "its beginning" : repair.entry();
    List<String> lines = new ArrayList<>();
    lines.add(
        switch (repair.ledgerAction()) {
          case RERUN -> "plan: run task %s again from %s".formatted(id, from);
          case COPY ->
              "plan: copy task %s to %s, and run the copy from %s".formatted(id, plan.task(), from);
          case DROP_SIGNAL ->
              "plan: drop the signal %s of task %s; a failed task then still needs a retry"
                  .formatted(repair.entry(), id);
          case REDELIVER ->
              "plan: deliver the signal %s of task %s again".formatted(repair.entry(), id);
          case DELETE -> "plan: delete task %s with its result, history and stream".formatted(id);
          case TERMINATE ->
              "plan: end task %s and its attached descendants at once, and undo nothing"
                  .formatted(id);
          case SUPPLY ->
              "plan: let task %s go on with this result of %s: %.200s"
                  .formatted(id, repair.entry(), repair.value().asUtf8());
          case SUPPLY_FAILURE ->
              "plan: let task %s go on with this failure of %s: %s"
                  .formatted(id, repair.entry(), repair.value().asUtf8());
        });
    plan.again().forEach(it -> lines.add("  runs again  " + CallName.show(it)));
    plan.cancels().forEach(it -> lines.add("  cancels     " + it));
    plan.skips().forEach(it -> lines.add("  not undone  " + showSkipped(it)));
    if (plan.unlisted() > 0) {
      lines.add("  and %d more".formatted(plan.unlisted()));
    }
    if (plan.stopsRun()) {
      lines.add("  a worker runs the task now, and loses it");
    }
    return String.join("\n", lines);
  }

  /** In the id of a descendant, the mark of a call's id may also end a key. */
  private static String showSkipped(String skip) {
    int call = skip.indexOf('/') + 1;
    return skip.substring(0, call) + CallName.show(skip.substring(call));
  }

  private static void ask(Console console) {
    if (!Terminal.isStdin()) {
      throw CliException.wrongUsage(
          "nothing was changed, because there is no terminal to ask; add --yes");
    }
    console.report("Carry out this plan? [y/N]");
    try {
      String answer =
          new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
      if (answer == null || !answer.strip().matches("(?i)y|yes")) {
        throw new CliException(ExitCode.FAILED, "nothing was changed");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
