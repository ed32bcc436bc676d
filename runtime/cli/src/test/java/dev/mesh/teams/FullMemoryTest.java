package dev.mesh.teams;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("lane2")
class FullMemoryTest {
  @Test
  void anAdminStillManagesTokensAndKeys(@TempDir Path folder) {
    try (SecurePeer peer =
        new SecurePeer(folder, "mesh.replication.groups = 1, mesh.memory.max-keys = 1")) {
      User shop = peer.token("shop", "team: shop");
      assertEquals(413, shop.send("PUT", "/v1/memory/shop.a/b", "1").status());

      peer.token("billing", "team: billing").get("/v1/caller").ok();
      peer.admin.post("/v1/tokens/billing/rotate", "").ok();
      peer.admin.delete("/v1/tokens/shop").ok();
      peer.admin.delete("/v1/keys/stolen").ok();
    }
  }
}
