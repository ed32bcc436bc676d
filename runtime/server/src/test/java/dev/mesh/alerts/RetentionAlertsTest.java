package dev.mesh.alerts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.operator.Alert;
import dev.mesh.protocols.tasks.ledger.RetentionRisk;
import dev.mesh.protocols.tasks.messages.Answer;
import java.util.List;
import org.junit.jupiter.api.Test;

class RetentionAlertsTest {

  private static Answer.AtRisk ledger(RetentionRisk... kinds) {
    return new Answer.AtRisk(1, List.of(), List.of(), List.of(), List.of(kinds));
  }

  @Test
  void addsUpTheLedgersAndSaysWhetherIdsAreLost() {
    List<Alert> alerts =
        RetentionAlerts.of(
                List.of(
                    ledger(new RetentionRisk("order", true, 40, false)),
                    ledger(
                        new RetentionRisk("order", false, 9, false),
                        new RetentionRisk("refund", false, 7, true))),
                Sight.ALL)
            .listed();

    assertEquals(
        List.of("deleted-early order", "deleted-early refund", "retention-at-risk order"),
        alerts.stream().map(it -> it.type() + " " + it.subject()).toList());
    assertTrue(alerts.get(0).what().matches(".*lost 49 ended tasks.*does not run again"));
    assertTrue(alerts.get(1).what().matches(".*more than 7 ended tasks.*may run again"));
  }

  @Test
  void aTeamSeesOnlyItsKinds() {
    Answer.AtRisk both =
        ledger(
            new RetentionRisk("bank.pay", true, 0, false),
            new RetentionRisk("shop.order", true, 0, false));

    assertEquals(
        List.of("shop.order"),
        RetentionAlerts.of(List.of(both), new Sight("shop.")).listed().stream()
            .map(Alert::subject)
            .toList());
  }
}
