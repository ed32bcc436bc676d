package dev.mesh.task.ledger;

import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.task.data.UnreadSignal;
import dev.mesh.task.data.UnreadSignals;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Says what users see of a task's unread signals. A signal may come early, so only a task that has
 * completed is warned of one.
 */
final class UnreadViews {
  private static final int MAX_NAMED = 3;

  private UnreadViews() {}

  static UnreadSignals of(Unread unread) {
    return new UnreadSignals(
        unread.items().isEmpty()
            ? List.of()
            : unread.items().stream()
                .map(it ->
                    new UnreadSignal(
                        it.name(), it.entry(), it.id(), Instant.ofEpochMilli(it.at()), it.reason()))
                .toList(),
        unread.count(),
        unread.dropped());
  }

  /**
   * Returns the end of the reason for a wait: the signals that are there, but cannot end that wait.
   */
  static String besideWait(Unread unread, List<String> awaited) {
    if (awaited.isEmpty()) {
      return "";
    }
    String others =
        names(
            unread.items().stream()
                .filter(it -> it.reason().isEmpty() && !awaited.contains(it.name())));
    String aside = names(unread.items().stream().filter(it -> it.reason().isPresent()));
    return (others.isEmpty() ? "" : "; it has unread signals named " + others)
        + (aside.isEmpty() ? "" : "; it has set aside signals named " + aside);
  }

  /** Returns the warning for a task that has completed. */
  static Optional<String> warning(Unread unread) {
    return Optional.of(unread)
        .filter(it -> it.count() > 0)
        .map(it ->
            "the task has completed with %s unread %s named %s; if that matters, send the values to another task"
                .formatted(
                    it.count(),
                    it.count() == 1 ? "signal" : "signals",
                    names(it.items().stream())));
  }

  private static String names(Stream<Unread.Item> signals) {
    List<String> all = signals.map(it -> "'" + it.name() + "'").distinct().toList();
    return all.stream()
        .limit(MAX_NAMED)
        .collect(Collectors.joining(", ", "", all.size() > MAX_NAMED ? " and others" : ""));
  }
}
