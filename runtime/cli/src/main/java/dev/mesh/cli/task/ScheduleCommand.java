package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.RawText;
import dev.mesh.cli.client.Table;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.util.List;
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
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "(add | list | show | pause | resume | run | remove)",
    description =
        "Run a command or another task at set times. Each run happens once in the mesh, not once per peer.")
public final class ScheduleCommand implements Runnable {
  private static final int NAME_LENGTH = 8;

  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw wrongUsage("name an action: add, list, show, pause, resume, run or remove");
  }

  private ParameterException wrongUsage(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  @Command(
      name = "add",
      mixinStandardHelpOptions = true,
      description = {
        "Add a schedule, or replace the schedule with the same name. Prints the name and the time of the first run.",
        "Example: mesh schedule add \"0 3 * * *\" --zone Europe/Berlin -- ./backup.sh"
      })
  void add(
      @Mixin ClientOptions mesh,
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
    } else if (payload != null && command != null) {
      mesh.console().report("mesh: a command gets no --payload; pass it as an argument instead");
    }
    ObjectNode schedule = Console.MAPPER.createObjectNode().put("when", when);
    putIfGiven(schedule, "zone", zone);
    putIfGiven(schedule, "missed", missed);
    putIfGiven(schedule, "overlap", overlap);
    ObjectNode task = schedule.putObject("task").put("kind", kind == null ? "exec" : kind);
    putIfGiven(task, "payload", payload);
    if (command != null) {
      ObjectNode exec = task.putObject("payload");
      command.stream().map(RawText::json).forEach(exec.putArray("command")::add);
      exec.set("cwd", RawText.json(RawText.absolute(workdir == null ? "." : workdir)));
    }
    if (retries != null) {
      task.put("retries", retries);
    }
    String id = name == null ? UUID.randomUUID().toString().substring(0, NAME_LENGTH) : name;
    JsonNode added = mesh.client().put(path(id), schedule);
    mesh.print(added, "%s runs at %s".formatted(id, added.path("next").asText()));
  }

  private static void putIfGiven(ObjectNode json, String field, String value) {
    if (value != null) {
      json.put(field, value);
    }
  }

  private static String path(String name) {
    return "/v1/schedules/" + Urls.encode(name);
  }

  @Command(name = "list", mixinStandardHelpOptions = true, description = "List the schedules.")
  void list(@Mixin ClientOptions mesh) {
    MeshClient client = mesh.client();
    ArrayNode schedules = Console.MAPPER.createArrayNode();
    for (JsonNode page = client.get("/v1/schedules");
        !page.isEmpty();
        page =
            client.get("/v1/schedules?after=" + page.get(page.size() - 1).path("name").asText())) {
      page.forEach(schedules::add);
    }
    mesh.print(schedules, tableOf(schedules));
  }

  private static String tableOf(Iterable<JsonNode> schedules) {
    Table table = new Table("name", "when", "zone", "next", "task");
    for (JsonNode it : schedules) {
      JsonNode task = it.path("task");
      table.row(
          it.path("name").asText(),
          it.path("when").asText(),
          it.path("zone").asText(),
          it.path("paused").asBoolean() ? "paused" : it.path("next").asText(),
          task.path("kind").asText() + " " + task.path("payload").asText());
    }
    return String.join("\n", table.lines());
  }

  @Command(
      name = "show",
      mixinStandardHelpOptions = true,
      description = "Show a schedule and its last runs.")
  void show(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    JsonNode schedule = mesh.client().get(path(name));
    Table runs = new Table("time", "outcome", "task or error");
    for (JsonNode run : schedule.path("runs")) {
      runs.row(
          run.path("time").asText(),
          run.path("outcome").asText(),
          run.path("task").asText(run.path("error").asText()));
    }
    String history =
        schedule.path("runs").isEmpty() ? "no runs yet" : String.join("\n", runs.lines());
    mesh.print(schedule, tableOf(List.of(schedule)) + "\n\n" + history);
  }

  @Command(
      name = "pause",
      mixinStandardHelpOptions = true,
      description = "Pause a schedule. Its times are left out until you resume it.")
  void pause(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    mesh.print(mesh.client().post(path(name) + "/pause", new byte[0]), "paused " + name);
  }

  @Command(
      name = "resume",
      mixinStandardHelpOptions = true,
      description = "End the pause of a schedule. Prints the time of the next run.")
  void resume(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    JsonNode resumed = mesh.client().post(path(name) + "/resume", new byte[0]);
    mesh.print(resumed, "%s runs at %s".formatted(name, resumed.path("next").asText()));
  }

  @Command(
      name = "run",
      mixinStandardHelpOptions = true,
      description = "Run a schedule once now, even if it is paused. Prints the id of the task.")
  void runNow(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    JsonNode run = mesh.client().writeForJson("POST", path(name) + "/run", new byte[0]);
    mesh.print(run, run.path("task").asText());
  }

  @Command(
      name = "remove",
      mixinStandardHelpOptions = true,
      description = "Remove a schedule. Tasks from earlier runs continue.")
  void remove(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NAME", description = "The name of the schedule.") String name) {
    mesh.print(mesh.client().delete(path(name)), "removed " + name);
  }
}
