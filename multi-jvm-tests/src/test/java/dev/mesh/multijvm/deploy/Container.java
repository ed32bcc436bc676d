package dev.mesh.multijvm.deploy;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.Ports;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A process that stands in for a container. Its files are in a folder, and it has free ports on the
 * loopback address, to which the names of all containers resolve.
 */
final class Container implements AutoCloseable {
  private final String name;
  private final Image image;
  private final Path folder;
  private final int peerPort = Ports.free();
  private final int httpPort = Ports.free();
  private final List<String> command = new ArrayList<>();
  private Process process;

  Container(String name, Image image, Path parent) throws IOException {
    this.name = name;
    this.image = image;
    this.folder = Files.createDirectory(parent.resolve(name));
  }

  /**
   * Starts a command of {@code mesh up}.
   *
   * @param settings the text of the file that the command names with {@code --config}
   * @param network all containers, this one included
   */
  void start(List<String> prefix, List<String> words, String settings, List<Container> network)
      throws IOException {
    StringBuilder hosts = new StringBuilder("127.0.0.1 localhost");
    network.forEach(it -> hosts.append(" %s %s.mesh-peers".formatted(it.name, it.name)));
    Files.writeString(folder.resolve("hosts"), hosts + "\n");
    Files.writeString(folder.resolve("node.conf"), translate(settings, network));
    Files.writeString(
        enterScript(),
        """
        %s POD=%s MESH_URL=%s JAVA_TOOL_OPTIONS=-Djdk.net.hosts.file=%s
        cd %s && exec "$@"
        """
            .formatted(image.exports(), name, url("/"), folder.resolve("hosts"), folder));
    command.addAll(prefix);
    command.addAll(List.of("bash", enterScript().toString()));
    words.forEach(it ->
        command.add(it.startsWith("--config=") ? "--config=node.conf" : translate(it, network)));
    command.addAll(List.of("--port=" + peerPort, "--http=" + httpPort));
    startAgain();
  }

  /** Replaces the paths and addresses of a real container. */
  String translate(String text, List<Container> network) {
    String here = text;
    for (Container it : network) {
      here = here.replaceAll("(%s[a-z.-]*):7600".formatted(it.name), "$1:" + it.peerPort);
    }
    return here.replaceAll(
            "/etc/mesh(-keys)?/peer.pem", image.keys().resolve("peer.pem").toString())
        .replace("/var/lib/mesh", folder.toString())
        .replace("0.0.0.0", "127.0.0.1")
        .replace("link-port = 7601", "link-port = 0");
  }

  void startAgain() throws IOException {
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(folder.resolve("log").toFile()))
            .start();
  }

  /** Sends TERM, and checks that the process ends in the time that its supervisor allows. */
  void stop(String seconds) throws InterruptedException {
    process.destroy();
    assertTrue(process.waitFor(Long.parseLong(seconds), TimeUnit.SECONDS), name);
  }

  /** Returns a script that runs its arguments with the container's variables. */
  Path enterScript() {
    return folder.resolve("enter");
  }

  String name() {
    return name;
  }

  boolean isRunning() {
    return process.isAlive();
  }

  URI url(String path) {
    return URI.create("https://127.0.0.1:" + httpPort + path);
  }

  String log() throws IOException {
    return Files.readString(folder.resolve("log"));
  }

  @Override
  public void close() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }
}
