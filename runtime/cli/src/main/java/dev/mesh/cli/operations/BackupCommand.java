package dev.mesh.cli.operations;

import dev.mesh.backup.BackupFolder;
import dev.mesh.backup.Backups;
import dev.mesh.backup.FinalCopy;
import dev.mesh.backup.Manifest;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.ClientException;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.client.operator.SealState;
import dev.mesh.protocols.Plural;
import dev.mesh.wire.Wire;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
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
  private static final Duration USUAL_WAIT = Duration.ofMinutes(1);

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

  @Option(
      names = "--final",
      description =
          "Lose nothing: start no more tasks, wait for the runs, refuse all writes until 'mesh unseal', and then copy.")
  private boolean isFinal;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "With --final: the longest wait for the runs, up to 24h. Default: 1m.")
  private Optional<Duration> wait = Optional.empty();

  /**
   * @param unfinished present for a final backup
   */
  private record Summary(
      String backup,
      int groups,
      long copiedBytes,
      long reusedBytes,
      Optional<List<String>> unfinished) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (wait.isPresent() && !isFinal) {
      throw CliException.wrongUsage(
          "only a final backup waits for runs; add --final, or leave out --wait");
    } else if (wait.filter(it -> it.isNegative() || it.compareTo(FinalCopy.MAX_WAIT) > 0)
        .isPresent()) {
      throw CliException.wrongUsage(
          "--wait is %d s; give 0s to 24h".formatted(wait.get().toSeconds()));
    }
    RemoteOperator peer =
        new RemoteOperator(mesh.client(Duration.ofSeconds(20), Backups.TIMEOUT.multipliedBy(2)));
    if (isFinal) {
      FinalCopy<BackupFolder.Saved> made =
          FinalCopy.make(new FinalSteps(peer), folder, wait.orElse(USUAL_WAIT));
      print(made.copy(), Optional.of(made.unfinished()));
    } else {
      print(save(peer), Optional.empty());
    }
    return ExitCode.DONE;
  }

  private final class FinalSteps implements FinalCopy.Steps<BackupFolder.Saved> {
    private final RemoteOperator peer;

    FinalSteps(RemoteOperator peer) {
      this.peer = peer;
    }

    @Override
    public SealState drain() {
      SealState state = peer.drainForSeal();
      mesh.console()
          .report(
              "mesh: the mesh starts no more tasks, and will refuse all writes; if this command fails, repeat it, or undo it with 'mesh unseal'");
      return state;
    }

    @Override
    public SealState seal() {
      return peer.seal();
    }

    @Override
    public SealState state() {
      return peer.sealState();
    }

    @Override
    public BackupFolder.Saved copy() throws IOException {
      return save(peer);
    }
  }

  private BackupFolder.Saved save(RemoteOperator peer) throws IOException {
    byte[] pbft = pbftGroups.equals(List.of("none")) ? new byte[0] : peer.backUpPbft(pbftGroups);
    Manifest manifest = peer.beginBackup(Manifest.class);
    try {
      BackupFolder.Download download =
          (file, offset) -> peer.readBackup(manifest.id(), file.peer(), file.name(), offset);
      BackupFolder.Saved saved = new BackupFolder(folder).save(manifest, download, pbft);
      manifest.warning().ifPresent(it -> mesh.console().report("mesh: " + it));
      return saved;
    } finally {
      end(peer, manifest.id());
    }
  }

  private static void end(RemoteOperator peer, String id) {
    try {
      peer.endBackup(id);
    } catch (ClientException e) {
      // the peers delete unused checkpoints by themselves
    }
  }

  private void print(BackupFolder.Saved saved, Optional<List<String>> unfinished) {
    mesh.print(
        Wire.write(
            new Summary(
                saved.path().toString(),
                saved.groups(),
                saved.copiedBytes(),
                saved.reusedBytes(),
                unfinished)),
        String.format(
            Locale.ROOT,
            "%s: %s; %.1f MiB copied, %.1f MiB reused%s",
            saved.path(),
            Plural.of(saved.groups(), "replication group"),
            saved.copiedBytes() / MIB,
            saved.reusedBytes() / MIB,
            unfinished.map(BackupCommand::describeFinal).orElse("")));
  }

  private static String describeFinal(List<String> unfinished) {
    String sealed =
        "\nThe mesh is sealed. Stop it and restore this backup, or go on with it: mesh unseal";
    if (unfinished.isEmpty()) {
      return sealed;
    }
    return "%s\n%s%s did not end in time, and will run again in the restored mesh: %s"
        .formatted(
            sealed,
            unfinished.size() == SealState.MAX_UNFINISHED ? "At least " : "",
            Plural.of(unfinished.size(), "task"),
            String.join(" ", unfinished));
  }
}
