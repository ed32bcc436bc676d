package dev.mesh.testkit;

import static org.awaitility.Awaitility.await;

import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.Ports;
import java.io.File;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the JVMs of all tests share the classes that a peer loads (class-data sharing), so that they
 * start faster. When this class is first used, it runs two peers once, of which one writes the
 * archive. If that fails, JVMs start without an archive.
 */
final class ClassArchive {
  private static final Logger LOG = LoggerFactory.getLogger(ClassArchive.class);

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
    List<Integer> ports = List.of(Ports.free(), Ports.free());
    int http = Ports.free();
    TestClient client = new TestClient(PeerAddress.local(http));
    List<String> writing = List.of("-XX:ArchiveClassesAtExit=" + archive);
    try (ChildJvm peer = start(folder, ports, 0, http, writing);
        ChildJvm other = start(folder, ports, 1, 0, List.of())) {
      // Poll in this thread: any other thread would block until this class is initialized.
      await("a mesh for the class archive")
          .pollInSameThread()
          .atMost(TestPeer.TIMEOUT)
          .until(() -> !peer.isAlive() || !other.isAlive() || hasWorked(client));
      ProcessHandle.of(peer.pid()).ifPresent(ProcessHandle::destroy);
      return peer.awaitExit(TestPeer.TIMEOUT) == 0 ? reading(archive) : List.of();
    } catch (AssertionError | ConditionTimeoutException tooSlow) {
      LOG.warn("The JVMs of these tests start without a class archive", tooSlow);
      return List.of();
    }
  }

  private static ChildJvm start(
      Path folder, List<Integer> ports, int index, int http, List<String> options) {
    return ChildJvm.start(
        "archive",
        folder.resolve("log" + index),
        List.of(),
        entries(true),
        options,
        PeerProcess.MAIN,
        List.of(
            "up",
            "--port=" + ports.get(index),
            "--http=" + http,
            "--data=" + folder.resolve("data" + index),
            "--expect=2",
            "--seeds=127.0.0.1:%d,127.0.0.1:%d".formatted(ports.get(0), ports.get(1))));
  }

  /** Lets a peer that is ready load the classes of the usual requests. */
  private static boolean hasWorked(TestClient client) {
    if (!client.health().equals(Optional.of("ok"))) {
      return false;
    }
    try {
      client.post("/v1/tasks?wait=10s", "{\"kind\":\"echo\"}");
      client.post("/v1/sessions", "{}");
      client.post("/v1/memory/default", "{\"put\":[{\"key\":\"k\",\"value\":\"v\"}]}");
      List.of("status", "peers", "consensus", "tasks").forEach(route -> client.get("/v1/" + route));
      return true;
    } catch (UncheckedIOException slow) {
      return false;
    }
  }

  /** Returns the options that map the archive at its own address, which saves rewriting it. */
  private static List<String> reading(Path archive) {
    return List.of(
        "-XX:SharedArchiveFile=" + archive,
        "-XX:+UnlockDiagnosticVMOptions",
        "-XX:ArchiveRelocationMode=0");
  }
}
