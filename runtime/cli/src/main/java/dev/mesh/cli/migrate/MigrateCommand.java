package dev.mesh.cli.migrate;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Table;
import dev.mesh.cli.migrate.Summary.Count;
import dev.mesh.protocols.ShellWords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mesh migrate}: turns the data folders of format 2 into a backup. */
@Command(
    name = "migrate",
    description =
        "Turn the data folders of a stopped mesh of format 2 into a backup for 'mesh restore'. The folders are not changed.")
public final class MigrateCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Parameters(
      paramLabel = "FOLDER",
      arity = "1..*",
      description =
          "Data folders of the old peers: all, or at least a majority of each Raft group.")
  private List<Path> folders;

  @Option(
      names = "--to",
      paramLabel = "BACKUP",
      description = "New or empty folder for the backup. Its disk needs room for twice the data.")
  private Path target;

  @Option(
      names = "--accept-loss",
      description = "Migrate without a majority of the folders. Acknowledged writes may be lost.")
  private boolean acceptsLoss;

  @Option(
      names = "--local-to",
      paramLabel = "DIR",
      description =
          "Instead of --to: copy the events and snapshots of mesh.persistence.local from one old folder into the data folder of a new peer.")
  private Path localTarget;

  @Option(names = "--json", description = "Print a JSON object.")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    if ((target == null) == (localTarget == null)) {
      throw CliException.wrongUsage("give either --to BACKUP or --local-to DIR");
    } else if (target != null) {
      writeBackup();
    } else if (folders.size() == 1 && !acceptsLoss) {
      copyLocal();
    } else {
      throw CliException.wrongUsage(
          "--local-to takes one folder and no --accept-loss; run the command once for each peer");
    }
    return ExitCode.DONE;
  }

  private void writeBackup() throws IOException {
    try (OldMesh mesh = OldMesh.open(folders)) {
      checkOutsideFolders(target);
      Summary summary = new Summary();
      Migration migration = new Migration(mesh, summary);
      migration.checkMajority(acceptsLoss);
      Path backup = migration.writeTo(target);
      print(
          Console.MAPPER.createObjectNode().put("backup", backup.toString()),
          summary,
          List.of(Count.values()),
          "Wrote the backup %s. Next, run: mesh restore %s --name NAME --data NEW_DATA_FOLDER"
              .formatted(backup, ShellWords.path(target.toString())));
    }
  }

  private void copyLocal() throws IOException {
    try (OldFolder folder = OldFolder.open(folders.get(0))) {
      checkOutsideFolders(localTarget);
      LocalData local = new LocalData(folder);
      Summary summary = local.count();
      local.copyTo(localTarget);
      print(
          Console.MAPPER.createObjectNode().put("data", localTarget.toString()),
          summary,
          List.of(Count.ACTORS, Count.EVENTS, Count.SNAPSHOTS),
          "Copied the local journal to %s. Next, start your application on that folder."
              .formatted(localTarget));
    }
  }

  private void checkOutsideFolders(Path path) throws IOException {
    Path existing = path.toAbsolutePath();
    while (!Files.exists(existing)) {
      existing = existing.getParent();
    }
    for (Path folder : folders) {
      if (existing.toRealPath().startsWith(folder.toRealPath())) {
        throw CliException.wrongUsage(
            "%s is within the old folder %s, which must stay unchanged; choose a place outside"
                .formatted(path, folder));
      }
    }
  }

  private void print(ObjectNode object, Summary summary, List<Count> counts, String nextStep) {
    Console console = Console.of(spec);
    if (json) {
      counts.forEach(count -> object.put(count.field, summary.get(count)));
      summary.notes(true).forEach(object.putArray("notes")::add);
      console.print(object);
      return;
    }
    Table table = new Table("migrated", "count");
    counts.forEach(count -> table.row(count.label, summary.get(count)));
    table.lines().forEach(console::print);
    console.print("");
    summary.notes(false).forEach(note -> console.print("Note: " + note + "."));
    console.print(nextStep);
  }
}
