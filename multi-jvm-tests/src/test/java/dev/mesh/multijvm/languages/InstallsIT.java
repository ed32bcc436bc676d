package dev.mesh.multijvm.languages;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static dev.mesh.multijvm.support.Programs.shell;

import dev.mesh.multijvm.support.Languages;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.multijvm.support.Timed;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Installs both packages from the mesh's package, and runs the order example with each. */
@Tag("lane2")
@Timed(minutes = 3)
class InstallsIT {
  @TempDir static Path unpacked;
  @TempDir Path project;

  @BeforeAll
  static void unpack() throws Exception {
    Programs.unpackMesh(unpacked);
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void theWheelRunsOrdersAndBringsItsFixture(MeshCluster cluster) throws Exception {
    Languages.assumePython("pip", "setuptools.command.bdist_wheel", "pytest");
    String script =
        """
        python3 -m pip install -q --no-index --target site "$1"/dist/*.whl
        test -f site/mesh/py.typed
        find site -name LICENSE | grep -q dist-info
        export PYTHONPATH=$PWD/site
        echo 'def test_kit(mesh_kit): assert not list(mesh_kit.client.tasks())' > test_kit.py
        python3 -m pytest -q test_kit.py
        python3 "$1/examples/order.py" "$2"
        """;
    assertOrdersHaveEnded(shell(project, script, unpacked, cluster.urls()));
  }

  @MeshTest(peers = 1, mode = MeshTest.Mode.ONE_JVM)
  void theTarballRunsOrders(MeshCluster cluster) throws Exception {
    Languages.assumeNode();
    String script =
        """
        export npm_config_audit=false npm_config_prefer_offline=true
        npm install --prefix . "$1"/dist/*.tgz
        test -f node_modules/mesh-coordinator/LICENSE
        test -f node_modules/mesh-coordinator/dist/src/testing/index.d.ts
        cp "$1/examples/order.mjs" .
        node order.mjs "$2"
        """;
    assertOrdersHaveEnded(shell(project, script, unpacked, cluster.urls()));
  }

  private static void assertOrdersHaveEnded(String output) {
    assertHas("shipping the book\npaid 1200 cents", output);
    assertHas(
        "refunding any payment\nreleasing the piano\nnot shipped: 900000 cents are too much",
        output);
  }
}
