package dev.mesh.multijvm.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.testkit.ChildJvm;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a part of a test in another process with its own network. */
public final class IsolatedRun {
  private static final Logger LOG = LoggerFactory.getLogger(IsolatedRun.class);

  private IsolatedRun() {}

  /**
   * Runs a main class in a new network namespace, and checks that its exit code is 0. Skips the
   * test if this machine does not allow network namespaces.
   *
   * @param test the name of the test, which is also the folder of the log
   * @param options JVM options
   */
  public static void run(
      String test, Class<?> main, List<String> options, List<String> arguments, Duration timeout) {
    Optional<List<String>> isolation = VirtualNetwork.isolationCommand();
    assumeTrue(
        isolation.isPresent(),
        "skipped, because there are no network namespaces; run the test on Linux with iproute2 and"
            + " util-linux, as root or with user namespaces");
    try (ChildJvm run =
        ChildJvm.startTest(isolation.orElseThrow(), test, main, options, arguments)) {
      try {
        assertEquals(0, run.awaitExit(timeout), run::logTail);
      } finally {
        // A run that is killed cannot stop its peers.
        ProcessHandle.of(run.pid())
            .filter(any -> run.isAlive())
            .ifPresent(it -> it.descendants().forEach(ProcessHandle::destroyForcibly));
      }
    }
  }

  /**
   * Runs the work of a main class that {@link #run} has started, and ends the process with exit
   * code 0, or 1 after a failure.
   */
  public static void runAndExit(Runnable work) {
    int exitCode = 1;
    try {
      work.run();
      exitCode = 0;
    } catch (RuntimeException | AssertionError e) {
      LOG.error("This run failed", e);
    }
    System.exit(exitCode);
  }

  /**
   * Starts a mesh with each peer at a host of its own, runs the test, and ends the process as
   * {@link #runAndExit(Runnable)} does.
   */
  public static void runAndExit(
      int peers,
      Function<List<TestMesh.Host>, TestMesh> meshAt,
      BiConsumer<VirtualNetwork, TestMesh> test) {
    runAndExit(() -> {
      try (VirtualNetwork network = VirtualNetwork.of(peers);
          TestMesh mesh = meshAt.apply(network.hosts())) {
        test.accept(network, mesh.startAll());
      }
    });
  }
}
