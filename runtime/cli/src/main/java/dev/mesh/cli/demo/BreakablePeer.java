package dev.mesh.cli.demo;

import dev.mesh.Mesh;
import dev.mesh.cli.UpCommand;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.task.TaskHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The peer process of {@code mesh demo --break}. It runs like {@code mesh up} until the demo
 * creates a marker. The peer then replaces the job's handlers with one that throws, and deletes the
 * marker. The mesh is told nothing.
 */
@Command(name = BreakablePeer.COMMAND, hidden = true, description = "A peer for mesh demo --break.")
final class BreakablePeer extends UpCommand {
  static final String COMMAND = "demo-peer";

  private static final Duration BREAK_TIMEOUT = Duration.ofSeconds(30);
  private static final long POLL_MILLIS = 50;
  private static final TaskHandler BROKEN =
      context -> {
        throw new IOException("the demo has broken this handler");
      };

  @Option(
      names = "--markers",
      required = true,
      paramLabel = "DIR",
      description = "Folder in which the demo creates the marker.")
  private Path markers;

  /** Returns the command that starts such peers for the {@link LocalMesh} in {@code folder}. */
  static List<String> command(Path folder) {
    return List.of(LocalMesh.launcher(), COMMAND, "--markers", folder.toString());
  }

  /** Breaks the handlers of a peer, and waits until they are broken. */
  static void breakHandlers(LocalMesh mesh, String peer) {
    Path marker = marker(mesh.folder(), peer);
    Folders.create(marker);
    if (!Pause.until(BREAK_TIMEOUT, POLL_MILLIS, () -> Files.notExists(marker))) {
      throw CliException.timedOut(
          "peer %s did not break its handlers within %s; see its log"
              .formatted(peer, BREAK_TIMEOUT));
    }
  }

  private static Path marker(Path folder, String peer) {
    return folder.resolve(peer + ".break");
  }

  @Override
  protected void onStarted(MeshNode node) {
    Thread watcher = new Thread(() -> awaitMarker(node), "demo-break");
    watcher.setDaemon(true);
    watcher.start();
  }

  private void awaitMarker(MeshNode node) {
    while (!Files.exists(marker(markers, name()))) {
      Pause.millis(POLL_MILLIS);
    }
    node.forEachSystem(this::replaceHandlers);
  }

  private void replaceHandlers(Mesh mesh) {
    DemoJob.KINDS.forEach(kind -> mesh.tasks().handle(kind, BROKEN));
    Folders.delete(marker(markers, name()));
  }
}
