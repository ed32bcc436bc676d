package dev.mesh.cli.task;

import dev.mesh.cli.client.CliException;
import dev.mesh.task.Task;
import dev.mesh.task.Turns;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/** The options for the key, the tenant and the further limits of a task. */
final class TurnOptions {

  private static final Pattern LIMIT = Pattern.compile("([^=]+)=([0-9]{1,9})(?:/(.+))?");

  @Option(
      names = "--serial-key",
      paramLabel = "KEY",
      description =
          "Run the tasks with this key one at a time and in order. The id becomes KEY~ID.")
  private String key;

  @Option(
      names = "--serial-mode",
      paramLabel = "MODE",
      description =
          "debounce: replace such a task of the key and kind that has not started. singleton: be dropped while one is open.")
  private String mode;

  @Option(
      names = "--serial-ttl",
      paramLabel = "DURATION",
      description = "Remove the key's state when the key has been idle for this long.")
  private Duration ttl;

  @Option(names = "--tenant", description = "Serve waiting tasks in rounds between tenants.")
  private String tenant;

  @Option(
      names = "--weight",
      description = "How many of the tenant's tasks a round takes, 1 (default) to 100.")
  private Integer weight;

  @Option(
      names = "--limits",
      split = ",",
      paramLabel = "KEY=MAX[/DURATION]",
      description = "Several limits, such as acme=5,github=10/1s. The task needs a permit of each.")
  private List<String> limits = new ArrayList<>();

  Turns toTurns() {
    return new Turns(
        Optional.ofNullable(key),
        Optional.ofNullable(mode).map(it -> Wire.constant("--serial-mode", it, Turns.Mode.class)),
        Optional.ofNullable(ttl),
        Optional.empty(),
        Optional.ofNullable(tenant),
        Optional.ofNullable(weight),
        limits.stream().map(it -> limit("--limits", it)).toList());
  }

  static Task.Limit limit(String option, String text) {
    Matcher parts = LIMIT.matcher(text);
    if (!parts.matches()) {
      throw CliException.wrongUsage(
          "%s %s is not like github=10 or github=10/1s".formatted(option, text));
    }
    return new Task.Limit(
        parts.group(1),
        Integer.parseInt(parts.group(2)),
        Optional.ofNullable(parts.group(3)).map(it -> JsonFields.duration("per", it)));
  }
}
