package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Reply;
import dev.mesh.client.WorkflowCalls;
import dev.mesh.task.data.RetentionRule;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh retention}: shows and sets how long the ended tasks of a kind are kept. */
@Command(
    name = "retention",
    description =
        "Set how long a kind's tasks are kept after they have ended; failed ones may stay longer. Without DURATION: list the kinds with a retention of their own.")
public final class RetentionCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "KIND",
      description = "The kind of the tasks.")
  private String kind;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "DURATION",
      description = "Like 7d. It comes before the retention in the kind's code.")
  private Duration retention;

  @Option(names = "--remove", description = "Remove what this command has set for KIND.")
  private boolean removes;

  @Override
  public void run() {
    if (removes && (kind == null || retention != null)) {
      throw CliException.wrongUsage("--remove needs a KIND, and no DURATION");
    }
    WorkflowCalls calls = new WorkflowCalls(mesh.tasks());
    JsonNode answer =
        (removes || retention != null
                ? calls.setRetention(kind, Optional.ofNullable(retention))
                : calls.retentions())
            .json();
    List<Reply<RetentionRule>> rules =
        Reply.each(answer.path("retentions"), RetentionRule.class).stream()
            .filter(it -> kind == null || kind.equals(it.value().kind()))
            .toList();
    if (rules.isEmpty()) {
      mesh.printUnlessJson(
          "%s has the retention of the mesh (mesh.tasks.retention)"
              .formatted(kind == null ? "every kind" : kind));
    } else {
      mesh.print(
          rules,
          new Table("kind", "retention", "source"),
          it ->
              List.of(
                  it.kind(), textOf(it.retention()), it.source().name().toLowerCase(Locale.ROOT)));
    }
  }

  /** Writes a duration as it is typed, like 7d or 1h30m. */
  static String textOf(Duration time) {
    return time.equals(Duration.ofDays(time.toDays()))
        ? time.toDays() + "d"
        : time.toString().substring(2).toLowerCase(Locale.ROOT);
  }
}
