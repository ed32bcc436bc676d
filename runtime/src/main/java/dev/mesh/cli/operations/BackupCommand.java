package dev.mesh.cli.operations;

import dev.mesh.backup.BackupFolder;
import dev.mesh.backup.Backups;
import dev.mesh.backup.Manifest;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh backup}: copies a running mesh into a folder on this machine. */
@Command(
    name = "backup",
    mixinStandardHelpOptions = true,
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
      names = "--skip-pbft",
      description = "Leave out the pBFT groups, for example because they do not answer.")
  private boolean skipsPbft;

  @Override
  public Integer call() throws IOException {
    MeshClient client = mesh.client(Duration.ofSeconds(20), Backups.TIMEOUT.multipliedBy(2));
    byte[] pbft = skipsPbft ? new byte[0] : client.read("/v1/backups/pbft").body();
    Manifest manifest =
        Console.MAPPER.treeToValue(client.post("/v1/backups", new byte[0]), Manifest.class);
    String path = "/v1/backups/" + Urls.encode(manifest.id());
    try {
      BackupFolder.Download download =
          (file, offset) ->
              client
                  .read(
                      path + "?peer=" + file.peer() + "&file=" + file.name() + "&offset=" + offset)
                  .body();
      print(new BackupFolder(folder).save(manifest, download, pbft));
    } finally {
      end(client, path);
    }
    return ExitCode.DONE;
  }

  private static void end(MeshClient client, String path) {
    try {
      client.delete(path);
    } catch (ClientException e) {
      // the peers delete unused checkpoints by themselves
    }
  }

  private void print(BackupFolder.Saved saved) {
    mesh.print(
        Console.MAPPER
            .createObjectNode()
            .put("backup", saved.path().toString())
            .put("groups", saved.groups())
            .put("copiedBytes", saved.copiedBytes())
            .put("reusedBytes", saved.reusedBytes()),
        String.format(
            Locale.ROOT,
            "%s: %d groups; %.1f MiB copied, %.1f MiB reused",
            saved.path(),
            saved.groups(),
            saved.copiedBytes() / MIB,
            saved.reusedBytes() / MIB));
  }
}
