package dev.mesh.cli.node;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.cli.Main;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.Ports;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.events.PeerMode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A real peer in this JVM, with commands that run against it. */
public record TestNode(MeshNode node) implements AutoCloseable {
  /** Starts a peer on free ports, and does not wait until it is ready. */
  public static TestNode start(Path folder, String settings) {
    Map<String, Object> own =
        Map.of(
            "mesh.data-dir",
            folder.toString(),
            "mesh.node.grace-period",
            "0s",
            "mesh.http.port",
            0,
            "pekko.remote.artery.canonical.port",
            Ports.free());
    return new TestNode(
        MeshNode.start(
            MeshNode.configuration(
                ConfigFactory.parseString(settings).withFallback(ConfigFactory.parseMap(own)))));
  }

  /** Waits until the peer takes writes. */
  public Mesh mesh() {
    Mesh mesh = node.mesh().orElseThrow().ready().toCompletableFuture().join();
    await()
        .pollDelay(Duration.ZERO)
        .atMost(scaledSeconds(120))
        .until(() -> mesh.mode() == PeerMode.NORMAL);
    return mesh;
  }

  public MeshClient client(Credentials credentials) {
    return new MeshClient(List.of(URI.create(node.url())), credentials, Duration.ofMinutes(1));
  }

  /** Runs a command with {@code --mesh}, like {@link #command}. */
  public String run(int exitCode, String words, String... more) {
    return command(exitCode, words + " --mesh=" + node.url(), more);
  }

  /** Runs a command, checks its exit code, and returns all that it has printed. */
  public static String command(int exitCode, String words, String... more) {
    String[] arguments =
        Stream.concat(Stream.of(words.split(" ")), Stream.of(more)).toArray(String[]::new);
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    assertEquals(exitCode, Main.execute(out, out, arguments), text::toString);
    return text.toString().strip();
  }

  public static void assertHas(String part, Object text) {
    assertTrue(text.toString().contains(part), text::toString);
  }

  /** Parses JSON in the short form of HOCON, without quotes and outer braces. */
  public static ObjectNode json(String fields) {
    return Console.MAPPER.valueToTree(ConfigFactory.parseString(fields).root().unwrapped());
  }

  @Override
  public void close() {
    node.close();
  }
}
