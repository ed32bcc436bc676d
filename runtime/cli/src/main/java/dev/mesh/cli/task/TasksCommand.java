package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.AnyValue;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Table;
import dev.mesh.cli.client.TagOptions;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.Page;
import dev.mesh.client.TaskCalls;
import dev.mesh.client.Urls;
import dev.mesh.protocols.ShellWords;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code mesh tasks}: lists tasks. */
@Command(
    name = "tasks",
    description =
        "List tasks, ordered by id. With --kind, --tag, --since, --until or --newest-first, they are ordered by the time of submission.")
public final class TasksCommand implements Callable<Integer> {

  @Spec private CommandSpec spec;
  @Mixin private ClientOptions mesh;

  @Option(
      names = "--status",
      description =
          "List only tasks with this status: queued, awarded, running, completed, failed, cancelled"
              + " or expired. A queued task that has run before is shown as waiting.")
  private String status;

  @Option(names = "--limit", defaultValue = "100", description = "Maximum number of tasks (100).")
  private int limit;

  @Option(
      names = "--after",
      parameterConsumer = AnyValue.class,
      paramLabel = "ID",
      description =
          "List only tasks after this id, or after the cursor that the previous page has printed.")
  private String after;

  @Option(names = "--group", description = "List only tasks of this group.")
  private String group;

  @Option(
      names = "--kind",
      parameterConsumer = AnyValue.class,
      description = "List only tasks of this kind.")
  private String kind;

  @Option(
      names = "--id-prefix",
      parameterConsumer = AnyValue.class,
      paramLabel = "TEXT",
      description =
          "List only tasks whose ids start with this text. 'ID:' finds the children of a task.")
  private String idPrefix;

  @Option(
      names = "--without-children",
      description = "Leave out each task PARENT:NAME while the mesh has the task PARENT.")
  private boolean withoutChildren;

  @Option(
      names = "--any-owner",
      description = "With --kind and a team's token: add the tasks that others have started.")
  private boolean anyOwner;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "List only tasks submitted since then: a duration before now like 2h, or a time like 2030-01-31T12:00:00Z.")
  private String since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "List only tasks submitted before then.")
  private String until;

  @Option(names = "--newest-first", description = "Begin with the task that was submitted last.")
  private boolean newestFirst;

  @Option(
      names = "--tag",
      paramLabel = "NAME=VALUE",
      description = "List only tasks with this tag. If repeated, a task needs all of them.")
  private List<String> tags = new ArrayList<>();

  @Option(names = "--state", description = "Add the tags and the published state of each task.")
  private boolean withState;

  @Option(
      names = "--stuck",
      description = "List only stuck tasks. Goes with --id-prefix, --limit and --after.")
  private boolean onlyStuck;

  @Mixin private VersionOptions versions;

  @Override
  public Integer call() {
    if (limit < 1) {
      throw new ParameterException(spec.commandLine(), "--limit " + limit + " is less than 1");
    } else if (versions.isGiven() && kind == null) {
      throw new ParameterException(
          spec.commandLine(), "a version belongs to the code of one kind; add --kind");
    }
    versions.check();
    Console console = mesh.console();
    TaskCalls tasks = mesh.tasks();
    Table table =
        new Table(
            shown(
                    Stream.of("submitted", "id", "kind", "status", "worker", "attempt", "note"),
                    Stream.of("tags", "state"))
                .toArray(String[]::new));
    int left = limit;
    do {
      Page page =
          tasks.list(
              search(Math.min(left, Tasks.MAX_LIST)),
              Optional.ofNullable(since),
              Optional.ofNullable(until),
              Urls.withoutChildren(withoutChildren)
                  + Urls.onlyStuck(onlyStuck)
                  + Urls.anyOwner(anyOwner));
      List<JsonNode> found =
          page.items().valueStream().filter(it -> versions.accepts(tasks, it)).toList();
      for (JsonNode task : found) {
        if (mesh.json()) {
          console.print(task);
        } else {
          table.row(cells(task).toArray());
        }
      }
      left -= found.size();
      after = page.next().orElse(null);
    } while (left > 0 && after != null);
    if (!mesh.json()) {
      table.lines().forEach(console::print);
    }
    if (after != null) {
      console.report(
          "mesh: there %s more tasks; go on with %s, or raise --limit"
              .formatted(
                  versions.isGiven() || withoutChildren ? "may be" : "are",
                  ShellWords.option("--after", after)));
    }
    if (left == limit) {
      hintAtOtherOwners();
    }
    return ExitCode.DONE;
  }

  private void hintAtOtherOwners() {
    String team = ClientOptions.team().text();
    if (!anyOwner && !mesh.json() && !team.isEmpty() && kind != null && kind.startsWith(team)) {
      mesh.console().report("mesh: for the tasks that other teams have started, add --any-owner");
    }
  }

  private boolean isOrderedByTime() {
    return kind != null || !tags.isEmpty() || since != null || until != null || newestFirst;
  }

  /** Returns the columns that the options ask for. */
  private <T> Stream<T> shown(Stream<T> timeAndOthers, Stream<T> tagsAndState) {
    return Stream.concat(
        timeAndOthers.skip(isOrderedByTime() ? 0 : 1), withState ? tagsAndState : Stream.empty());
  }

  private Stream<Object> cells(JsonNode json) {
    TaskView task = TaskCalls.viewIn(json).value();
    return shown(
        Stream.<Object>of(
            TaskCalls.details(json).map(it -> it.times().submitted().toString()).orElse(""),
            task.id(),
            task.kind(),
            TaskText.status(task),
            TaskText.orDash(task.peer()),
            task.attempt() - task.latest().wakeUps(),
            task.status() == TaskStatus.COMPLETED ? "" : note(task)),
        Stream.of(json.path("tags"), json.path("state")));
  }

  /** Returns why a task waits, and the error of its latest failed attempt. */
  private static String note(TaskView task) {
    return task.why()
        .map(why -> why + task.error().map("; last error: "::concat).orElse(""))
        .or(task::error)
        .orElse("");
  }

  private TaskSearch search(int page) {
    return new TaskSearch(
        Optional.ofNullable(status).map(TaskStatus::parse),
        Optional.ofNullable(kind),
        Optional.ofNullable(group),
        Optional.ofNullable(idPrefix),
        TaskSearch.all().submitted(),
        newestFirst,
        page,
        Optional.ofNullable(after),
        TagOptions.parse(tags),
        withState);
  }
}
