package dev.mesh.multijvm.languages;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static dev.mesh.multijvm.support.Programs.shell;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.multijvm.support.Languages;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the tests of both packages, which include the suite of histories. */
@Tag("lane2")
class PackagesIT {
  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void pythonPassesItsTests(MeshCluster cluster) throws Exception {
    Languages.assumePython();
    String tests = "MESH_URL=$1 python3 -Bm unittest discover -s tests";
    assertHas("\nOK", shell(Languages.PYTHON, tests, cluster.urls()));
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void agentsOfOpenAisSdkAreDurable(MeshCluster cluster) throws Exception {
    Languages.assumePython("agents");
    for (String module : List.of("cases", "parity", "changes", "kills")) {
      String tests = "MESH_URL=$1 PYTHONPATH=tests python3 -Bm unittest openai_agents_$2";
      assertHas("\nOK", shell(Languages.PYTHON, tests, cluster.urls(), module));
    }
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void typeScriptPassesItsTests(MeshCluster cluster) throws Exception {
    Languages.buildTypeScript();
    String tests = "MESH_URL=$1 node --test --test-reporter=tap dist/test/*.test.js";
    assertHas(
        "# fail 0\n# cancelled 0\n# skipped 0", shell(Languages.TYPESCRIPT, tests, cluster.urls()));
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void agentsOfTheAiSdkAreDurable(MeshCluster cluster) throws Exception {
    Languages.buildTypeScript();
    String tests = "MESH_URL=$1 node --test --test-reporter=tap dist/test/ai-sdk/*.test.js";
    assertHas(
        "# fail 0\n# cancelled 0\n# skipped 0", shell(Languages.TYPESCRIPT, tests, cluster.urls()));
  }

  @Test
  void theSingleFileWorksLikeThePythonPackage() throws Exception {
    Languages.assumePython();
    Path built = Path.of("../runtime/cli/target/python");
    assertTrue(Files.exists(built.resolve("mesh.py")), "the build has left no mesh.py in " + built);
    String tests =
        """
        PYTHONPATH=$1 python3 -Bm unittest test_layout test_histories test_recordings test_failures \
        test_processes.Leases.test_a_lease_process_that_has_died_is_replaced
        """;
    assertHas("\nOK", shell(built, tests, Languages.PYTHON.resolve("tests")));
  }
}
