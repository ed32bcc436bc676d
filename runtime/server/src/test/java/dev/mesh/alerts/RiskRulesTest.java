package dev.mesh.alerts;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.Alerts;
import dev.mesh.protocols.tasks.ledger.Defect;
import dev.mesh.protocols.tasks.ledger.Risk;
import dev.mesh.protocols.tasks.messages.Answer;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class RiskRulesTest {
  private static final Instant NOW = Instant.parse("1970-01-01T00:15:00Z");

  private static Alerts alerts(Sight sight, List<Risk> histories, List<Risk> stops) {
    return RiskRules.of(
        List.of(new Answer.AtRisk(1, histories, stops, List.of(), List.of())), sight, NOW);
  }

  @Test
  void namesTheFullestHistoryFirstAndOnlyOldStops() {
    Alerts all =
        alerts(
            Sight.ALL,
            List.of(new Risk("a", "k", 50), new Risk("b", "k", 90)),
            List.of(new Risk("old", "k", 0), new Risk("new", "k", 1)));

    assertEquals(
        List.of("long-history b", "long-history a", "slow-stop old"),
        all.listed().stream().map(it -> it.type() + " " + it.subject()).toList());
  }

  @Test
  void aTeamSeesOnlyItsOwnTasks() {
    Alerts own =
        alerts(
            new Sight("shop."),
            Collections.nCopies(Risk.MAX_LISTED, new Risk("a", "k", 50)),
            List.of(new Risk("b", "shop.k", 0), new Risk("c", "k", 0)));

    assertEquals(List.of("b"), own.listed().stream().map(Alert::subject).toList());
    assertEquals(List.of(Alert.LONG_HISTORY), own.unchecked());
  }

  @Test
  void addsUpTheTasksOfAKindThatWaitForAFix() {
    Answer.AtRisk ledger =
        new Answer.AtRisk(
            1, List.of(), List.of(), List.of(new Defect("order", 10, "o1", "typo")), List.of());

    assertEquals(
        List.of("20 tasks of kind 'order' wait for a fix: typo"),
        RiskRules.of(List.of(ledger, ledger), Sight.ALL, NOW).listed().stream()
            .map(Alert::what)
            .toList());
  }
}
