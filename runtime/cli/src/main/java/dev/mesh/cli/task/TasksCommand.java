package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Table;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code mesh tasks}: lists tasks. */
@Command(
    name = "tasks",
    mixinStandardHelpOptions = true,
    description = "List tasks, ordered by id.")
public final class TasksCommand implements Callable<Integer> {
  private static final int PAGE_SIZE = 500;

  @Spec private CommandSpec spec;
  @Mixin private ClientOptions mesh;

  @Option(
      names = "--status",
      description =
          "List only tasks with this status: queued, awarded, running, completed, failed, cancelled"
              + " or expired.")
  private String status;

  @Option(names = "--limit", defaultValue = "100", description = "Maximum number of tasks (100).")
  private int limit;

  @Option(names = "--after", paramLabel = "ID", description = "List only tasks after this id.")
  private String after;

  @Option(names = "--group", description = "List only tasks of this group.")
  private String group;

  @Override
  public Integer call() {
    if (limit < 1) {
      throw new ParameterException(spec.commandLine(), "--limit " + limit + " is less than 1");
    }
    Console console = mesh.console();
    MeshClient client = mesh.client();
    Table table = new Table("id", "kind", "status", "peer", "attempt", "note");
    int left = limit;
    boolean more = true;
    while (left > 0 && more) {
      int page = Math.min(left, PAGE_SIZE);
      JsonNode tasks = client.get(query(page));
      for (JsonNode task : tasks) {
        if (mesh.json()) {
          console.print(task);
        } else {
          table.row(
              task.path("id").asText(),
              task.path("kind").asText(),
              TaskText.status(task),
              TaskText.orDash(task.path("peer")),
              task.path("attempt").asText(),
              TaskText.isCompleted(task) ? "" : note(task));
        }
        after = task.path("id").asText();
      }
      left -= tasks.size();
      more = tasks.size() == page;
    }
    if (!mesh.json()) {
      table.lines().forEach(console::print);
    }
    return ExitCode.DONE;
  }

  private String query(int page) {
    return "/v1/tasks?limit="
        + page
        + (status == null ? "" : "&status=" + Urls.encode(status))
        + (group == null ? "" : "&group=" + Urls.encode(group))
        + (after == null ? "" : "&after=" + Urls.encode(after));
  }

  private static String note(JsonNode task) {
    return task.path("error").asText(task.path("why").asText());
  }
}
