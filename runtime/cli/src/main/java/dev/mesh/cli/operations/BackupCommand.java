package dev.mesh.cli.operations;

import dev.mesh.backup.BackupFolder;
import dev.mesh.backup.Backups;
import dev.mesh.backup.Manifest;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.ClientException;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.protocols.Plural;
import dev.mesh.wire.Wire;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh backup}: copies a running mesh into a folder on this machine. */
@Command(
    name = "backup",
    description =
        "Copy the data of the running mesh. Files already in the previous backup are not copied again.")
public final class BackupCommand implements Callable<Integer> {
  private static final double MIB = 1 << 20;

  @Mixin private ClientOptions mesh;

  @Parameters(
      paramLabel = "DIR",
      description = "Target folder. Each backup is written to a new subfolder.")
  private Path folder;

  @Option(
      names = "--pbft",
      split = ",",
      paramLabel = "GROUP",
      description = "Back up only these pBFT groups, or 'none'. Default: all.")
  private List<String> pbftGroups = new ArrayList<>();

  private record Summary(String backup, int groups, long copiedBytes, long reusedBytes) {}

  @Override
  public Integer call() throws IOException {
    RemoteOperator peer =
        new RemoteOperator(mesh.client(Duration.ofSeconds(20), Backups.TIMEOUT.multipliedBy(2)));
    byte[] pbft = pbftGroups.equals(List.of("none")) ? new byte[0] : peer.backUpPbft(pbftGroups);
    Manifest manifest = peer.beginBackup(Manifest.class);
    try {
      BackupFolder.Download download =
          (file, offset) -> peer.readBackup(manifest.id(), file.peer(), file.name(), offset);
      print(new BackupFolder(folder).save(manifest, download, pbft));
      manifest.warning().ifPresent(it -> mesh.console().report("mesh: " + it));
    } finally {
      end(peer, manifest.id());
    }
    return ExitCode.DONE;
  }

  private static void end(RemoteOperator peer, String id) {
    try {
      peer.endBackup(id);
    } catch (ClientException e) {
      // the peers delete unused checkpoints by themselves
    }
  }

  private void print(BackupFolder.Saved saved) {
    mesh.print(
        Wire.write(
            new Summary(
                saved.path().toString(), saved.groups(), saved.copiedBytes(), saved.reusedBytes())),
        String.format(
            Locale.ROOT,
            "%s: %s; %.1f MiB copied, %.1f MiB reused",
            saved.path(),
            Plural.of(saved.groups(), "replication group"),
            saved.copiedBytes() / MIB,
            saved.reusedBytes() / MIB));
  }
}
