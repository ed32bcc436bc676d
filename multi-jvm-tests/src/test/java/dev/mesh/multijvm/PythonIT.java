package dev.mesh.multijvm;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.multijvm.support.Programs;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Runs the tests of the Python file, which include the order example, against one peer. */
@Tag("lane2")
class PythonIT {
  private static final Path TESTS = Path.of("..", "runtime", "python", "test_mesh.py");

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void pythonRunsWorkflows(MeshCluster cluster) throws Exception {
    assumeTrue(Programs.find("python3").isPresent(), "python3 is not installed");
    assertHas(
        "\nOK",
        Programs.run("env", "MESH_URL=" + cluster.urls(), "python3", "-B", TESTS.toString()));
  }
}
