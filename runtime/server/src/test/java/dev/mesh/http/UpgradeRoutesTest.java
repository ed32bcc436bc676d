package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.events.PeerMode;
import org.junit.jupiter.api.Test;

class UpgradeRoutesTest extends RouteTest {
  @Test
  void showsTheLevelAndThePeersThatKeepItDown() throws Exception {
    JsonNode upgrade = json(get("/v1/upgrade"));
    assertEquals(1, upgrade.path("level").asInt());
    assertTrue(upgrade.path("message").asText().contains("[b, c] run the newer build"));
    assertEquals(
        """
        [{"id":"a","build":"2.0","minLevel":1,"maxLevel":2},\
        {"id":"b","build":"1.0","minLevel":1,"maxLevel":1},{"id":"c"}]\
        """,
        upgrade.path("peers").toString());
  }

  @Test
  void holdsAndReleasesTheLevel() throws Exception {
    assertTrue(json(send("POST", "/v1/upgrade/hold", "")).get("held").asBoolean());
    assertFalse(json(send("DELETE", "/v1/upgrade/hold", "")).get("held").asBoolean());
  }

  @Test
  void asksClientsToRetryWhileThePeerStarts() throws Exception {
    peer.become(PeerMode.STARTING);
    assertEquals(503, get("/v1/upgrade").statusCode());
    assertEquals(503, send("POST", "/v1/upgrade/hold", "").statusCode());
  }
}
