package dev.mesh.protocols.swarm;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * How often an operation has had each outcome, as agents have reported it.
 *
 * @param latestMetadata the metadata of the latest report; may be empty
 */
public record OutcomeCounts(Map<String, Long> counts, String latestMetadata) {
  public static final OutcomeCounts NONE = new OutcomeCounts(Map.of(), "");

  private static final int MAX_OUTCOMES = 50;
  private static final int MAX_METADATA = 2_000;

  /** The quantile of the normal distribution for a confidence of 95 %. */
  private static final double Z = 1.96;

  /** The most frequent outcome, with its share and the 95 % confidence interval of that share. */
  public record Prediction(String outcome, double rate, double low, double high) {}

  public OutcomeCounts {
    counts = Collections.unmodifiableSortedMap(new TreeMap<>(counts));
    if (counts.size() > MAX_OUTCOMES) {
      throw new SwarmException(
          "an operation can have %s different outcomes; use a few words like success and failure, and put details into the metadata"
              .formatted(MAX_OUTCOMES));
    }
    if (latestMetadata.length() > MAX_METADATA) {
      throw new SwarmException(
          "the metadata has %s characters; shorten it to %s"
              .formatted(latestMetadata.length(), MAX_METADATA));
    }
  }

  public OutcomeCounts add(String outcome, String metadata) {
    Map<String, Long> more = new LinkedHashMap<>(counts);
    more.merge(outcome, 1L, Long::sum);
    return new OutcomeCounts(more, metadata);
  }

  public long total() {
    return counts.values().stream().mapToLong(Long::longValue).sum();
  }

  /**
   * Predicts the next outcome, with Wilson's score interval (1927). Returns empty if no outcome has
   * been reported.
   */
  public Optional<Prediction> predict() {
    double n = total();
    return counts.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .map(most -> {
          double rate = most.getValue() / n;
          double centre = (most.getValue() + Z * Z / 2) / (n + Z * Z);
          double margin = Z / (n + Z * Z) * Math.sqrt(n * rate * (1 - rate) + Z * Z / 4);
          return new Prediction(most.getKey(), rate, centre - margin, Math.min(1, centre + margin));
        });
  }
}
