package dev.mesh.multijvm;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.multijvm.support.Programs;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the tests of the Python file. Those with a peer include the order example. */
@Tag("lane2")
class PythonIT {
  private static final Path TESTS = Path.of("..", "runtime", "python");

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void pythonRunsWorkflows(MeshCluster cluster) throws Exception {
    assertPasses("test_mesh.py", cluster.urls());
  }

  @Test
  void pythonPassesTheSuiteOfHistories() throws Exception {
    assertPasses("test_histories.py", "");
  }

  @Test
  void pythonCopiesFailures() throws Exception {
    assertPasses("test_failures.py", "");
  }

  @Test
  void pythonKeepsConnectionsApartAndLeasesAlive() throws Exception {
    assertPasses("test_processes.py", "");
  }

  private static void assertPasses(String file, String urls) throws Exception {
    assumeTrue(Programs.find("python3").isPresent(), "python3 is not installed");
    assertHas(
        "\nOK",
        Programs.run("env", "MESH_URL=" + urls, "python3", "-B", TESTS.resolve(file).toString()));
  }
}
