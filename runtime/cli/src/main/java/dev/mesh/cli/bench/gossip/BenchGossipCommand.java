package dev.mesh.cli.bench.gossip;

import static dev.mesh.cli.client.CliException.checkRange;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.bench.load.NoHttpOption;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.peer.protocols.WireSizes;
import dev.mesh.peer.settings.MeshSettings;
import dev.mesh.protocols.gossip.GossipSettings;
import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import dev.mesh.protocols.overlay.OverlaySettings;
import dev.mesh.protocols.simulation.DetectionSimulation;
import dev.mesh.protocols.simulation.GossipSimulation;
import dev.mesh.protocols.simulation.OverlayFigures;
import dev.mesh.protocols.simulation.OverlaySimulation;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mesh bench gossip}: simulates the protocol cores of a whole mesh on one thread, over a
 * network that loses messages. The real serializer determines the sizes of the messages.
 */
@Command(
    name = "gossip",
    description =
        "Simulate a whole mesh, and measure how fast updates spread, how exact aggregates are, how"
            + " fast failures are detected, how often false alarms occur, and how well the overlay stays"
            + " connected.")
public final class BenchGossipCommand implements Callable<Integer> {
  private static final int MAX_PEERS = 20_000;
  private static final int MAX_LOSS = 90;

  @Spec private CommandSpec spec;
  @Mixin NoHttpOption noHttp;

  @Option(
      names = "--peers",
      paramLabel = "N",
      defaultValue = "1000",
      description = "Number of simulated peers, 2 to " + MAX_PEERS + " (1000).")
  private int peers;

  @Option(
      names = "--loss",
      paramLabel = "P",
      defaultValue = "0",
      description = "Percentage of messages that are lost, 0 to " + MAX_LOSS + " (0).")
  private int loss;

  @Option(
      names = "--slow",
      paramLabel = "P",
      defaultValue = "0",
      description = "Percentage of peers that repeatedly stall for seconds, 0 to 100 (0).")
  private int slow;

  @Option(
      names = "--seed",
      paramLabel = "S",
      defaultValue = "1",
      description = "Seed of the random numbers. The same seed gives the same results (1).")
  private long seed;

  @Option(names = "--json", description = "Print the results as a JSON object.")
  private boolean json;

  @Override
  public Integer call() {
    checkRange(spec, "--peers", peers, 2, MAX_PEERS);
    checkRange(spec, "--loss", loss, 0, MAX_LOSS);
    checkRange(spec, "--slow", slow, 0, 100);
    Config config =
        ConfigFactory.parseString(
                "pekko { loglevel = OFF, loggers = [], use-slf4j = off, actor.provider = local }")
            .withFallback(ConfigFactory.load());
    ActorSystem<Void> serializing =
        ActorSystem.create(Behaviors.empty(), "mesh-bench-gossip", config);
    try {
      OverlayFigures.Setup setup =
          new OverlayFigures.Setup(peers, GossipSimulation.ZONES, loss, OverlaySettings.DEFAULT);
      OverlaySimulation overlay =
          setup.settle(new SplittableRandom(seed)::nextInt, new WireSizes(serializing)::bytesOf);
      GossipReport gossip = gossip(overlay, serializing);
      OverlayReport repairs = new OverlayReport(OverlayFigures.measure(setup, overlay));
      print(gossip, detection(config, serializing), repairs);
      return ExitCode.DONE;
    } finally {
      serializing.terminate();
      serializing.getWhenTerminated().toCompletableFuture().join();
    }
  }

  private GossipReport gossip(OverlaySimulation overlay, ActorSystem<?> serializing) {
    GossipSimulation mesh =
        new GossipSimulation(
            peers,
            loss / 100.0,
            GossipSettings.DEFAULT,
            new SplittableRandom(seed)::nextInt,
            new WireSizes(serializing)::bytesOf);
    mesh.follow(overlay);
    return GossipReport.measure(mesh);
  }

  private DetectionReport detection(Config config, ActorSystem<?> serializing) {
    HeartbeatSettings settings = MeshSettings.of(config).protocols().heartbeat();
    return DetectionReport.measure(
        new DetectionSimulation.Setup(peers, loss / 100.0, slow / 100.0, settings),
        new SplittableRandom(seed)::nextInt,
        new WireSizes(serializing)::bytesOf);
  }

  private void print(GossipReport gossip, DetectionReport detection, OverlayReport overlay) {
    Console console = Console.of(spec);
    if (json) {
      ObjectNode line = Console.MAPPER.createObjectNode();
      line.put("bench", "gossip");
      line.put("simulated", true);
      line.put("peers", peers);
      line.put("lossPercent", loss);
      line.put("seed", seed);
      gossip.addTo(line);
      detection.addTo(line);
      overlay.addTo(line);
      console.print(line);
    } else {
      console.print("Simulated: " + peers + " peers, " + loss + "% of messages lost, seed " + seed);
      gossip.lines().forEach(console::print);
      console.print("");
      detection.lines().forEach(console::print);
      console.print("");
      overlay.lines().forEach(console::print);
    }
  }
}
