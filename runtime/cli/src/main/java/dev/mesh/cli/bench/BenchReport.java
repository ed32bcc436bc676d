package dev.mesh.cli.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.bench.load.Counted;
import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.bench.load.SteadyRun.Outcome;
import dev.mesh.cli.client.Console;
import java.util.Locale;

/**
 * The output of a benchmark that measures operations per second.
 *
 * @param http whether the load goes over HTTP
 * @param durability what the acknowledgement of an operation guarantees, such as an fsync at a
 *     majority
 */
record BenchReport(
    Console console, String bench, boolean http, BenchOptions options, String durability) {
  private static final String FIRST = "first " + SteadyRun.FIRST.toSeconds() + " s";

  /** Prints the first seconds to standard error, so that standard output has only the result. */
  void printFirst(Counted first) {
    console.report(
        "%s, %s: %s  errors %d  (no warm-up; %s)"
            .formatted(heading(), FIRST, rate(first), first.errors(), durability));
  }

  /** Prints the result as one line. */
  void print(Outcome outcome) {
    console.print(options.json, json(outcome), text(outcome));
  }

  private String heading() {
    return "%s%s  %d outstanding, %d bytes"
        .formatted(bench, http ? " over HTTP" : "", options.outstanding, options.payload);
  }

  static String rate(Counted counted) {
    return String.format(
        Locale.ROOT,
        "%,.0f ops/s  p50 %.2f ms  p99 %.2f ms",
        counted.perSecond(),
        counted.latencies().percentileMillis(0.5),
        counted.latencies().percentileMillis(0.99));
  }

  private String text(Outcome outcome) {
    StringBuilder line =
        new StringBuilder(
            String.format(
                Locale.ROOT,
                "%s: %s  %s: %,.0f ops/s  warmUpSeconds %.1f",
                heading(),
                rate(outcome.counted()),
                FIRST,
                outcome.warmUp().first().perSecond(),
                warmUpSeconds(outcome)));
    outcome
        .costs()
        .forEach(
            (name, value) -> line.append(String.format(Locale.ROOT, "  %s %,.1f", name, value)));
    return line + "  errors " + outcome.counted().errors() + "  (" + durability + ")";
  }

  private ObjectNode json(Outcome outcome) {
    ObjectNode json = Console.MAPPER.createObjectNode();
    json.put("bench", bench);
    json.put("http", http);
    json.put("outstanding", options.outstanding);
    json.put("payloadBytes", options.payload);
    write(outcome.counted(), json);
    write(outcome.warmUp().first(), json.putObject("first"));
    json.put("warmUpSeconds", warmUpSeconds(outcome));
    json.put("durability", durability);
    outcome.costs().forEach(json::put);
    return json;
  }

  static void write(Counted counted, ObjectNode json) {
    json.put("seconds", counted.seconds());
    json.put("opsPerSecond", counted.perSecond());
    json.put("p50Ms", counted.latencies().percentileMillis(0.5));
    json.put("p99Ms", counted.latencies().percentileMillis(0.99));
    json.put("p999Ms", counted.latencies().percentileMillis(0.999));
    json.put("errors", counted.errors());
  }

  private static double warmUpSeconds(Outcome outcome) {
    return outcome.warmUp().duration().toMillis() / 1e3;
  }
}
