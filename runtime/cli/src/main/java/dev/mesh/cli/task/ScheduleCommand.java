package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.RawText;
import dev.mesh.cli.client.Table;
import dev.mesh.cli.client.TagOptions;
import dev.mesh.client.RemoteSchedules;
import dev.mesh.client.RemoteSchedules.Status;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.TypeNotes;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mesh schedule}: runs commands and other tasks at set times. */
@Command(
    name = "schedule",
    synopsisSubcommandLabel = "(add | list | show | pause | resume | run | backfill | remove)",
    description =
        "Run a command or another task at set times. Each run happens once in the mesh, not once per peer.")
public final class ScheduleCommand implements Runnable {
  private static final int NAME_LENGTH = 8;

  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw wrongUsage("name an action: add, list, show, pause, resume, run, backfill or remove");
  }

  private ParameterException wrongUsage(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  @Command(
      name = "add",
      description = {
        "Add a schedule, or replace the schedule with the same name. Prints the name and the time of the first run.",
        "Example: mesh schedule add \"0 3 * * *\" --zone Europe/Berlin -- ./backup.sh"
      })
  void add(
      @Mixin ClientOptions mesh,
      @Mixin TurnOptions turns,
      @Mixin TagOptions tags,
      @Option(names = "--name", description = "Name of the schedule. Default: random.") String name,
      @Option(names = "--zone", description = "Time zone, like Europe/Berlin. Default: UTC.")
          String zone,
      @Option(
              names = "--missed",
              description =
                  "If the mesh has missed scheduled times, run once for the latest missed time (latest, the"
                      + " default), once for each missed time (all), or not at all (none).")
          String missed,
      @Option(
              names = "--overlap",
              description =
                  "Whether a run starts while an earlier run has not ended: allow (the default) or skip.")
          String overlap,
      @Option(
              names = "--paused",
              description = "Also pause the schedule, so that it runs only once you resume it.")
          boolean paused,
      @Option(names = "--retries", description = "How often to retry after a failure, 0 to 100.")
          Integer retries,
      @Option(names = "--kind", description = "Run a task of this kind instead of a command.")
          String kind,
      @Option(names = "--payload", description = "With --kind: the input of the task.")
          String payload,
      @Option(
              names = "--workdir",
              paramLabel = "DIR",
              description = "Run the command in this folder, not in the current one.")
          String workdir,
      @Option(names = "--no-workdir", description = "Run the command in its peer's working folder.")
          boolean noWorkdir,
      @Parameters(
              index = "0",
              paramLabel = "WHEN",
              description = "A cron expression like \"0 3 * * *\" or @daily, or \"every 5m\".")
          String when,
      @Parameters(
              index = "1..*",
              paramLabel = "CMD",
              description = "The command, after --. A peer with --allow-exec runs it.")
          List<String> command) {
    if ((kind == null) == (command == null)) {
      throw wrongUsage("give a command after --, or --kind");
    } else if (workdir != null && (command == null || workdir.isEmpty())) {
      throw wrongUsage("--workdir needs the name of a folder, and a command after --");
    } else if (noWorkdir && workdir != null) {
      throw wrongUsage("--workdir and --no-workdir exclude each other; give one");
    } else if (payload != null && command != null) {
      mesh.console().report("mesh: a command gets no --payload; pass it as an argument instead");
    }
    ObjectNode task =
        Console.MAPPER
            .createObjectNode()
            .put("kind", kind == null ? "exec" : kind)
            .put("payload", payload);
    if (command != null) {
      ObjectNode exec = task.putObject("payload");
      command.stream().map(RawText::json).forEach(exec.putArray("command")::add);
      if (!noWorkdir) {
        exec.set("cwd", RawText.json(RawText.absolute(workdir == null ? "." : workdir)));
      }
    }
    if (retries != null) {
      task.put("retries", retries);
      if (retries == 0) {
        ZeroRetries.enforce(task);
      }
    }
    task.setAll(Wire.write(turns.toTurns()));
    tags.addTo(task);
    String id = name == null ? randomName() : name;
    RemoteSchedules.Request request =
        new RemoteSchedules.Request(
            when,
            Optional.ofNullable(zone),
            Optional.ofNullable(missed),
            Optional.ofNullable(overlap),
            paused,
            task);
    Instant next = schedules(mesh).put(id, request);
    mesh.printUnlessJson(paused ? id + " is paused" : "%s runs at %s".formatted(id, next));
  }

  private static String randomName() {
    return ClientOptions.team().text() + UUID.randomUUID().toString().substring(0, NAME_LENGTH);
  }

  /** Opens the schedules. With {@code --json}, they print each answer. */
  private static RemoteSchedules schedules(ClientOptions mesh) {
    return new RemoteSchedules(mesh.client(), mesh::printIfJson);
  }

  private static CliException notFound(String name) {
    return new CliException(ExitCode.FAILED, "there is no schedule '%s'".formatted(name));
  }

  @Command(name = "list", description = "List the schedules.")
  void list(@Mixin ClientOptions mesh) {
    ArrayNode json = Console.MAPPER.createArrayNode();
    mesh.print(json, tableOf(new RemoteSchedules(mesh.client(), json::add).list()));
  }

  private static String tableOf(List<Status> schedules) {
    Table table = new Table("name", "when", "zone", "next", "task");
    for (Status it : schedules) {
      table.row(
          it.name(),
          it.timing().when(),
          it.timing().zone(),
          it.paused() ? "paused" : next(it),
          it.kind() + " " + JsonFields.utf8(TypeNotes.strip(it.payload()).toArray()).orElse(""));
    }
    return String.join("\n", table.lines());
  }

  private static String next(Status schedule) {
    return schedule.next().map(Instant::toString).orElse("");
  }

  @Command(name = "show", description = "Show a schedule and its last runs.")
  void show(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    Status schedule = schedules(mesh).status(name).orElseThrow(() -> notFound(name));
    Table runs = new Table("time", "outcome", "task or error");
    for (RemoteSchedules.Run run : schedule.runs()) {
      runs.row(
          run.time(),
          run.outcome().name().toLowerCase(Locale.ROOT),
          run.task().or(run::error).orElse(""));
    }
    String history = schedule.runs().isEmpty() ? "no runs yet" : String.join("\n", runs.lines());
    mesh.printUnlessJson(tableOf(List.of(schedule)) + "\n\n" + history);
  }

  @Command(
      name = "pause",
      description = "Pause a schedule. Its times are left out until you resume it.")
  void pause(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    mesh.printUnlessJson("paused " + schedules(mesh).pause(name).name());
  }

  @Command(
      name = "resume",
      description = "End the pause of a schedule. Prints the time of the next run.")
  void resume(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    mesh.printUnlessJson("%s runs at %s".formatted(name, next(schedules(mesh).resume(name))));
  }

  @Command(
      name = "run",
      description = "Run a schedule once now, even if it is paused. Prints the id of the task.")
  void runNow(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    mesh.printUnlessJson(schedules(mesh).runNow(name));
  }

  @Command(
      name = "backfill",
      description =
          "Run a schedule for its past times, even if it is paused. Prints the ids of the tasks. A time whose id the mesh remembers does not run again.")
  void backfill(
      @Mixin ClientOptions mesh,
      @Option(
              names = "--from",
              required = true,
              paramLabel = "TIME",
              description = "The earliest time, like 2026-03-01T00:00:00Z.")
          Instant from,
      @Option(names = "--to", paramLabel = "TIME", description = "The latest time. Default: now.")
          Instant to,
      @Option(
              names = "--allow-overlap",
              description = "Submit the tasks although the schedule skips overlapping runs.")
          boolean allowsOverlap,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    List<String> tasks =
        schedules(mesh).backfill(name, from, to == null ? Instant.now() : to, allowsOverlap);
    if (tasks.isEmpty()) {
      mesh.console().report("mesh: schedule '%s' has no past time in this span".formatted(name));
    }
    tasks.forEach(mesh::printUnlessJson);
  }

  @Command(name = "remove", description = "Remove a schedule. Tasks from earlier runs continue.")
  void remove(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    if (!schedules(mesh).remove(name)) {
      throw notFound(name);
    }
    mesh.printUnlessJson("removed " + name);
  }
}
