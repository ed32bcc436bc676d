package dev.mesh.client.operator;

import dev.mesh.wire.Wire;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The alerts of the mesh at one moment.
 *
 * @param listed at most {@value #MAX_OF_TYPE} of each type, worst first
 * @param more the number of alerts that are not listed
 * @param unchecked the types whose facts could not be read in time
 */
public record Alerts(
    @Wire.Name("alerts") List<Alert> listed,
    @Wire.Name("moreAlerts") int more,
    @Wire.Name("uncheckedAlerts") List<String> unchecked) {
  public static final int MAX_OF_TYPE = 25;
  public static final Alerts NONE = new Alerts(List.of(), 0, List.of());

  private static final Comparator<String> WORST_FIRST =
      Comparator.comparingInt(Alert.TYPES::indexOf);

  /** Lists the first alerts of one type, and counts the others. */
  public static Alerts first(List<Alert> all) {
    int listed = Math.min(MAX_OF_TYPE, all.size());
    return new Alerts(List.copyOf(all.subList(0, listed)), all.size() - listed, List.of());
  }

  public static Alerts unknown(String... types) {
    return new Alerts(List.of(), 0, List.of(types));
  }

  /** Returns the number of all alerts, listed or not. */
  public int count() {
    return listed.size() + more;
  }

  public Alerts plus(Alerts other) {
    return new Alerts(
        Stream.concat(listed.stream(), other.listed.stream())
            .sorted(Comparator.comparing(Alert::type, WORST_FIRST))
            .toList(),
        more + other.more,
        Stream.concat(unchecked.stream(), other.unchecked.stream()).sorted(WORST_FIRST).toList());
  }
}
