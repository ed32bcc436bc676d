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
 * A peer process that runs like {@code mesh up}, with the handlers of the demo's scenes. The demo
 * steers it by markers in a folder, and the mesh is told nothing.
 *
 * <ul>
 *   <li>At the marker of {@code --break}, the peer replaces the job's handlers with one that
 *       throws, and deletes the marker.
 *   <li>While the marker of {@code --steal} exists, that scene's handler hangs.
 * </ul>
 */
@Command(name = DemoPeer.COMMAND, hidden = true, description = "A peer for mesh demo.")
final class DemoPeer extends UpCommand {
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
      description = "Folder in which the demo creates the markers.")
  private Path markers;

  /** Returns the command that starts such peers for the {@link LocalMesh} in {@code folder}. */
  static List<String> command(Path folder) {
    return List.of(LocalMesh.launcher(), COMMAND, "--markers", folder.toString());
  }

  /** Breaks the handlers of a peer, and waits until they are broken. */
  static void breakHandlers(LocalMesh mesh, String peer) {
    Path marker = breakMarker(mesh.folder(), peer);
    Folders.create(marker);
    if (!Pause.until(BREAK_TIMEOUT, POLL_MILLIS, () -> Files.notExists(marker))) {
      throw CliException.timedOut(
          "peer %s did not break its handlers within %s; see its log"
              .formatted(peer, BREAK_TIMEOUT));
    }
  }

  private static Path breakMarker(Path folder, String peer) {
    return folder.resolve(peer + ".break");
  }

  static Path holdMarker(Path folder, String peer) {
    return folder.resolve(peer + ".hold");
  }

  @Override
  protected void onStarted(MeshNode node) {
    node.forEachSystem(this::handleScenes);
    Thread watcher = new Thread(() -> awaitMarker(node), "demo-break");
    watcher.setDaemon(true);
    watcher.start();
  }

  private void handleScenes(Mesh mesh) {
    mesh.tasks().handle(StealScene.KIND, StealScene.handler(this::hangWhileHeld));
    mesh.tasks().handle(MoveScene.KIND, MoveScene.handler(mesh));
  }

  private void hangWhileHeld() {
    while (Files.exists(holdMarker(markers, name()))) {
      Pause.millis(POLL_MILLIS);
    }
  }

  private void awaitMarker(MeshNode node) {
    while (!Files.exists(breakMarker(markers, name()))) {
      Pause.millis(POLL_MILLIS);
    }
    node.forEachSystem(this::replaceHandlers);
  }

  private void replaceHandlers(Mesh mesh) {
    DemoJob.KINDS.forEach(kind -> mesh.tasks().handle(kind, BROKEN));
    Folders.delete(breakMarker(markers, name()));
  }
}
