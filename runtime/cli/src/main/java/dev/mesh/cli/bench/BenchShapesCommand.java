package dev.mesh.cli.bench;

import static dev.mesh.cli.bench.BenchMesh.READY_TIMEOUT;
import static dev.mesh.cli.client.CliException.checkRange;
import static dev.mesh.cli.client.PlainText.format;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.bench.load.Counted;
import dev.mesh.cli.bench.load.HttpLoad;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Pause;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code mesh bench shapes}: measures each {@link BenchShape} at the same three peers, with a
 * worker in this process. A shape runs at full load, or at a fixed rate.
 */
@Command(name = "shapes", description = "Measure workflows of nine common shapes at three peers.")
public final class BenchShapesCommand implements Callable<Integer> {
  private static final Pattern RATE = Pattern.compile("([1-9][0-9]{0,5})(%?)");
  private static final int MAX_SECONDS = 600;
  private static final double PERCENT = 100;
  private static final String DURABILITY =
      "each step on disk at a majority of " + BenchMesh.REPLICAS;

  /** The load goes on for so long after the last restart, so that the delayed tasks count. */
  private static final long AFTER_RESTART_MILLIS = 5_000;

  @Spec private CommandSpec spec;

  @Parameters(
      paramLabel = "SHAPE",
      description = "Any of saga, slow, long, wide, agent, large, fan, chain and poll (all).")
  private List<String> names = List.of();

  @Option(
      names = "--rate",
      paramLabel = "N",
      description =
          "Start N tasks a second, and measure each latency from the planned start. A share like"
              + " 50%% refers to the rate at full load, which is then measured first.")
  private Optional<String> rate = Optional.empty();

  @Option(
      names = "--restart",
      description = "After each shape, measure it again while each peer is restarted in turn.")
  private boolean restart;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "8",
      description = "How long to measure each shape (8).")
  private int seconds;

  @Option(
      names = "--warm-up",
      paramLabel = "DURATION",
      defaultValue = "2m",
      description = "How long the shapes first run in turns, at full load (2m).")
  private Duration warmUp;

  @Option(names = "--json", description = "Print a JSON object for each measurement.")
  private boolean json;

  /** A number of tasks a second, or a percentage of the rate at full load. */
  private record Rate(int number, boolean isShare) {
    static Rate parse(String text) {
      Matcher parts = RATE.matcher(text);
      if (!parts.matches()) {
        throw CliException.wrongUsage(
            "--rate '%s' is no rate; give tasks a second like 300, or a share like 50%%"
                .formatted(text));
      }
      return new Rate(Integer.parseInt(parts.group(1)), !parts.group(2).isEmpty());
    }
  }

  @Override
  public Integer call() {
    checkRange(spec, "--seconds", seconds, 1, MAX_SECONDS);
    Optional<Rate> wanted = rate.map(Rate::parse);
    List<BenchShape> shapes =
        names.isEmpty()
            ? List.of(BenchShape.values())
            : names.stream().map(BenchShape::named).toList();
    BenchMesh.Peers peers = new BenchMesh.Peers(BenchMesh.REPLICAS, "");
    try (LocalMesh mesh = BenchMesh.prepare(LocalMesh.upCommand(), peers, false, "")) {
      mesh.startAll(READY_TIMEOUT);
      try (ShapeRun run = new ShapeRun(mesh.urls())) {
        Console.of(spec).report("mesh: warming up for %d s".formatted(warmUp.toSeconds()));
        run.warmUp(shapes, warmUp);
        shapes.forEach(shape -> measure(run, mesh, shape, wanted));
        run.firstFailure()
            .ifPresent(why -> Console.of(spec).report("mesh: the first failed request was " + why));
        return run.firstFailure().isPresent() ? ExitCode.FAILED : ExitCode.DONE;
      }
    }
  }

  private void measure(ShapeRun run, LocalMesh mesh, BenchShape shape, Optional<Rate> wanted) {
    OptionalDouble perSecond = OptionalDouble.empty();
    if (wanted.isPresent()) {
      double unit = wanted.get().isShare() ? fullRate(run, shape) / PERCENT : 1;
      perSecond = OptionalDouble.of(wanted.get().number() * unit);
    }
    measureSteady(run, shape, perSecond);
    if (restart) {
      print(shape, perSecond, true, run.measure(shape, perSecond, it -> restartEach(mesh, it)));
    }
  }

  private double fullRate(ShapeRun run, BenchShape shape) {
    Counted full = measureSteady(run, shape, OptionalDouble.empty());
    if (full.operations() == 0) {
      throw new CliException(
          ExitCode.FAILED,
          "no task of '%s' has completed in %d s; give more --seconds".formatted(shape, seconds));
    }
    return full.perSecond();
  }

  private Counted measureSteady(ShapeRun run, BenchShape shape, OptionalDouble perSecond) {
    Counted counted = run.measure(shape, perSecond, any -> Pause.millis(seconds * 1_000L));
    print(shape, perSecond, false, counted);
    return counted;
  }

  private static void restartEach(LocalMesh mesh, HttpLoad load) {
    for (int peer = 0; peer < mesh.size(); peer++) {
      load.avoid(mesh.urls().get(peer));
      BenchRestartCommand.awaitSafeToStop(mesh, peer);
      mesh.terminate(peer);
      mesh.start(peer);
      mesh.awaitReady(READY_TIMEOUT);
    }
    Pause.millis(AFTER_RESTART_MILLIS);
  }

  private void print(
      BenchShape shape, OptionalDouble perSecond, boolean restarts, Counted counted) {
    ObjectNode result = Console.MAPPER.createObjectNode();
    result.put("bench", "shapes").put("shape", shape.toString()).put("restart", restarts);
    perSecond.ifPresentOrElse(
        it -> result.put("plannedPerSecond", it), () -> result.put("outstanding", shape.clients));
    BenchReport.write(counted, result);
    result.put("warmUpSeconds", warmUp.toSeconds()).put("durability", DURABILITY);
    String load =
        perSecond.isPresent()
            ? format("%,.1f planned a second", perSecond.getAsDouble())
            : format("%,d outstanding", shape.clients);
    String text =
        format(
            "%-5s  %s%s: %s  errors %d  (warm-up %d s; %s)",
            shape,
            load,
            restarts ? ", rolling restart" : "",
            BenchReport.rate(counted),
            counted.errors(),
            warmUp.toSeconds(),
            DURABILITY);
    Console.of(spec).print(json, result, text);
  }
}
