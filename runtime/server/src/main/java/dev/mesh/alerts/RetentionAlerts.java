package dev.mesh.alerts;

import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.Alerts;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.tasks.ledger.RetentionRisk;
import dev.mesh.protocols.tasks.messages.Answer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Words the alerts about kinds that lose tasks before the retention that a user has named. */
public final class RetentionAlerts {

  private static final String MAKE_ROOM =
      "give the mesh more space (the disk or mesh.tasks.max-open-bytes; mesh.tasks.max-ended-bytes for failed tasks; 'mesh quota' for a team), work off the backlogs, or name a shorter retention";

  private RetentionAlerts() {}

  /** Returns the alerts for the answers of all ledgers. */
  public static Alerts of(List<Answer.AtRisk> ledgers, Sight sight) {
    List<List<RetentionRisk>> lists = ledgers.stream().map(Answer.AtRisk::retentions).toList();
    Map<String, RetentionRisk> byKind = new TreeMap<>();
    lists.stream()
        .flatMap(List::stream)
        .filter(it -> sight.has(it.kind()))
        .forEach(it -> byKind.merge(it.kind(), it, RetentionRisk::plus));
    List<Alert> deleted =
        byKind.values().stream()
            .filter(it -> it.deleted() > 0)
            .map(RetentionAlerts::deleted)
            .toList();
    List<Alert> crowded =
        byKind.values().stream()
            .filter(RetentionRisk::isCrowded)
            .map(RetentionAlerts::crowded)
            .toList();
    return Alerts.first(deleted)
        .plus(Alerts.first(crowded))
        .plus(RiskRules.unchecked(lists, sight, Alert.DELETED_EARLY))
        .plus(RiskRules.unchecked(lists, sight, Alert.RETENTION_AT_RISK));
  }

  private static Alert deleted(RetentionRisk kind) {
    String what =
        "kind '%s' has lost %s%s before the end of its retention, for lack of space; %s"
            .formatted(
                kind.kind(),
                kind.hasLostIds() ? "more than " : "",
                Plural.of(kind.deleted(), "ended task"),
                kind.hasLostIds()
                    ? "the oldest ids are forgotten too, so a repeated submission may run again"
                    : "the ids stay known, so a repeated submission does not run again");
    return new Alert(Alert.DELETED_EARLY, kind.kind(), what, MAKE_ROOM);
  }

  private static Alert crowded(RetentionRisk kind) {
    return new Alert(
        Alert.RETENTION_AT_RISK,
        kind.kind(),
        "the space for the ended tasks of kind '%s' is nearly full; beyond it, the oldest are deleted before the end of their retention"
            .formatted(kind.kind()),
        "%s; to save the tasks: mesh export FILE --ended %s"
            .formatted(MAKE_ROOM, ShellWords.option("--kind", kind.kind())));
  }
}
