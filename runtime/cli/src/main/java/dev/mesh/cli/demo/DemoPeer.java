package dev.mesh.cli.demo;

import dev.mesh.Mesh;
import dev.mesh.cli.UpCommand;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.demo.orders.Deploy;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.failures.Failures;
import dev.mesh.json.MeshJson;
import dev.mesh.task.TaskHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * A peer process that runs like {@code mesh up}, with the handlers of the demo's scenes. The demo
 * steers it by markers in a folder, and the mesh is told nothing.
 *
 * <ul>
 *   <li>At the marker of {@code --break}, the peer replaces the job's handlers with one that
 *       throws, and deletes the marker.
 *   <li>At the marker of {@code --orders}, the peer installs the {@link Deploy} in that marker, and
 *       deletes the marker.
 *   <li>While the marker of {@code --steal} exists, that scene's handler hangs.
 * </ul>
 */
@Command(name = DemoPeer.COMMAND, hidden = true, description = "A peer for mesh demo.")
final class DemoPeer extends UpCommand {
  static final String COMMAND = "demo-peer";

  private static final Duration MARKER_TIMEOUT = Duration.ofSeconds(30);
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
    awaitDeleted(marker, "peer %s did not break its handlers".formatted(peer));
  }

  /** Gives new code for orders to each peer that is alive, and waits until these peers have it. */
  static void deploy(LocalMesh mesh, Deploy deploy) {
    List<String> peers =
        IntStream.range(0, mesh.size())
            .filter(it -> mesh.process(it).isAlive())
            .mapToObj(mesh::name)
            .toList();
    try {
      for (String peer : peers) {
        Path draft = Files.write(mesh.folder().resolve("draft"), MeshJson.write(deploy));
        Files.move(draft, deployMarker(mesh.folder(), peer), StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException e) {
      throw new CliException(ExitCode.FAILED, "cannot write a deploy: " + Failures.describe(e));
    }
    for (String peer : peers) {
      awaitDeleted(deployMarker(mesh.folder(), peer), "peer %s did not deploy".formatted(peer));
    }
  }

  private static void awaitDeleted(Path marker, String otherwise) {
    if (!Pause.until(MARKER_TIMEOUT, POLL_MILLIS, () -> Files.notExists(marker))) {
      throw CliException.timedOut("%s within %s; see its log".formatted(otherwise, MARKER_TIMEOUT));
    }
  }

  private static Path deployMarker(Path folder, String peer) {
    return folder.resolve(peer + ".deploy");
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
    Thread watcher = new Thread(() -> followMarkers(node), "demo-markers");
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

  private void followMarkers(MeshNode node) {
    while (!Files.exists(breakMarker(markers, name()))) {
      if (Files.exists(deployMarker(markers, name()))) {
        install(node, deployMarker(markers, name()));
      }
      Pause.millis(POLL_MILLIS);
    }
    node.forEachSystem(this::replaceHandlers);
  }

  private void install(MeshNode node, Path marker) {
    Deploy deploy;
    try {
      deploy = MeshJson.read(Files.readAllBytes(marker), Deploy.class);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    CompletableFuture<Void> installed = new CompletableFuture<>();
    node.forEachSystem(mesh -> {
      deploy.install(mesh.workflows(), name());
      installed.complete(null);
    });
    installed.join();
    Folders.delete(marker);
  }

  private void replaceHandlers(Mesh mesh) {
    DemoJob.KINDS.forEach(kind -> mesh.tasks().handle(kind, BROKEN));
    Folders.delete(breakMarker(markers, name()));
  }
}
