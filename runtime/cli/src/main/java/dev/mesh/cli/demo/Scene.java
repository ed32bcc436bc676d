package dev.mesh.cli.demo;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.LocalMesh;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A short story in which real peers show one part of the mesh at work. */
interface Scene {
  /** Prepares the scene's peers in an empty folder, without starting them. */
  LocalMesh prepare(Path folder);

  /**
   * Plays the scene on its peers, which are ready, and returns the facts for {@code --json}.
   *
   * @throws CliException if the peers have not done what the story says
   */
  Record play(LocalMesh mesh, Story story);

  /** Prepares peers that begin no archive of classes, because they would stop before its end. */
  static LocalMesh peers(List<String> command, Path folder, int count, String settings) {
    return new LocalMesh(
        Stream.concat(Stream.of("env", "MESH_SKIP_ARCHIVE=1"), command.stream()).toList(),
        LocalMesh.QUICK_COMPILER,
        folder,
        count,
        settings);
  }
}
