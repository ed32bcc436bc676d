package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.DurationConverter;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh group NAME}: counts, awaits or cancels the tasks of a group. */
@Command(
    name = "group",
    mixinStandardHelpOptions = true,
    description = {
      "Print how many tasks of a group are open, and how the others have ended.",
      "Exit code 4: tasks were still open after --wait; 5: some have failed, expired or were cancelled."
    })
public final class TaskGroupCommand implements Callable<Integer> {
  private static final List<String> STATES =
      List.of("open", "completed", "failed", "cancelled", "expired");

  @Mixin private ClientOptions mesh;

  @Parameters(
      paramLabel = "NAME",
      description = "The name of the group, as given to 'mesh submit --group'.")
  private String name;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Wait up to this long until all tasks of the group have ended.")
  private Duration wait;

  @Option(names = "--cancel", description = "Cancel the tasks that have not ended.")
  private boolean cancel;

  @Override
  public Integer call() {
    String path = "/v1/groups/" + Urls.encode(name);
    MeshClient client = mesh.client();
    JsonNode group = cancel ? cancelAll(client, path) : client.get(path);
    if (wait != null && openOf(group) > 0) {
      group = WaitForEnd.poll(client, path, wait, answer -> openOf(answer) == 0);
    }
    mesh.print(group, text(group));
    if (openOf(group) > 0) {
      return wait == null ? ExitCode.DONE : ExitCode.TIMED_OUT;
    }
    return isCompleted(group) || cancel ? ExitCode.DONE : ExitCode.SOME_FAILED;
  }

  /** Repeats a cancel as long as it gets on, because a peer answers before a large one is over. */
  private static JsonNode cancelAll(MeshClient client, String path) {
    JsonNode group = client.delete(path);
    for (int before = Integer.MAX_VALUE; openOf(group) > 0 && openOf(group) < before; ) {
      before = openOf(group);
      group = client.delete(path);
    }
    return group;
  }

  private static int openOf(JsonNode group) {
    return group.path("open").asInt();
  }

  private static boolean isCompleted(JsonNode group) {
    return STATES.stream()
        .filter(state -> !state.equals("completed"))
        .allMatch(state -> group.path(state).asInt() == 0);
  }

  private static String text(JsonNode group) {
    List<String> parts = new ArrayList<>();
    for (String state : STATES) {
      if (group.path(state).asInt() > 0) {
        parts.add(group.path(state).asInt() + " " + state);
      }
    }
    return String.join(", ", parts);
  }
}
