package dev.mesh.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import dev.mesh.Mesh;
import java.util.Optional;
import org.apache.pekko.cluster.pubsub.DistributedPubSub;
import org.junit.jupiter.api.Tag;

@Tag("lane2")
class ApplicationStartIT {
  static class Shop implements MeshApplication {
    @Override
    public void start(Mesh mesh) {
      Config shop = mesh.system().settings().config().getConfig("shop");
      assertEquals("NOK", shop.getString("currency"));
      assertEquals("p0", shop.getString("branch"));
      assertEquals(2, shop.getInt("size"));
      assertTrue(mesh.system().classicSystem().hasExtension(DistributedPubSub.lookup()));
    }
  }

  @MeshTest(
      peers = 1,
      application = Shop.class,
      configuration = "shop-application.conf",
      settings = "shop.size = 2")
  void startsWithItsConfigurationAndItsExtensions(MeshCluster cluster) {
    StartReport report = StartReport.of(cluster.settings(0)).orElseThrow();
    assertTrue(report.isWritten());
    assertEquals(Optional.empty(), report.failure());
  }

  @MeshTest(
      peers = 1,
      mode = MeshTest.Mode.ONE_JVM,
      application = Shop.class,
      settings = "pekko.extensions = []")
  void reportsAFailedStartButPassesWithoutAConfiguration(MeshCluster cluster) {
    String failure = assertThrows(AssertionError.class, cluster::awaitApplications).getMessage();
    assertTrue(
        failure.contains("Shop has failed to start at p0") && failure.contains("'shop'"), failure);
  }
}
