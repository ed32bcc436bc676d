package dev.mesh.cli.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.json.NewTask;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Option;

/** The options {@code --tag} and {@code --header} of the commands that make tasks. */
public final class TagOptions {
  @Option(
      names = "--tag",
      paramLabel = "NAME=VALUE",
      description =
          "A tag by which 'mesh tasks --tag' finds the task and its children. May be repeated.")
  private List<String> given = new ArrayList<>();

  @Option(
      names = "--header",
      paramLabel = "NAME=VALUE",
      description =
          "A header that travels to the task's handler and its children. May be repeated.")
  private List<String> headers = new ArrayList<>();

  /** Returns the tags and the headers. */
  public TaskMetadata toMetadata() {
    return TaskMetadata.NONE.withTags(parse(given)).withHeaders(pairs("--header", headers));
  }

  /** Adds both to a task in JSON. They replace the task's own values of their names. */
  public void addTo(ObjectNode task) {
    TaskMetadata both = toMetadata();
    both.tags().forEach((name, value) -> task.withObjectProperty("tags").put(name, value));
    both.headers()
        .forEach((name, value) -> task.withObjectProperty(NewTask.HEADERS).put(name, value));
  }

  /** Reads and checks the values of {@code --tag}. */
  public static Map<String, String> parse(List<String> pairs) {
    return TaskMetadata.NONE.withTags(pairs("--tag", pairs)).tags();
  }

  private static Map<String, String> pairs(String option, List<String> pairs) {
    Map<String, String> values = new TreeMap<>();
    for (String pair : pairs) {
      String[] parts = pair.split("=", 2);
      if (parts.length < 2) {
        throw CliException.wrongUsage(
            "%s '%.100s' is not like customer=ada".formatted(option, pair));
      }
      String other = values.put(parts[0], parts[1]);
      if (other != null && !other.equals(parts[1])) {
        throw CliException.wrongUsage(
            "%s %s has the values '%s' and '%s'; give only one"
                .formatted(option, parts[0], other, parts[1]));
      }
    }
    return values;
  }
}
