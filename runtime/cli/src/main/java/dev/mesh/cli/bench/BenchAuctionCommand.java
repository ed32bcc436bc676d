package dev.mesh.cli.bench;

import static dev.mesh.cli.client.CliException.checkRange;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.bench.load.AuctionRun;
import dev.mesh.cli.bench.load.AuctionRun.Figures;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Table;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.protocols.Plural;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mesh bench auction}: lets a peer that learns from failures take turns with one that does
 * not. {@link AuctionRun} has the measurements.
 */
@Command(
    name = "auction",
    description = "Measure what a broken worker costs, with and without learning from failures.")
final class BenchAuctionCommand implements Callable<Integer> {
  private static final int MAX_SECONDS = 600;
  private static final int MAX_ROUNDS = 100;
  private static final int WARM_UP_TURNS = 3;
  private static final Duration RETRY_TIME = Duration.ofMinutes(1);

  @Spec private CommandSpec spec;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "4",
      description = "Number of turns for each row of the results (4).")
  private int rounds;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "3",
      description = "Length of a turn (3). Each peer warms up for three turns.")
  private int seconds;

  @Option(
      names = "--broken-seconds",
      paramLabel = "S",
      defaultValue = "17",
      description = "How long a worker is broken before it heals, in the last measurement (17).")
  private int brokenSeconds;

  @Option(names = "--json", description = "Print the results as a JSON object.")
  private boolean json;

  private record Row(boolean isOneBroken, boolean isLearning) {}

  @Override
  public Integer call() {
    checkRange(spec, "--rounds", rounds, 1, MAX_ROUNDS);
    checkRange(spec, "--seconds", seconds, 1, MAX_SECONDS);
    checkRange(spec, "--broken-seconds", brokenSeconds, 1, MAX_SECONDS);
    Console console = Console.of(spec);
    try (LocalMesh on = prepare(true);
        LocalMesh off = prepare(false)) {
      console.status("starting the peers");
      AuctionRun learning = start(on);
      Map<Row, Figures> rows = takeTurns(console, learning, start(off));
      console.status("healing a worker");
      Optional<Duration> healing = learning.healAfter(Duration.ofSeconds(brokenSeconds));
      console.status("");
      if (json) {
        console.print(json(rows, healing));
      } else {
        print(console, rows, healing);
      }
      return healing.isPresent() ? ExitCode.DONE : ExitCode.TIMED_OUT;
    }
  }

  private static LocalMesh prepare(boolean isLearning) {
    return BenchMesh.prepare(
        LocalMesh.upCommand(),
        new BenchMesh.Peers(1, ""),
        false,
        "mesh.tasks.learn-from-failures = %s\n".formatted(isLearning));
  }

  private static AuctionRun start(LocalMesh peer) {
    peer.startAll(BenchMesh.READY_TIMEOUT);
    return new AuctionRun(
        new RemoteMesh(new MeshClient(peer.urls(), peer.credentials(), RETRY_TIME)));
  }

  private Map<Row, Figures> takeTurns(Console console, AuctionRun on, AuctionRun off) {
    Duration turn = Duration.ofSeconds(seconds);
    console.status("warming up");
    for (int i = 0; i < WARM_UP_TURNS; i++) {
      on.turn(false, turn);
      off.turn(false, turn);
    }
    Map<Row, Figures> rows = new LinkedHashMap<>();
    for (int round = 1; round <= rounds; round++) {
      console.status("round %d of %d".formatted(round, rounds));
      boolean isLearningFirst = round % 2 == 1; // a drift of the machine then hits both alike
      for (boolean isOneBroken : List.of(true, false)) {
        for (boolean isLearning : List.of(isLearningFirst, !isLearningFirst)) {
          Figures figures = (isLearning ? on : off).turn(isOneBroken, turn);
          rows.merge(new Row(isOneBroken, isLearning), figures, Figures::plus);
        }
      }
    }
    return rows;
  }

  private ObjectNode json(Map<Row, Figures> rows, Optional<Duration> healing) {
    ObjectNode all = Console.MAPPER.createObjectNode().put("bench", "auction");
    ArrayNode list = all.put("rounds", rounds).put("seconds", seconds).putArray("rows");
    rows.forEach((row, figures) ->
        list.addObject()
            .put("oneBroken", row.isOneBroken())
            .put("learning", row.isLearning())
            .put("tasks", figures.tasks())
            .put("failedTasks", figures.failedTasks())
            .put("failedTries", figures.failedTries())
            .put("perSecond", figures.perSecond())
            .put("p99Millis", figures.latencies().percentileMillis(0.99)));
    return all.put("brokenSeconds", brokenSeconds)
        .put("secondsUntilShare", healing.map(Duration::toSeconds).orElse(null));
  }

  private void print(Console console, Map<Row, Figures> rows, Optional<Duration> healing) {
    Table table =
        new Table(
            "workers",
            "learning",
            "tasks",
            "failed tasks",
            "failed tries",
            "completed/s",
            "p99 ms");
    rows.forEach((row, figures) ->
        table.row(
            row.isOneBroken() ? "one broken" : "all healthy",
            row.isLearning() ? "on" : "off",
            figures.tasks(),
            figures.failedTasks(),
            figures.failedTries(),
            Math.round(figures.perSecond()),
            String.format(Locale.ROOT, "%.1f", figures.latencies().percentileMillis(0.99))));
    table.lines().forEach(console::print);
    console.print(
        "With learning, a worker that was broken for %d s %s %d s after it has healed."
            .formatted(
                brokenSeconds,
                healing.isPresent() ? "has its share again" : "still lacks its share",
                healing.orElse(AuctionRun.MAX_HEALING).toSeconds()));
    console.print(
        "(%s of %d s for each row; %s; on disk at one peer)"
            .formatted(Plural.of(rounds, "turn"), seconds, AuctionRun.LOAD));
  }
}
