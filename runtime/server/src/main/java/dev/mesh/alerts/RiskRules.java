package dev.mesh.alerts;

import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.Alerts;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.tasks.ledger.Defect;
import dev.mesh.protocols.tasks.ledger.Risk;
import dev.mesh.protocols.tasks.messages.Answer;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Words the alerts about open tasks that may not come to their ends. */
public final class RiskRules {
  private static final Duration SLOW_STOP = Duration.ofMinutes(15);

  private RiskRules() {}

  /** Returns the alerts for the answers of all ledgers, the worst of each type first. */
  public static Alerts of(List<Answer.AtRisk> ledgers, Sight sight, Instant now) {
    long latest = now.minus(SLOW_STOP).toEpochMilli();
    List<List<Risk>> histories = ledgers.stream().map(Answer.AtRisk::longHistories).toList();
    List<List<Risk>> stops =
        ledgers.stream()
            .map(all -> all.stopping().stream().filter(it -> it.value() <= latest).toList())
            .toList();
    Comparator<Risk> byValue = Comparator.comparingLong(Risk::value);
    return Alerts.first(
            seen(histories, sight).sorted(byValue.reversed()).map(RiskRules::longHistory).toList())
        .plus(
            Alerts.first(seen(stops, sight).sorted(byValue).map(it -> slowStop(it, now)).toList()))
        .plus(ofDefects(ledgers.stream().map(Answer.AtRisk::defects).toList(), sight))
        .plus(unchecked(histories, sight, Alert.LONG_HISTORY))
        .plus(unchecked(stops, sight, Alert.SLOW_STOP));
  }

  private static Alerts ofDefects(List<List<Defect>> ledgers, Sight sight) {
    Map<String, Defect> byKind = new TreeMap<>();
    ledgers.stream()
        .flatMap(List::stream)
        .filter(it -> sight.has(it.kind()))
        .forEach(it ->
            byKind.merge(
                it.kind(),
                it,
                (one, other) ->
                    new Defect(one.kind(), one.tasks() + other.tasks(), one.task(), one.error())));
    return Alerts.first(
            byKind.values().stream()
                .sorted(Comparator.comparingLong(Defect::tasks).reversed())
                .map(RiskRules::waitingForFix)
                .toList())
        .plus(unchecked(ledgers, sight, Alert.WAITING_FOR_FIX));
  }

  private static Alert waitingForFix(Defect defect) {
    String tasks =
        defect.tasks() == 1
            ? "1 task of kind '%s' waits".formatted(defect.kind())
            : "%d tasks of kind '%s' wait".formatted(defect.tasks(), defect.kind());
    return new Alert(
        Alert.WAITING_FOR_FIX,
        defect.kind(),
        "%s for a fix: %s".formatted(tasks, defect.error()),
        "deploy a fix, roll back, or let the other system recover, and the tasks go on by themselves; to see a stack: mesh task "
            + ShellWords.operand(defect.task()));
  }

  private static Stream<Risk> seen(List<List<Risk>> lists, Sight sight) {
    return lists.stream()
        .flatMap(List::stream)
        .filter(it -> sight.has(it.id()) || sight.has(it.kind()));
  }

  /** The tasks of other teams may have filled a list. */
  static Alerts unchecked(List<? extends List<?>> lists, Sight sight, String type) {
    return !sight.isAll() && lists.stream().anyMatch(it -> it.size() == Risk.MAX_LISTED)
        ? Alerts.unknown(type)
        : Alerts.NONE;
  }

  private static Alert longHistory(Risk task) {
    return new Alert(
        Alert.LONG_HISTORY,
        task.id(),
        "task '%s' of kind '%s' has filled %d%% of its history; a full history refuses signals and requests, or fails its task"
            .formatted(task.id(), task.kind(), task.value()),
        "let the handler continue as new, and let callers who poll read a published state; to see the latest entries: mesh task "
            + ShellWords.operand(task.id()));
  }

  private static Alert slowStop(Risk task, Instant now) {
    return new Alert(
        Alert.SLOW_STOP,
        task.id(),
        "task '%s' of kind '%s' was stopped %d minutes ago, and has not ended"
            .formatted(
                task.id(),
                task.kind(),
                Duration.between(Instant.ofEpochMilli(task.value()), now).toMinutes()),
        "give it what it waits for, or terminate it without its undos; to see why it waits: mesh task --why "
            + ShellWords.operand(task.id()));
  }
}
