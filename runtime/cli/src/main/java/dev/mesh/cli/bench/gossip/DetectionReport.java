package dev.mesh.cli.bench.gossip;

import static dev.mesh.cli.client.PlainText.format;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Table;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.heartbeat.Heartbeat;
import dev.mesh.protocols.simulation.DetectionFigures;
import dev.mesh.protocols.simulation.DetectionFigures.Times;
import dev.mesh.protocols.simulation.DetectionSimulation.Setup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;

/**
 * Reports how soon a simulated mesh detected failures, how often it raised false alarms, and what
 * the detection cost.
 */
record DetectionReport(DetectionFigures figures) {
  private static final int PEERS_PER_CRASH = 100;
  private static final int MAX_CRASHES = 20;

  /**
   * The simulated time without crashes, summed over all peers. A larger mesh is therefore simulated
   * for a shorter time, which limits the benchmark's run time.
   */
  private static final long QUIET_PEER_SECONDS = 60_000;

  private static final long MIN_QUIET_SECONDS = 30;
  private static final long MAX_QUIET_SECONDS = 600;

  static DetectionReport measure(
      Setup setup, RandomSource draws, ToIntFunction<Heartbeat> bytesOf) {
    long quiet =
        Math.max(
            MIN_QUIET_SECONDS, Math.min(MAX_QUIET_SECONDS, QUIET_PEER_SECONDS / setup.peers()));
    int crashes = Math.max(1, Math.min(MAX_CRASHES, setup.peers() / PEERS_PER_CRASH));
    return new DetectionReport(
        DetectionFigures.measure(setup, Duration.ofSeconds(quiet), crashes, draws, bytesOf));
  }

  List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add(
        format(
            "Heartbeats every %s s, time-out %s s, %.0f%% of peers slow; %d crashed:",
            seconds(figures.setup().settings().interval()),
            seconds(figures.setup().settings().timeout()),
            100 * figures.setup().slow(),
            figures.crashes()));
    Table times = new Table("seconds from a crash until", "median", "99%", "longest");
    row(times, "the first peer suspects it", figures.delays().suspected());
    row(times, "a quorum has confirmed it", figures.delays().confirmed());
    row(times, "all peers know", figures.delays().knownToAll());
    lines.addAll(times.lines());
    if (figures.unnoticed() > 0) {
      lines.add(format("Crashes that not all peers learned of in time: %d", figures.unnoticed()));
    }
    lines.add(
        format(
            "False alarms per peer and hour: %.3f suspicions, %.3f failures (over %.0f peer-hours)",
            figures.falseSuspicions(), figures.falseFailures(), figures.peerHours()));
    lines.add(
        format(
            "Sent per peer and second: %.1f messages, %.0f bytes; the busiest peer sends and"
                + " receives %.1f messages",
            figures.traffic().messages(), figures.traffic().bytes(), figures.traffic().busiest()));
    return lines;
  }

  void addTo(ObjectNode json) {
    ObjectNode detection = json.putObject("detection");
    detection.put("slowPercent", 100 * figures.setup().slow());
    detection.put("intervalSeconds", figures.setup().settings().interval().toMillis() / 1e3);
    detection.put("timeoutSeconds", figures.setup().settings().timeout().toMillis() / 1e3);
    detection.put("crashes", figures.crashes());
    add(detection, "suspectedSeconds", figures.delays().suspected());
    add(detection, "confirmedSeconds", figures.delays().confirmed());
    add(detection, "knownToAllSeconds", figures.delays().knownToAll());
    detection.put("notKnownToAll", figures.unnoticed());
    detection.put("peerHours", figures.peerHours());
    detection.put("falseSuspicionsPerPeerHour", figures.falseSuspicions());
    detection.put("falseFailuresPerPeerHour", figures.falseFailures());
    detection.put("messagesPerPeerAndSecond", figures.traffic().messages());
    detection.put("bytesPerPeerAndSecond", figures.traffic().bytes());
    detection.put("messagesOfBusiestPerSecond", figures.traffic().busiest());
  }

  private static void add(ObjectNode json, String name, Optional<Times> times) {
    times.ifPresent(it -> {
      ObjectNode node = json.putObject(name);
      node.put("median", it.median().toMillis() / 1e3);
      node.put("p99", it.percentile99().toMillis() / 1e3);
      node.put("longest", it.longest().toMillis() / 1e3);
    });
  }

  /** Adds a row, with dashes if the event never happened. */
  private static void row(Table table, String name, Optional<Times> times) {
    table.row(
        name,
        times.map(it -> seconds(it.median())).orElse("-"),
        times.map(it -> seconds(it.percentile99())).orElse("-"),
        times.map(it -> seconds(it.longest())).orElse("-"));
  }

  private static String seconds(Duration time) {
    return format("%.1f", time.toMillis() / 1e3);
  }
}
