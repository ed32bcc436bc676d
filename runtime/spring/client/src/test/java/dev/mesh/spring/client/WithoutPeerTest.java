package dev.mesh.spring.client;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.MeshBuilder;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.core.NestedExceptionUtils;

/** Uses only the libraries that Maven gives to an application with this starter. */
class WithoutPeerTest {
  private static final Duration TIMEOUT = scaledSeconds(120);
  private static final String TOKEN = "a-token-of-this-test-0123456789abcdef";

  @TempDir Path folder;

  @EnableAutoConfiguration
  static class Empty {}

  private static String classPath() throws IOException {
    return Files.readString(Path.of("target/runtime.classpath")).strip()
        + File.pathSeparator
        + "target/classes";
  }

  @Test
  void addsNoPeerAndLessThanTenMegabytesToSpringBoot() throws IOException {
    long bytes = 0;
    for (String entry : Stream.of(classPath().split(File.pathSeparator, -1)).toList()) {
      assertFalse(
          entry.matches(".*/(org/apache/pekko|org/rocksdb|org/scala-lang|io/netty)/.*"), entry);
      bytes += entry.contains("/org/springframework/") ? 0 : packedSize(Path.of(entry));
    }
    assertTrue(bytes > 3_000_000 && bytes < 10_000_000, bytes + " bytes");
  }

  /** Before the phase {@code package}, a module is a folder. */
  private static long packedSize(Path entry) throws IOException {
    if (!Files.isDirectory(entry)) {
      return Files.size(entry);
    }
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (Stream<Path> files = Files.walk(entry)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        try (OutputStream out = new DeflaterOutputStream(packed)) {
          Files.copy(file, out);
        }
      }
    }
    return packed.size();
  }

  @Test
  @Tag("lane2")
  void startsWhileTheMeshIsDownAndBecomesReadyLater() throws Exception {
    int port = freePort();
    String url = "http://127.0.0.1:" + port;
    Process application = startApplication(url);
    try {
      await().atMost(TIMEOUT).until(() -> !said().isEmpty() || !application.isAlive());
      assertEquals(List.of("CORRECT REFUSING_TRAFFIC"), said(), output());

      ActorSystem<?> peer = newSystem(port);
      try {
        Mesh mesh = Mesh.get(peer);
        assertTrue(application.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS), output());
        assertEquals(4, said().size(), output());
        assertEquals(List.of("hello Ada", "hello Bob"), said().subList(1, 3));
        assertTrue(said().get(3).contains("add dev.mesh:mesh-testkit"), output());
        assertTrue(mesh.schedules().status("nightly").toCompletableFuture().join().isPresent());
        assertRefusesAWrongToken(url);
      } finally {
        MeshBuilder.stop(peer);
      }
    } finally {
      application.destroyForcibly();
    }
  }

  private ActorSystem<?> newSystem(int httpPort) {
    Map<String, Object> settings =
        Map.of(
            "mesh.data-dir",
            folder.resolve("data").toString(),
            "mesh.http.port",
            httpPort,
            "mesh.http.token",
            TOKEN,
            "pekko.remote.artery.canonical.port",
            0);
    return ActorSystem.create(
        Behaviors.empty(),
        "mesh",
        MeshBuilder.complete(ConfigFactory.parseMap(settings), getClass().getClassLoader()));
  }

  private static void assertRefusesAWrongToken(String url) {
    SpringApplicationBuilder application =
        new SpringApplicationBuilder(Empty.class)
            .properties("mesh.url=" + url, "mesh.http.token=wrong");
    Throwable failure = assertThrows(RuntimeException.class, application::run);
    String message = NestedExceptionUtils.getMostSpecificCause(failure).getMessage();
    assertTrue(message.contains("this peer needs the token"), message);
  }

  private Process startApplication(String url) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath() + File.pathSeparator + "target/test-classes",
                BareApplication.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile());
    builder.environment().put("MESH_URL", url);
    builder.environment().put("MESH_HTTP_TOKEN", TOKEN);
    return builder.start();
  }

  private String output() throws IOException {
    return Files.readString(folder.resolve("output"));
  }

  private List<String> said() throws IOException {
    return output()
        .lines()
        .filter(it -> it.startsWith(BareApplication.SAYS))
        .map(it -> it.substring(BareApplication.SAYS.length()))
        .toList();
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }
}
