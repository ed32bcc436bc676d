package dev.mesh.teams;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** A peer without an audit log. */
@Isolated("the audit loggers are global")
class AuditOffTest {
  @Test
  void theSettingTurnsBothLoggersOff(@TempDir Path folder) {
    try (SecurePeer quiet = new SecurePeer(folder, "mesh.http.audit = off")) {
      User user = quiet.token("quiet", "team: shop");
      user.report(user.claim(user.submit("shop.a", "shop.job", "")), "result", "result: a").ok();
      user.get("/v1/status").is("forbidden");
      user.tool("task_cancel", "id: other.a").is("refused");
      assertEquals(401, quiet.stranger.get("/v1/tasks").status());
      assertEquals(List.of(), quiet.takeLines());
    }
  }
}
