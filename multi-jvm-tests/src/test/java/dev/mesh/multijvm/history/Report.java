package dev.mesh.multijvm.history;

import java.util.Comparator;
import java.util.List;

/**
 * Describes why a history is not linearizable: the unexplained answer, and the operations around
 * it.
 */
final class Report {
  /** The maximum number of earlier operations to show. */
  private static final int MAX_BEFORE = 12;

  /** The maximum number of concurrent operations to show. */
  private static final int MAX_CONCURRENT = 40;

  private static final double NANOS = 1e9;

  private final StringBuilder text = new StringBuilder();
  private final long begin;

  private Report(Operation unexplained, List<Operation> history) {
    this.begin = history.stream().mapToLong(Operation::called).min().orElseThrow();
    line(
        "not linearizable: key '%s' with %,d operations; times in seconds from its first call"
            .formatted(unexplained.call().key(), history.size()));
    line("no order of the operations explains this answer:");
    show(unexplained);
    List<Operation> concurrent =
        history.stream()
            .filter(operation -> !operation.equals(unexplained))
            .filter(operation -> operation.called() <= unexplained.returned())
            .filter(
                operation -> operation.isUnknown() || operation.returned() >= unexplained.called())
            .sorted(Comparator.comparingLong(Operation::called))
            .toList();
    section(
        "concurrent operations, and earlier ones with an unknown outcome:",
        concurrent,
        MAX_CONCURRENT);
  }

  /** Returns a report without an order of the earlier operations. */
  static String of(Operation unexplained, List<Operation> history) {
    return new Report(unexplained, history).text.toString();
  }

  /**
   * Returns a report with one possible order of the earlier operations.
   *
   * @param state the state at the end of that order
   */
  static String of(
      Operation unexplained, List<Operation> history, List<Operation> before, Object state) {
    Report report = new Report(unexplained, history);
    report.section("a possible order of the earlier operations ends with:", before, MAX_BEFORE);
    report.line("the state is then: " + state);
    return report.text.toString();
  }

  private void section(String title, List<Operation> operations, int shown) {
    line(title);
    int hidden = Math.max(0, operations.size() - shown);
    if (hidden > 0) {
      line("  (%,d earlier ones)".formatted(hidden));
    }
    operations.stream().skip(hidden).forEach(this::show);
  }

  private void show(Operation operation) {
    String end =
        operation.isUnknown() || operation.returned() == Operation.NEVER
            ? "..."
            : seconds(operation.returned());
    line(
        "  %12s to %-12s client %2d  %s -> %s"
            .formatted(
                seconds(operation.called()),
                end,
                operation.client(),
                operation.call(),
                operation.answer()));
  }

  private String seconds(long time) {
    return "%.6f".formatted((time - begin) / NANOS);
  }

  private void line(String line) {
    text.append(line).append('\n');
  }
}
