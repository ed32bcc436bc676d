package dev.mesh.cli.task;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Reply;
import dev.mesh.task.LimitPage;
import dev.mesh.task.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh limits}: lists the limits of tasks, and overrides one. */
@Command(
    name = "limits",
    description =
        "Set a limit for all tasks that name it, also for those that wait. Without MAX: list the limits.")
public final class LimitsCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "KEY",
      description = "The key of the limit. For a list, the beginning of the keys.")
  private String key;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "MAX",
      description = "How many tasks may run at a time, or with --per may start.")
  private Integer max;

  @Option(
      names = "--per",
      paramLabel = "DURATION",
      description = "Set the key's rate, with a period like 1h.")
  private Duration per;

  @Option(names = "--remove", description = "Remove what this command has set for KEY.")
  private boolean removes;

  @Override
  public void run() {
    if (removes && (key == null || max != null)) {
      throw CliException.wrongUsage("--remove needs a KEY, and no MAX");
    } else if (per != null && max == null) {
      throw CliException.wrongUsage("--per needs a KEY and a MAX");
    }
    List<Reply<LimitPage.Entry>> limits =
        removes ? entriesOf(mesh.tasks().resetLimit(key)) : max == null ? list() : set();
    if (limits.isEmpty()) {
      mesh.printUnlessJson("no %slimit is in use or set".formatted(key == null ? "" : "such "));
    } else {
      mesh.print(
          limits,
          new Table("key", "of tasks", "of operator", "used", "waiting"),
          it ->
              List.of(
                  it.key(),
                  textOf(it.ofTasks()),
                  textOf(it.ofOperator()),
                  Long.toString(it.used()),
                  Long.toString(it.waiting())));
    }
  }

  private List<Reply<LimitPage.Entry>> set() {
    Reply<LimitPage> page =
        mesh.tasks().setLimit(new Task.Limit(key, max, Optional.ofNullable(per)));
    List<Boolean> inUse =
        page.value().limits().stream()
            .filter(it -> it.ofTasks().isPresent())
            .map(LimitPage.Entry::rate)
            .toList();
    if (inUse.equals(List.of(per == null))) {
      mesh.printUnlessJson(
          per == null
              ? "the tasks of '%s' have a rate, which a cap does not change; add --per"
                  .formatted(key)
              : "the tasks of '%s' have a cap, which a rate does not change; leave out --per"
                  .formatted(key));
    }
    return entriesOf(page);
  }

  private List<Reply<LimitPage.Entry>> list() {
    List<Reply<LimitPage.Entry>> all = new ArrayList<>();
    Optional<String> after = Optional.of("");
    while (after.isPresent()) {
      Reply<LimitPage> page = mesh.tasks().listLimits(key == null ? "" : key, after.get());
      all.addAll(entriesOf(page));
      after = page.value().after();
    }
    return all;
  }

  private static List<Reply<LimitPage.Entry>> entriesOf(Reply<LimitPage> page) {
    return Reply.each(page.json().path("limits"), LimitPage.Entry.class);
  }

  private static String textOf(Optional<Task.Limit> limit) {
    return limit
        .map(it ->
            it.max()
                + it.per()
                    .map(time -> " per " + RetentionCommand.textOf(time))
                    .orElse(" at a time"))
        .orElse("-");
  }
}
