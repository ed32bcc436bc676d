package dev.mesh.multijvm.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.cli.security.KeyFolder;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.http.access.Tokens;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.testkit.TestPeer;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A release that knows no scopes must refuse a scoped token, and not take it for one with all
 * rights. The test stores the token itself, because the release's level has no such tokens.
 */
@Tag("long")
class ScopedTokenIT {
  private static final String SCOPED = "mesh_billing_" + Tokens.newSecret();
  private static final String PLAIN = "mesh_" + Tokens.newSecret();

  @Test
  void theReleaseRefusesAScopedTokenThatThisBuildTakes(@TempDir Path folder) throws Exception {
    Path release = Builds.release(Builds.RELEASE_0_4);
    KeyFolder authority = new KeyFolder(folder);
    authority.init();
    Path key = authority.issue(KeyFolder.FIRST, List.of(), Duration.ofDays(1));
    Credentials stranger = Credentials.of(authority.authority());
    String settings = "mesh.security.keys = \"%s\"".formatted(key);
    try (TestMesh mesh = TestMesh.withSettings("ScopedTokenIT", folder, 1, settings)) {
      List<URI> url =
          List.of(URI.create("https://" + mesh.peer(0).address().base().getAuthority()));
      MeshClient admin = new MeshClient(url, Credentials.of(key), TestPeer.TIMEOUT);
      MeshClient plain = new MeshClient(url, stranger.withToken(PLAIN), TestPeer.TIMEOUT);
      MeshClient scoped = new MeshClient(url, stranger.withToken(SCOPED), TestPeer.TIMEOUT);

      mesh.peer(0).startBuild(release);
      awaitReady(admin);
      store(admin, "scoped", "'role':'scoped','scope':{'role':'work','team':'billing'}", SCOPED);
      store(admin, "plain", "'role':'work'", PLAIN);
      assertEquals("work", plain.get("/v1/caller").path("role").asText());
      ClientException refusal = assertThrows(ClientException.class, () -> scoped.get("/v1/tasks"));
      assertEquals("unauthorized", refusal.code().orElseThrow());

      mesh.peer(0).kill();
      mesh.peer(0).start();
      awaitReady(admin);
      assertEquals("billing", scoped.get("/v1/caller").path("team").asText());
    }
  }

  private static void store(MeshClient admin, String name, String fields, String token) {
    String json = "{%s,'hash':'%s'}".formatted(fields, Tokens.hash(token)).replace('\'', '"');
    admin.put("/v1/memory/mesh.tokens/" + name, json.getBytes(UTF_8));
  }

  private static void awaitReady(MeshClient admin) {
    await()
        .atMost(TestPeer.TIMEOUT)
        .ignoreExceptions()
        .until(() -> admin.get("/v1/health").path("status").asText(), "ok"::equals);
  }
}
