package dev.mesh.testkit;

import static org.awaitility.Awaitility.await;

import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.Ports;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lets the JVMs of all tests share the classes that a peer loads (class-data sharing), so that they
 * start faster. When this class is first used, it runs a peer once to write the archive. If that
 * fails, JVMs start without an archive.
 */
final class ClassArchive {
  /**
   * The class path of a peer. The jars come first, because an archive covers the class path only up
   * to the first folder.
   */
  static final String CLASS_PATH = entries(true) + File.pathSeparator + entries(false);

  /** The options for a JVM with {@link #CLASS_PATH}. */
  static final List<String> OPTIONS = write();

  private ClassArchive() {}

  /**
   * Returns the jars of the class path if {@code jars} is true, and otherwise its folders. Leaves
   * out the multi-node testkit, because Pekko refuses to start with modules of different versions.
   */
  private static String entries(boolean jars) {
    return Stream.of(ChildJvm.testClassPath().split(File.pathSeparator))
        .filter(
            entry -> entry.endsWith(".jar") == jars && !entry.contains("pekko-multi-node-testkit"))
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static List<String> write() {
    Path folder = Folders.createTemporary("classes");
    Runtime.getRuntime().addShutdownHook(new Thread(() -> Folders.delete(folder)));
    Path archive = folder.resolve("peer.jsa");
    int http = Ports.free();
    TestClient client = new TestClient(PeerAddress.local(http));
    List<String> arguments =
        List.of(
            "up", "--port=" + Ports.free(), "--http=" + http, "--data=" + folder.resolve("data"));
    List<String> options = List.of("-XX:ArchiveClassesAtExit=" + archive);
    try (ChildJvm peer =
        ChildJvm.start(
            "archive",
            folder.resolve("log"),
            List.of(),
            entries(true),
            options,
            PeerProcess.MAIN,
            arguments)) {
      // Poll in this thread: any other thread would block until this class is initialized.
      await("a peer for the class archive")
          .pollInSameThread()
          .atMost(TestPeer.TIMEOUT)
          .until(() -> !peer.isAlive() || client.health().equals(Optional.of("ok")));
      ProcessHandle.of(peer.pid()).ifPresent(ProcessHandle::destroy);
      return peer.awaitExit(TestPeer.TIMEOUT) == 0
          ? List.of("-XX:SharedArchiveFile=" + archive)
          : List.of();
    }
  }
}
