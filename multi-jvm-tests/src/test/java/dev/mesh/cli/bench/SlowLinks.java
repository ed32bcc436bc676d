package dev.mesh.cli.bench;

import com.typesafe.config.ConfigRenderOptions;
import dev.mesh.cli.bench.load.Counted;
import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.client.Ports;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.testkit.LinkQuality;
import dev.mesh.testkit.ProxyNetwork;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Measures shapes at half load, without and with a round trip of 2 ms between the peers, for
 * benchmarks.md. The arguments are the shapes, and the property {@code mesh.launcher} is the path
 * of {@code bin/mesh}. Needs Linux.
 */
final class SlowLinks {
  private static final int PEERS = 3;
  private static final Duration WARM_UP = Duration.ofSeconds(90);
  private static final long MEASURED_MILLIS = 8_000;
  private static final LinkQuality SLOW = new LinkQuality(Duration.ofMillis(1), Long.MAX_VALUE, 0);

  private SlowLinks() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    List<BenchShape> shapes = Stream.of(arguments).map(BenchShape::named).toList();
    Path folder = Folders.createTemporary("bench");
    List<URI> urls = new ArrayList<>();
    List<Process> peers = new ArrayList<>();
    try (ProxyNetwork network = new ProxyNetwork(PEERS)) {
      for (int peer = 0; peer < PEERS; peer++) {
        urls.add(URI.create("http://127.0.0.1:" + Ports.free()));
        peers.add(start(network, peer, urls.get(peer).getPort(), folder));
      }
      urls.forEach(SlowLinks::awaitReady);
      try (ShapeRun run = new ShapeRun(urls)) {
        run.warmUp(shapes, WARM_UP);
        shapes.forEach(shape -> compare(run, network, shape));
        run.firstFailure().ifPresent(System.out::println);
      }
    } finally {
      for (Process peer : peers) {
        peer.destroyForcibly().waitFor();
      }
      Folders.delete(folder);
    }
  }

  private static Process start(ProxyNetwork network, int peer, int httpPort, Path folder)
      throws IOException {
    String name = "peer-" + peer;
    Path settings =
        Files.writeString(
            folder.resolve(name + ".conf"),
            network.settings(peer).root().render(ConfigRenderOptions.concise()));
    return new ProcessBuilder(
            LocalMesh.launcher(),
            "up",
            "--name=" + name,
            "--expect=" + PEERS,
            "--http=" + httpPort,
            "--data=" + folder.resolve(name),
            "--config=" + settings)
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve(name + ".log").toFile())
        .start();
  }

  private static void awaitReady(URI peer) {
    MeshClient client = new MeshClient(List.of(peer), Credentials.NONE, Duration.ZERO);
    Awaitility.await()
        .atMost(BenchMesh.READY_TIMEOUT)
        .ignoreException(ClientException.class)
        .untilAsserted(() -> client.get("/v1/ready"));
  }

  private static void compare(ShapeRun run, ProxyNetwork network, BenchShape shape) {
    double full = measure(run, shape, OptionalDouble.empty(), "full load").perSecond();
    measure(run, shape, OptionalDouble.of(full / 2), "half load");
    for (int peer = 0; peer < PEERS; peer++) {
      network.degrade(peer, (peer + 1) % PEERS, SLOW);
    }
    measure(run, shape, OptionalDouble.of(full / 2), "half load, slow links");
    network.heal();
  }

  private static Counted measure(ShapeRun run, BenchShape shape, OptionalDouble rate, String load) {
    Counted counted = run.measure(shape, rate, any -> Pause.millis(MEASURED_MILLIS));
    System.out.printf(
        "%s, %s: %s  errors %d%n", shape, load, BenchReport.rate(counted), counted.errors());
    return counted;
  }
}
