package dev.mesh.client.operator;

import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.task.json.Answers;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What is wrong with the mesh and with its work.
 *
 * @param tasks the counts of the busiest kinds; absent if a ledger has not answered
 * @param version the number of the answering peer's build; absent up to release 0.3
 * @param commit the commit of that build
 */
public record Status(
    @Wire.Flat Findings findings,
    Optional<Answers.Counts> tasks,
    @Wire.Flat Alerts alerts,
    Optional<String> version,
    Optional<String> commit) {

  /**
   * The JSON of a {@link Diagnosis}.
   *
   * @param verdict healthy, degraded or no-quorum
   * @param shards one entry for each peer that has answered just now
   */
  public record Findings(
      String verdict,
      List<Finding> problems,
      List<Finding> warnings,
      boolean safeToStopOne,
      Optional<String> notSafeBecause,
      List<Shards> shards) {
    public static final String HEALTHY = "healthy";
    public static final String DEGRADED = "degraded";

    public static Findings of(Diagnosis diagnosis) {
      return new Findings(
          diagnosis.status().name().toLowerCase(Locale.ROOT).replace('_', '-'),
          diagnosis.problems(),
          diagnosis.warnings(),
          diagnosis.stopRisk().isEmpty(),
          diagnosis.stopRisk(),
          new TreeMap<>(diagnosis.shards())
              .entrySet().stream()
                  .map(it -> Shards.of(it.getKey().value(), it.getValue()))
                  .toList());
    }
  }

  /** The number of shards of each type that a peer hosts. */
  public record Shards(String peer, int ledgers, int hash, int schedules) {
    static Shards of(String peer, Map<String, Integer> byType) {
      return new Shards(
          peer,
          byType.getOrDefault("ledgers", 0),
          byType.getOrDefault("hash", 0),
          byType.getOrDefault("schedules", 0));
    }
  }
}
