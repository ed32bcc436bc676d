package dev.mesh.teams;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.http.HttpServer;
import dev.mesh.http.HttpSettings;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.protocols.directory.Build;
import dev.mesh.served.Hooks;
import dev.mesh.served.ServedPeer;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Peers of 0.4 know neither scopes nor passes, so a mesh that may have such peers makes none. */
@Tag("lane2")
class ScopesBelowLevel3Test {
  @Test
  void refusesScopesAndPassesButNotOtherTokens(@TempDir Path folder) {
    try (MeshOfOne app = MeshOfOne.start(folder, "")) {
      FeatureGate.get(app.system()).imitate(new Build("old", 1, 2), UnaryOperator.identity());
      Mesh mesh = app.mesh().ready().toCompletableFuture().join();
      Config config =
          ConfigFactory.parseString("mesh.http.port = 0").withFallback(ConfigFactory.load());
      ServedPeer peer =
          new ServedPeer(
              StoreExtension.get(app.system()).store(),
              mesh.self(),
              mesh.events(),
              Hooks.of(config));
      peer.serve(mesh);
      await().atMost(SOON).until(peer::isReady);
      HttpServer server = HttpServer.start(peer, HttpSettings.of(config));
      try {
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        check(new User(http, server.url(), "", "", answer -> {}));
      } finally {
        server.stop().toCompletableFuture().join();
      }
    }
  }

  private static void check(User admin) {
    admin.submit("a", "idle", "");
    for (User.Answer refusal :
        List.of(
            admin.post("/v1/tokens", "name: a, team: shop"),
            admin.post("/v1/tokens", "name: b, onlyKinds: [resize]"),
            admin.post("/v1/tasks/a/passes", "ttl: 1m"))) {
      assertNotEquals("ok", refusal.outcome());
      assertHas("level 3", refusal.text());
    }
    assertHas("finish the upgrade", admin.get("/v1/quotas").text());
    admin.post("/v1/tokens", "name: c").ok();
    assertHas("level 4", admin.post("/v1/tokens", "name: d, ttl: 1h").text());
    assertHas("level 4", admin.post("/v1/tokens/c/rotate", "").text());
    assertEquals(1, admin.get("/v1/tokens").ok().size());
  }
}
