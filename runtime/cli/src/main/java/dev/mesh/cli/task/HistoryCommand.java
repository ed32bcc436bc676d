package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.Reply;
import dev.mesh.client.WorkflowCalls;
import dev.mesh.protocols.tasks.history.CallName;
import dev.mesh.task.json.HistoryJson;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code mesh history}: prints the entries of a task with their whole values. */
@Command(
    name = "history",
    description =
        "Print a workflow's history with its whole values, oldest entry first. Large values show their sizes.")
public final class HistoryCommand implements Callable<Integer> {
  @Mixin private ClientOptions mesh;

  @Parameters(index = "0", paramLabel = "ID", description = "The task's id.")
  private String id;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "ENTRY",
      description =
          "Print only the bytes of this entry's value, also of a large one. A call with an id is NAME[ID].")
  private String name;

  @Override
  public Integer call() {
    WorkflowCalls calls = new WorkflowCalls(mesh.tasks());
    boolean isFound = false;
    for (Optional<Integer> from = Optional.of(0); from.isPresent(); ) {
      Reply<HistoryJson> page = calls.history(id, from.get());
      List<HistoryJson.Entry> entries = page.value().entries();
      for (int i = 0; i < entries.size(); i++) {
        if (name == null || CallName.parse(name).equals(entries.get(i).name())) {
          print(entries.get(i), page.json().path("entries").get(i));
          isFound = true;
        }
      }
      from = page.value().next();
    }
    if (!isFound && name != null) {
      throw new CliException(
          ExitCode.FAILED,
          "task %s has no entry '%s'; leave the name out to list all".formatted(id, name));
    } else if (!isFound) {
      mesh.console().report("mesh: the history of task %s is empty".formatted(id));
    }
    return mesh.console().isClosed() ? ExitCode.FAILED : ExitCode.DONE;
  }

  private void print(HistoryJson.Entry entry, JsonNode json) {
    int largeBytes = entry.largeBytes();
    if (mesh.json()) {
      mesh.console().print(json);
    } else if (name == null) {
      String value =
          largeBytes > 0
              ? "(%d bytes)".formatted(largeBytes)
              : (json.has("base64") ? "(base64) " : "") + TaskText.textOf(entry.bytes());
      mesh.console()
          .print(
              "%-24s  %s%s%s"
                  .formatted(
                      entry.at(),
                      entry.name(),
                      entry.tookMillis() == 0 ? "" : " (took %d ms)".formatted(entry.tookMillis()),
                      value.isEmpty() ? "" : "  " + value.replace("\n", "\n    ")));
    } else if (largeBytes > 0) {
      mesh.values().printBytes(id, entry.bytes());
    } else {
      mesh.console()
          .printStreams(List.of(entry.bytes().toArray()).iterator(), Collections.emptyIterator());
    }
  }
}
