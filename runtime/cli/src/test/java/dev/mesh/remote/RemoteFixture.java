package dev.mesh.remote;

import static dev.mesh.testing.Patience.scaledSeconds;

import dev.mesh.cli.node.TestNode;
import dev.mesh.client.RemoteMesh;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;

/** The peer that all cases of {@link RemoteClientTest} share. */
abstract class RemoteFixture {
  static final Duration LONG = scaledSeconds(30);

  static TestNode node;
  static RemoteMesh mesh;

  static String url() {
    return node.node().url();
  }

  static void until(Callable<Boolean> condition) {
    Awaitility.await().pollInterval(Duration.ofMillis(10)).atMost(LONG).until(condition);
  }
}
