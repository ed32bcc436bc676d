package dev.mesh.cli.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.bench.load.BenchLoad;
import dev.mesh.cli.bench.load.Counted;
import dev.mesh.cli.bench.load.Latencies;
import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.bench.load.SteadyRun.Bounds;
import dev.mesh.cli.bench.load.SteadyRun.Outcome;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

class SteadyRunTest {
  private static final Bounds UP_TO_TWO_MINUTES =
      new Bounds(SteadyRun.FIRST, Duration.ofMinutes(2));

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private long second;

  /** Measures a load on a fake clock. {@code rate} gives the operations in each second. */
  private Outcome measure(Bounds bounds, LongUnaryOperator rate, Consumer<Counted> onFirst) {
    BenchLoad load =
        new BenchLoad() {
          private long taken;

          @Override
          public Counted take() {
            long began = taken;
            long operations = 0;
            while (taken < second) {
              operations += rate.applyAsLong(taken++);
            }
            return new Counted(operations, 0, 0, (double) (second - began), oneLatency());
          }

          @Override
          public void close() {}
        };
    SteadyRun.Usage usage =
        new SteadyRun.Usage(() -> List.of(Duration.ofSeconds(second)), () -> 7 * second);
    return new SteadyRun(load, usage, pause -> second += pause.toSeconds())
        .measure(bounds, Duration.ofSeconds(8), onFirst);
  }

  private long warmUpSeconds(Bounds bounds, LongUnaryOperator rate) {
    return measure(bounds, rate, first -> {}).warmUp().duration().toSeconds();
  }

  private void report(boolean json) {
    CommandSpec spec = CommandSpec.create();
    new CommandLine(spec).setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
    BenchOptions options = new BenchOptions();
    options.outstanding = 64;
    options.payload = 256;
    options.json = json;
    BenchReport report = new BenchReport(Console.of(spec), "tasks", true, options, "on disk");
    report.print(measure(UP_TO_TWO_MINUTES, at -> at < 5 ? 1000 : 3000, report::printFirst));
  }

  @Test
  void givesTheFirstTenSecondsAsSoonAsTheyAreOver() {
    List<Long> seen = new ArrayList<>();
    measure(UP_TO_TWO_MINUTES, at -> at, first -> seen.addAll(List.of(second, first.operations())));
    assertEquals(List.of(10L, 45L), seen);
  }

  @Test
  void endsTheWarmUpSoonIfNothingImproves() {
    assertEquals(20, warmUpSeconds(UP_TO_TWO_MINUTES, at -> 1000));
  }

  @Test
  void endsTheWarmUpAtItsLimitIfTheRateStillRises() {
    assertEquals(30, warmUpSeconds(new Bounds(SteadyRun.FIRST, Duration.ofSeconds(30)), at -> at));
  }

  @Test
  void warmsUpExactlyAsLongAsTheUserAsks() {
    Duration asked = Duration.ofSeconds(47);
    assertEquals(47, warmUpSeconds(new Bounds(asked, asked), at -> 1000));
  }

  @Test
  void failsIfNothingIsAnswered() {
    assertEquals(ExitCode.FAILED, measure(UP_TO_TWO_MINUTES, at -> 0, first -> {}).exitCode());
  }

  @Test
  void printsBothRatesWithWarmUpAndDurability() {
    report(false);
    assertEquals(
        "tasks over HTTP  64 outstanding, 256 bytes, first 10 s: 2,000 ops/s  p50 0.00 ms"
            + "  p99 0.00 ms  errors 0  (no warm-up; on disk)",
        err.toString().strip());
    String line = out.toString().strip();
    assertTrue(line.startsWith("tasks over HTTP  64 outstanding, 256 bytes: 3,000 ops/s"), line);
    assertTrue(line.contains("first 10 s: 2,000 ops/s  warmUpSeconds 25.0"), line);
    assertTrue(line.endsWith("errors 0  (on disk)"), line);
  }

  @Test
  void printsOneJsonObjectWithBothRates() throws IOException {
    report(true);
    assertEquals(1, out.toString().lines().count());
    JsonNode json = Console.MAPPER.readTree(out.toString());
    assertEquals(3000, json.path("opsPerSecond").asDouble());
    assertEquals(8, json.path("seconds").asDouble());
    assertEquals(2000, json.at("/first/opsPerSecond").asDouble());
    assertEquals(10, json.at("/first/seconds").asDouble());
    assertEquals(25, json.path("warmUpSeconds").asDouble());
    assertEquals(7, json.path("fsyncsPerSecond").asDouble());
    assertEquals("on disk", json.path("durability").asText());
  }

  private static Latencies oneLatency() {
    Histogram nanos = new Histogram(3);
    nanos.recordValue(1000);
    return Latencies.of(nanos);
  }
}
