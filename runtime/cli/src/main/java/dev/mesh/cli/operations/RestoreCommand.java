package dev.mesh.cli.operations;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.backup.BackupFolder;
import dev.mesh.backup.Restore;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.directory.LedgerChoice;
import dev.mesh.protocols.tasks.spec.LedgerId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mesh restore}: writes the data folder of a new mesh's first peer. */
@Command(
    name = "restore",
    description =
        "Create a new mesh from a backup. Run this command on one machine; the other peers then join with empty folders.")
public final class RestoreCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Parameters(
      paramLabel = "BACKUP",
      description =
          "A backup, or the folder given to 'mesh backup'. From that folder, the newest backup is used.")
  private Path folder;

  @Option(
      names = "--data",
      required = true,
      paramLabel = "DIR",
      description = "Empty data folder of the first peer.")
  private Path data;

  @Option(names = "--name", defaultValue = "peer", description = "Name of the first peer (peer).")
  private String name;

  @Option(
      names = "--ledgers",
      paramLabel = "N",
      description = "Number of task ledgers of the new mesh (as many as the backup has).")
  private Optional<Integer> ledgers = Optional.empty();

  @Option(names = "--json", description = "Print a JSON object.")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    if (ledgers.filter(count -> count < 1 || count > LedgerId.MAX_COUNT).isPresent()) {
      throw CliException.wrongUsage(
          "--ledgers %d is not in 1 to %d".formatted(ledgers.get(), LedgerId.MAX_COUNT));
    }
    Path backup =
        new BackupFolder(folder)
            .latest()
            .orElseThrow(() ->
                CliException.wrongUsage(
                    "%s has no backup; name the folder that 'mesh backup' wrote"
                        .formatted(folder)));
    Optional<Path> pbft = BackupFolder.pbftFileOf(backup).map(Path::toAbsolutePath);
    Consumer<String> report = line -> Console.of(spec).report("mesh: " + line);
    print(backup, Restore.into(data, name, backup, ledgers.orElse(LedgerChoice.ANY), report), pbft);
    BackupFolder.manifestOf(backup).warning().ifPresent(report);
    return ExitCode.DONE;
  }

  private void print(Path backup, PeerId founder, Optional<Path> pbft) {
    Console console = Console.of(spec);
    ObjectNode object =
        Console.MAPPER
            .createObjectNode()
            .put("backup", backup.toString())
            .put("peer", founder.value());
    pbft.ifPresent(file -> object.put("pbft", file.toString()));
    console.print(
        json,
        object,
        "Restored %s as peer %s. Start it before the other peers join it, as your application or with: mesh up --data %s"
            .formatted(backup, founder, ShellWords.path(data.toString())));
    pbft.ifPresent(file ->
        console.report(
            "mesh: to restore the pBFT groups, copy %s and the old trust list beside each participant's new list, and add the lines '%s %s' and '%s OLD-LIST' to the new list"
                .formatted(file, TrustList.RESTORE, file.getFileName(), TrustList.SIGNED_BY)));
    console.report(
        "mesh: access tokens and keys that were revoked after the backup are valid again; revoke them again");
  }
}
