package dev.mesh.groups.link;

import static dev.mesh.groups.link.LinkEndpoints.A;
import static dev.mesh.groups.link.LinkEndpoints.B;
import static dev.mesh.groups.link.LinkEndpoints.heartbeat;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests streams that use TLS in the same way as Pekko's remoting. There are two self-signed
 * certificates: the mesh's, and a stranger's.
 */
class LinkTlsTest {
  private static final String PASSWORD = "changeit";

  @TempDir static Path folder;

  private static Path ours;
  private static Path strangers;

  private final LinkEndpoints endpoints = new LinkEndpoints();
  private final List<ActorSystem> systems = new ArrayList<>();

  @BeforeAll
  static void makeCertificates() throws Exception {
    ours = certificate("ours");
    strangers = certificate("strangers");
  }

  /** Creates a store with a key and its certificate. It also serves as a store of trusted keys. */
  private static Path certificate(String name) throws IOException, InterruptedException {
    Path store = folder.resolve(name + ".p12");
    Process keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-alias",
                name,
                "-dname",
                "CN=" + name,
                "-keyalg",
                "RSA",
                "-ext",
                "bc:c",
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD,
                "-keystore",
                store.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(keytool.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, keytool.waitFor(), output);
    return store;
  }

  @AfterEach
  void stop() {
    endpoints.close();
    systems.forEach(ActorSystem::terminate);
  }

  private LinkTls tls(Path own, Path trusted) {
    ActorSystem system =
        ActorSystem.create(
            "tls",
            ConfigFactory.parseString(
                    """
                    pekko.loglevel = OFF
                    pekko.remote.artery.transport = tls-tcp
                    pekko.remote.artery.ssl.config-ssl-engine {
                      key-store = "%1$s", key-store-password = "%3$s", key-password = "%3$s"
                      trust-store = "%2$s", trust-store-password = "%3$s"
                    }
                    """
                        .formatted(own, trusted, PASSWORD))
                .withFallback(ConfigFactory.load()));
    systems.add(system);
    return LinkTls.of(system);
  }

  @Test
  void connectsPeersThatTrustEachOther() {
    LinkEndpoints.Endpoint a = endpoints.open(A, LinkEndpoints.MESH, 0, tls(ours, ours));
    LinkEndpoints.Endpoint b = endpoints.open(B, LinkEndpoints.MESH, 0, tls(ours, ours));
    // A link drops its messages if it cannot connect in time, as on a busy machine.
    await()
        .until(() -> {
          a.send(B, heartbeat(1));
          b.send(A, heartbeat(2));
          return !a.received.isEmpty() && !b.received.isEmpty();
        });
    assertEquals(heartbeat(1), b.received.get(0).message());
    assertEquals(heartbeat(2), a.received.get(0).message());
  }

  @Test
  void refusesAPeerWithoutATrustedCertificate() {
    assertRefused(tls(strangers, ours));
  }

  @Test
  void sendsNothingToAPeerThatItDoesNotTrust() {
    assertRefused(tls(ours, strangers));
  }

  @Test
  void refusesUnencryptedStreams() {
    assertRefused(LinkTls.NONE);
  }

  /**
   * Asserts that a peer with these TLS settings is refused, and that none of its messages arrives.
   */
  private void assertRefused(LinkTls caller) {
    LinkEndpoints.Endpoint a = endpoints.open(A, LinkEndpoints.MESH, 0, caller);
    LinkEndpoints.Endpoint b = endpoints.open(B, LinkEndpoints.MESH, 0, tls(ours, ours));
    await()
        .until(() -> {
          a.send(B, heartbeat(1));
          return a.resolved.size() > 2;
        });
    assertTrue(b.received.isEmpty());
  }
}
