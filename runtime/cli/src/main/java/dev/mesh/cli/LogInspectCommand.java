package dev.mesh.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.groups.RaftPayloadDecoder;
import dev.mesh.persistence.raftlog.GroupInspection;
import dev.mesh.persistence.raftlog.LogInspector;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.raft.log.Entry;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code mesh log inspect}: prints and checks the Raft logs in a stopped peer's folder. */
@Command(
    name = "inspect",
    description = {
      "Print and check the Raft logs in the data folder of a stopped peer. Changes nothing in the"
          + " folder.",
      "Exit code 0: the peer can start with this folder, 1: the check found problems."
    })
final class LogInspectCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      required = true,
      description = "The peer's data folder.")
  private Path data;

  @Option(names = "--group", paramLabel = "N", description = "Inspect only this Raft group.")
  private Integer group;

  @Option(names = "--entries", description = "Print the entries, one on each line.")
  private boolean entries;

  @Option(
      names = "--from",
      paramLabel = "INDEX",
      defaultValue = "1",
      description = "With --entries: the first index to print (1).")
  private long from;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "1000",
      description = "With --entries: maximum number of entries for each Raft group (1000).")
  private int limit;

  @Option(
      names = "--json",
      description = "Print JSON: an object for each entry, then one for the folder.")
  private boolean json;

  @Override
  public Integer call() {
    if (limit < 1) {
      throw new ParameterException(spec.commandLine(), "--limit " + limit + " is less than 1");
    }
    StoreSettings settings = StoreSettings.of(ConfigFactory.load());
    try (LogInspector inspector = LogInspector.open(data, settings, RaftPayloadDecoder.INSTANCE)) {
      return inspect(inspector);
    } catch (StoreException e) {
      throw new CliException(ExitCode.FAILED, e.getMessage());
    }
  }

  private int inspect(LogInspector inspector) {
    Console console = Console.of(spec);
    ObjectNode folder = LogText.folder(inspector);
    if (!json) {
      LogText.lines(folder).forEach(console::print);
    }
    int problems = 0;
    for (GroupId each : selectedGroups(inspector)) {
      GroupInspection found = inspector.inspect(each);
      problems += found.problems().size();
      if (!json) {
        LogText.lines(found).forEach(console::print);
      }
      if (entries) {
        printEntries(console, found);
      }
      folder.withArray("groups").add(LogText.json(found));
    }
    if (problems == 0) {
      inspector.checkRows();
    }
    if (json) {
      console.print(folder.put("problems", problems));
    } else {
      console.print(problems == 0 ? "no problems" : "problems: " + problems);
    }
    return problems == 0 ? ExitCode.DONE : ExitCode.FAILED;
  }

  private List<GroupId> selectedGroups(LogInspector inspector) {
    List<GroupId> all = inspector.groups();
    if (group == null) {
      return all;
    }
    return all.stream()
        .filter(each -> each.value() == group)
        .findFirst()
        .map(List::of)
        .orElseThrow(() ->
            new ParameterException(
                spec.commandLine(),
                "--group %d is not in %s, which has %s".formatted(group, inspector.folder(), all)));
  }

  private void printEntries(Console console, GroupInspection found) {
    List<Entry> entries = found.entries().stream().filter(entry -> entry.index() >= from).toList();
    entries.stream().limit(limit).forEach(entry -> printEntry(console, found.group(), entry));
    if (entries.size() > limit) {
      console.report(
          "mesh: %s has %s; go on with --from %d, or raise --limit"
              .formatted(
                  found.group().describe(),
                  Plural.of(entries.size() - limit, "more entry", "more entries"),
                  entries.get(limit).index()));
    }
  }

  private void printEntry(Console console, GroupId ofGroup, Entry entry) {
    ObjectNode line = LogText.json(ofGroup, entry);
    if (json) {
      console.print(line);
    } else {
      console.print(LogText.line(line));
    }
  }
}
