package dev.mesh.cli.demo.shop;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.cli.node.TestNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.RemoteMesh;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens the shop at a real peer, and follows its first batch and its first offer. */
class ShopTest {
  private static final Duration TIMEOUT = scaledSeconds(120);

  private static TestNode node;
  private static RemoteMesh mesh;
  private static Shop shop;

  @BeforeAll
  static void open(@TempDir Path folder) {
    node = TestNode.start(folder, "");
    node.mesh();
    mesh = new RemoteMesh(node.client(Credentials.NONE));
    shop = new Shop(mesh, Duration.ofMillis(1));
    shop.open();
  }

  @AfterAll
  static void close() {
    shop.close();
    node.close();
  }

  @Test
  void packsAPaidOrderAndMailsItsReceipt() {
    assertHas("\"parcel\":\"parcel-1\"", ended("order-1").result().orElseThrow().asUtf8());
    assertEquals(Optional.empty(), mesh.get("shop", "reserved/order-1"));
    assertEquals("mail", ended("order-1:mail").kind());
  }

  @Test
  void releasesTheGoodsOfADeclinedOrder() {
    assertHas("the card was declined", ended("order-3").error().orElseThrow());
    assertEquals(Optional.of("released"), mesh.state("order-3", String.class));
    assertEquals(Optional.empty(), mesh.get("shop", "reserved/order-3"));
  }

  @Test
  void theAgentReportsOnABatchAfterItsDispatch() {
    assertEquals(Optional.of(ScriptedAgent.NAME), ended("report-1").peer().map(Object::toString));
    assertEquals(TaskStatus.COMPLETED, ended("report-1").status());
    assertEquals("7 parcels for 8 orders", mesh.result("dispatch-1", TIMEOUT).as(String.class));
  }

  @Test
  void anApprovedOfferChangesThePrice() {
    assertEquals(TaskStatus.COMPLETED, ended("catalogue-offer-1").status());
    assertEquals(810, new ShopData(mesh).price("mug"));
  }

  /** Waits until the task exists and has ended. */
  private static TaskView ended(String id) {
    return await()
        .atMost(TIMEOUT)
        .ignoreException(ClientException.class)
        .until(() -> mesh.task(id), task -> task.status().terminal());
  }
}
