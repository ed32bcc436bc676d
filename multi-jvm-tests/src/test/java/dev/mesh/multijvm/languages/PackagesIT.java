package dev.mesh.multijvm.languages;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static dev.mesh.multijvm.support.Programs.shell;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.multijvm.support.Languages;
import dev.mesh.multijvm.support.Timed;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the tests of both packages, which include the suite of histories. */
@Tag("lane2")
@Timed(minutes = 5)
@Execution(ExecutionMode.CONCURRENT)
class PackagesIT {
  /** Besides the histories, these tests depend on annotations, asyncio or the standard library. */
  private static final String FOR_OLDEST_PYTHON =
      """
      test_{histories,recordings,typed,values,conversions,handlers,branches,async,exact_loop} \
      test_{connections,processes.Connections,kinds}\
      """;

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void theOldestPythonPassesWhatDependsOnItsVersion(MeshCluster cluster) throws Exception {
    unittest(cluster, Runtimes.OLDEST_PYTHON.orSkip(), FOR_OLDEST_PYTHON);
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  @Tag("long")
  void theOldestPythonPassesTheTests(MeshCluster cluster) throws Exception {
    unittest(cluster, Runtimes.OLDEST_PYTHON.orSkip(), "discover -s tests");
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  @Timed(minutes = 10)
  void theNewestPythonPassesTheTests(MeshCluster cluster) throws Exception {
    unittest(cluster, Runtimes.NEWEST_PYTHON.orDefault(), "discover -s tests");
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void agentsOfOpenAisSdkAreDurable(MeshCluster cluster) throws Exception {
    Languages.assumePython("agents");
    String recordings = "test_recordings.Recordings.test_histories_of_agents_go_on";
    unittest(cluster, "", "openai_agents_{cases,exact,parity,changes} " + recordings);
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  @Tag("long")
  void agentsOfOpenAisSdkSurviveKills(MeshCluster cluster) throws Exception {
    Languages.assumePython("agents");
    unittest(cluster, "", "openai_agents_kills.Kills");
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void exactAgentsOfOpenAisSdkActLikeBareOnes(MeshCluster cluster) throws Exception {
    Languages.assumePython("agents");
    unittest(cluster, "", "openai_agents_{kills.ExactKills,oracle}");
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  @Timed(minutes = 10)
  void nodePassesTheTests(MeshCluster cluster) throws Exception {
    nodeTest(cluster, "*");
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void agentsOfTheAiSdkAreDurable(MeshCluster cluster) throws Exception {
    nodeTest(cluster, "ai-sdk/*");
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void thePythonBlocksOfTheManualRun(MeshCluster cluster) throws Exception {
    Languages.assumeExactPython();
    Languages.assumePython("fastapi", "uvicorn", "pytest");
    unittest(cluster, "", "manual");
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void theTypeScriptBlocksOfTheManualRun(MeshCluster cluster) throws Exception {
    Languages.buildTypeScript();
    String script = "MESH_URL=$1 node --test-reporter=tap dist/test/manual.js";
    assertHas(
        "# fail 0\n# cancelled 0\n# skipped 0\n",
        shell(Languages.TYPESCRIPT, script, cluster.urls()));
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void bunAndDenoPassTheHistoriesAndRunAWorker(MeshCluster cluster) throws Exception {
    String setUp = Runtimes.BUN.orSkip() + Runtimes.DENO.orSkip();
    Languages.buildTypeScript();
    String script =
        """
        export MESH_URL=$1 DO_NOT_TRACK=1 DENO_NO_UPDATE_CHECK=1
        bun test ./dist/test/histories.test.js &&
          deno test --no-check --no-lock --allow-read --allow-env dist/test/histories.test.js &&
          bun --no-install dist/test/any-runtime.js &&
          deno run --no-lock --allow-net --allow-env --allow-sys dist/test/any-runtime.js
        """;
    assertHas(
        "the worker has passed\n".repeat(2),
        shell(Languages.TYPESCRIPT, setUp + script, cluster.urls()));
  }

  @Test
  void theOldestPythonForExactKindsPassesTheirTests() throws Exception {
    String script =
        Runtimes.EXACT_PYTHON.orSkip()
            + "MESH_SIM_FACTOR=$1 python3 -B tests/test_without_guesses.py";
    assertHas("\nOK", shell(Languages.PYTHON, script, Languages.SEED_FACTOR));
  }

  @Test
  void theSingleFileWorksLikeThePythonPackage() throws Exception {
    Languages.assumePython();
    Path built = Path.of("../runtime/cli/target/python");
    assertTrue(Files.exists(built.resolve("mesh.py")), "the build has left no mesh.py in " + built);
    String tests =
        """
        PYTHONPATH=$1 python3 -Bm unittest test_layout test_histories test_failures \
        test_recordings.Recordings.test_{each_history_goes_on_as_in_its_release,histories_with_models_go_on} \
        test_processes.Leases.test_a_lease_process_that_has_died_is_replaced
        """;
    assertHas("\nOK", shell(built, tests, Languages.PYTHON.resolve("tests")));
  }

  /** Compiles the library first, because each process of the tests would do so again. */
  private static void unittest(MeshCluster cluster, String setUp, String tests) throws Exception {
    Languages.assumePython();
    String script =
        """
        python3 -m compileall -q mesh
        MESH_URL=$1 MESH_SIM_FACTOR=$2 PYTHONPATH=tests python3 -Bm unittest %s
        """
            .formatted(tests);
    assertHas(
        "\nOK", shell(Languages.PYTHON, setUp + script, cluster.urls(), Languages.SEED_FACTOR));
  }

  /** Runs one file at a time, and names each. */
  private static void nodeTest(MeshCluster cluster, String files) throws Exception {
    Languages.buildTypeScript();
    String script =
        """
        status=0
        for file in dist/test/%s.test.js; do
          echo "# $file"
          MESH_URL=$1 MESH_SIM_FACTOR=$2 node --test-reporter=tap "$file" || status=1
        done
        exit $status
        """
            .formatted(files);
    String output = shell(Languages.TYPESCRIPT, script, cluster.urls(), Languages.SEED_FACTOR);
    assertEquals(0, output.lines().filter(it -> it.matches(" *not ok .*")).count(), output);
    assertEquals(0, output.lines().filter(it -> it.contains(" # SKIP")).count(), output);
  }
}
