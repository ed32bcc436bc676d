package dev.mesh.multijvm.proxy;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A proxy with its file from {@code config/deploy}. Only the addresses and the folder differ. */
record Proxy(Process process, String url) implements AutoCloseable {
  /** The settings that Debian's own file has around ours. */
  private static final String AROUND_NGINX =
      """
      daemon off; master_process off; pid %1$s/pid; events {}
      http {
        access_log off; client_body_temp_path %1$s/body; proxy_temp_path %1$s/proxy;
        fastcgi_temp_path %1$s/fastcgi; uwsgi_temp_path %1$s/uwsgi; scgi_temp_path %1$s/scgi;
        %2$s
      }
      """;

  /**
   * Starts the proxy, or skips the test if the program is missing.
   *
   * @param keys the folder with {@code ca.pem} and {@code proxy.pem}
   * @param peers the ports of three peers
   */
  static Proxy start(String program, Path keys, List<Integer> peers) throws IOException {
    Path file = Path.of("../config/deploy", program.equals("nginx") ? "nginx.conf" : "haproxy.cfg");
    return start(program, Files.readString(file), "/mesh", keys, peers);
  }

  /** Starts nginx with the file that the manual gives for passes. */
  static Proxy forPasses(Path keys, List<Integer> peers) throws IOException {
    String page = Files.readString(Path.of("../runtime/docs/operate/proxies.md"));
    return start("nginx", page.split("```(nginx)?", -1)[1], "", keys, peers);
  }

  private static Proxy start(
      String program, String settings, String prefix, Path keys, List<Integer> peers)
      throws IOException {
    assumeTrue(Programs.find(program).isPresent(), program + " is not on the PATH");
    boolean isNginx = program.equals("nginx");
    int port = Ports.free();
    Path home = Files.createTempDirectory(keys, program);
    String text =
        settings
            .replace("/etc/mesh", keys.toString())
            .replaceFirst("(listen|bind) :?443", "$1 127.0.0.1:" + port);
    for (int i = 0; i < peers.size(); i++) {
      text = text.replace("10.0.0.%d:7070".formatted(i + 1), "127.0.0.1:" + peers.get(i));
    }
    String file =
        Files.writeString(home.resolve("conf"), isNginx ? AROUND_NGINX.formatted(home, text) : text)
            .toString();
    Path log = home.resolve("log");
    Process process =
        new ProcessBuilder(
                isNginx
                    ? List.of(program, "-e", "stderr", "-c", file)
                    : List.of(program, "-db", "-f", file))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    await().atMost(TestPeer.TIMEOUT).until(() -> !process.isAlive() || listens(port));
    assertTrue(process.isAlive(), Files.readString(log));
    return new Proxy(process, "https://localhost:%d%s".formatted(port, prefix));
  }

  private static boolean listens(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException notYet) {
      return false;
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
