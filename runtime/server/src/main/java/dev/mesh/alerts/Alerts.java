package dev.mesh.alerts;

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
public record Alerts(List<Alert> listed, int more, List<Alert.Type> unchecked) {
  public static final int MAX_OF_TYPE = 25;
  public static final Alerts NONE = new Alerts(List.of(), 0, List.of());

  /** Lists the first alerts of one type, and counts the others. */
  static Alerts first(List<Alert> all) {
    int listed = Math.min(MAX_OF_TYPE, all.size());
    return new Alerts(List.copyOf(all.subList(0, listed)), all.size() - listed, List.of());
  }

  public static Alerts unknown(Alert.Type... types) {
    return new Alerts(List.of(), 0, List.of(types));
  }

  public Alerts plus(Alerts other) {
    return new Alerts(
        Stream.concat(listed.stream(), other.listed.stream())
            .sorted(Comparator.comparing(Alert::type))
            .toList(),
        more + other.more,
        Stream.concat(unchecked.stream(), other.unchecked.stream()).sorted().toList());
  }
}
