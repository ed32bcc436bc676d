package dev.mesh.testkit;

import dev.mesh.Mesh;

/** The application under test. Implementations need a constructor without parameters. */
@FunctionalInterface
public interface MeshApplication {
  /**
   * Starts the application at a peer that is ready. Called again whenever the peer gets a new actor
   * system, for example after a restart or a partition. It may block, but must return within {@link
   * TestPeer#TIMEOUT} if the test names a {@link MeshTest#configuration}.
   */
  void start(Mesh mesh) throws Exception;
}
