package dev.mesh.cli.client;

import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.Alerts;
import dev.mesh.client.operator.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Turns the alerts of a status into the few lines that {@code mesh status} prints. */
public final class AlertText {
  private static final int MAX_OF_TYPE = 3;

  private AlertText() {}

  /**
   * Returns no line at all if there is nothing to say.
   *
   * @param hints completes the commands in a remedy
   */
  public static List<String> lines(Status status, UnaryOperator<String> hints) {
    Alerts all = status.alerts();
    List<Alert> ofWork = all.listed().stream().filter(it -> !isPrintedAsProblem(it)).toList();
    // Without counts, another line says that the ledgers have not answered.
    List<String> unchecked = status.tasks().isPresent() ? all.unchecked() : List.of();
    return linesOf(new Alerts(ofWork, all.more(), unchecked), hints);
  }

  private static boolean isPrintedAsProblem(Alert alert) {
    return alert.type().equals(Alert.SEALED) || alert.type().equals(Alert.STALLED_LEDGER);
  }

  /** Does the same as {@link #lines} for alerts of all types. */
  public static List<String> linesOf(Alerts alerts, UnaryOperator<String> hints) {
    List<String> lines = new ArrayList<>();
    Map<String, Integer> seen = new HashMap<>();
    int more = alerts.count();
    for (Alert alert : alerts.listed()) {
      if (seen.merge(alert.type(), 1, Integer::sum) <= MAX_OF_TYPE) {
        lines.add("  " + alert.what());
        lines.add("    -> " + hints.apply(alert.remedy()));
        more--;
      }
    }
    if (more > 0) {
      lines.add("  and %d more; --json lists up to 25 of each type".formatted(more));
    }
    List<String> unchecked = alerts.unchecked();
    if (!unchecked.isEmpty()) {
      lines.add("  not checked, for lack of an answer: " + String.join(", ", unchecked));
    }
    if (!lines.isEmpty()) {
      lines.addAll(0, List.of("", "alerts"));
    }
    return lines;
  }
}
