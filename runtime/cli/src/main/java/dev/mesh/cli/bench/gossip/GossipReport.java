package dev.mesh.cli.bench.gossip;

import static dev.mesh.cli.client.PlainText.format;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Table;
import dev.mesh.protocols.simulation.GossipSimulation;
import dev.mesh.protocols.simulation.GossipSimulation.Aggregated;
import dev.mesh.protocols.simulation.GossipSimulation.Spread;
import dev.mesh.protocols.simulation.GossipSimulation.Traffic;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * Reports how a simulated mesh spread several updates, one after the other, and how one epoch of
 * aggregation converged.
 *
 * @param quiet the traffic while there is no update
 */
record GossipReport(int peers, Traffic quiet, List<Spread> spreads, Aggregated aggregated) {
  private static final int UPDATES = 5;
  private static final int QUIET_ROUNDS = 3;
  private static final int MAX_ROUNDS = 200;
  private static final double BOUND_FACTOR = 1.5;
  private static final int BOUND_ROUNDS = 3;

  GossipReport {
    spreads = List.copyOf(spreads);
  }

  static GossipReport measure(GossipSimulation mesh) {
    Traffic quiet = mesh.measureIdle(QUIET_ROUNDS);
    List<Spread> spreads = new ArrayList<>();
    for (int i = 0; i < UPDATES; i++) {
      spreads.add(mesh.measureSpread(MAX_ROUNDS));
    }
    return new GossipReport(mesh.size(), quiet, spreads, mesh.measureAggregation());
  }

  private double log2() {
    return Math.log(peers) / Math.log(2);
  }

  /**
   * Returns the upper bound on the rounds that an update needs to reach all peers, if no message is
   * lost.
   */
  private double bound() {
    return BOUND_FACTOR * log2() + BOUND_ROUNDS;
  }

  /**
   * Returns how many rounds the slowest update took; empty if an update did not reach all peers.
   */
  private OptionalInt rounds() {
    boolean all = spreads.stream().allMatch(spread -> spread.rounds().isPresent());
    return all
        ? spreads.stream().mapToInt(spread -> spread.rounds().getAsInt()).max()
        : OptionalInt.empty();
  }

  private Traffic spreading() {
    return new Traffic(
        spreads.stream().mapToDouble(it -> it.traffic().messages()).average().orElseThrow(),
        spreads.stream().mapToDouble(it -> it.traffic().bytes()).average().orElseThrow(),
        spreads.stream()
            .mapToDouble(it -> it.traffic().bytesBetweenZones())
            .average()
            .orElseThrow());
  }

  List<String> lines() {
    List<String> lines = new ArrayList<>();
    OptionalInt most = rounds();
    lines.add(
        format(
            "The slowest of %d updates reached all peers in %s rounds; the bound is %.1f (1.5 log2 n + 3, with log2 n = %.1f)",
            spreads.size(),
            most.isPresent() ? Integer.toString(most.getAsInt()) : "more than " + MAX_ROUNDS,
            bound(),
            log2()));
    Table traffic = new Table("sent per peer and round", "messages", "bytes", "to other zones");
    row(traffic, "without updates", quiet);
    row(traffic, "while updates spread", spreading());
    row(traffic, "aggregates", aggregated.traffic());
    lines.add("");
    lines.addAll(traffic.lines());
    lines.add("");
    lines.addAll(rounds(spreads.get(0)).lines());
    return lines;
  }

  private static void row(Table table, String name, Traffic sent) {
    table.row(
        name,
        format("%.2f", sent.messages()),
        format("%.0f", sent.bytes()),
        format("%.0f", sent.bytesBetweenZones()));
  }

  private Table rounds(Spread first) {
    Table table =
        new Table("round", "peers with the update", "error of the mean", "error of the count");
    for (int i = 0; i < aggregated.meanErrors().size(); i++) {
      List<Integer> holders = first.holders();
      table.row(
          i + 1,
          i < holders.size() ? holders.get(i) : holders.get(holders.size() - 1),
          percent(aggregated.meanErrors().get(i)),
          percent(aggregated.countErrors().get(i)));
    }
    return table;
  }

  private static String percent(double error) {
    return Double.isInfinite(error) ? "unknown" : format("%.4f%%", 100 * error);
  }

  void addTo(ObjectNode json) {
    json.put("log2Peers", log2());
    json.put("boundRounds", bound());
    rounds().ifPresent(most -> json.put("rounds", most));
    ArrayNode holders = json.putArray("holdersByRound");
    spreads.get(0).holders().forEach(holders::add);
    ObjectNode traffic = json.putObject("sentByPeerAndRound");
    add(traffic.putObject("quiet"), quiet);
    add(traffic.putObject("spreading"), spreading());
    add(traffic.putObject("aggregates"), aggregated.traffic());
    ObjectNode aggregate = json.putObject("aggregate");
    aggregated.extremesKnown().ifPresent(round -> aggregate.put("extremesKnownInRound", round));
    errors(aggregate.putArray("meanErrorByRound"), aggregated.meanErrors());
    errors(aggregate.putArray("countErrorByRound"), aggregated.countErrors());
  }

  private static void add(ObjectNode json, Traffic sent) {
    json.put("messages", sent.messages());
    json.put("bytes", sent.bytes());
    json.put("bytesBetweenZones", sent.bytesBetweenZones());
  }

  /** Writes the aggregation errors. An unknown (infinite) error is written as null. */
  private static void errors(ArrayNode json, List<Double> errors) {
    for (double error : errors) {
      json.add(Double.isInfinite(error) ? null : error);
    }
  }
}
