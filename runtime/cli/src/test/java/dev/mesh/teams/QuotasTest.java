package dev.mesh.teams;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The space of teams, from their tokens to the ledgers. */
@Tag("lane2")
class QuotasTest {
  private static final String LARGE = "payload: " + "x".repeat(200_000);

  @Test
  void aTeamFillsOnlyItsOwnSpace(@TempDir Path folder) {
    try (SecurePeer peer = new SecurePeer(folder, "mesh.tasks.max-ended-bytes = 2MiB")) {
      User billing = peer.token("billing-app", "team: billing");
      User shop = peer.token("shop-app", "team: shop");
      checkFailures(billing, shop);
      checkRoutes(peer.admin, shop);
      TestNode.command(
          0,
          "quota billing --space 2GiB --rate 200 --mesh " + shop.url() + " --keys",
          folder.resolve("peer.pem").toString());
      assertEquals(2L << 30, billing.get("/v1/quotas").ok().at("/quotas/0/spaceBytes").asLong());

      // A key keeps both tasks in one ledger, which has a third of the quota.
      shop.submit("shop.k~1", "shop.a", "serialKey: shop.k, " + LARGE);
      User.Answer refusal = shop.post("/v1/tasks", "kind: shop.b, serialKey: shop.k, " + LARGE);
      assertEquals(429, refusal.status(), refusal.text());
      assertTrue(refusal.text().contains("mesh quota"), refusal.text());
    }
  }

  private static void checkFailures(User billing, User shop) {
    fail(billing, "billing.pay", "billing.transfer", "payload: 4200");
    for (int i = 0; i < 24; i++) {
      fail(shop, "shop.hook" + i, "shop.webhook", LARGE);
    }
    await()
        .atMost(scaledSeconds(120))
        .until(() -> shop.get("/v1/quotas").ok().at("/quotas/0/endedBytes").asLong() <= 2 << 20);
    billing.post("/v1/tasks/billing.pay/retry", "").ok();
  }

  private static void fail(User team, String id, String kind, String payload) {
    team.submit(id, kind, "retries: 0, " + payload);
    team.report(team.claim(id), "result", "error: down").ok();
  }

  private static void checkRoutes(User admin, User shop) {
    assertEquals(403, put(shop, "shop", "spaceBytes: 0").status());
    assertEquals(404, put(admin, "shpo", "spaceBytes: 0").status());
    for (String bad :
        List.of("", "spaceBytes: 500", "spaceBytes: -1", "requestsPerSecond: -1", "space: 1")) {
      assertEquals(400, put(admin, "shop", bad).status(), bad);
    }
    put(admin, "shop", "spaceBytes: 1048576").ok();
    JsonNode both = put(admin, "shop", "requestsPerSecond: 500").ok();
    assertEquals(1 << 20, both.path("spaceBytes").asLong());
    assertEquals(500, both.path("requestsPerSecond").asInt());
    assertEquals(List.of("shop"), shop.get("/v1/quotas").ok().findValuesAsText("team"));
    assertEquals(List.of("billing", "shop"), admin.get("/v1/quotas").ok().findValuesAsText("team"));
  }

  private static User.Answer put(User user, String team, String fields) {
    return user.send("PUT", "/v1/quotas/" + team, User.json(fields).toString());
  }
}
