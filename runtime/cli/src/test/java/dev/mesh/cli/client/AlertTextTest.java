package dev.mesh.cli.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.operator.Status;
import dev.mesh.wire.Wire;
import java.util.List;
import org.junit.jupiter.api.Test;

class AlertTextTest {
  private final ObjectNode status = Console.MAPPER.createObjectNode();

  private void add(String type, String what) {
    status
        .withArrayProperty("alerts")
        .addObject()
        .put("type", type)
        .put("what", what)
        .put("remedy", "r");
  }

  @Test
  void leavesOutAnAlertThatIsPrintedAsAProblem() {
    ObjectNode status = Console.MAPPER.createObjectNode();
    status.putArray("problems").addObject().put("what", "ledger 0 stands still");
    status
        .putArray("alerts")
        .addObject()
        .put("type", "stalled-ledger")
        .put("what", "ledger 0 stands still");

    assertEquals(List.of(), AlertText.lines(Wire.read(status, Status.class), it -> it));
  }

  @Test
  void printsNothingWithoutAlerts() {
    assertEquals(List.of(), AlertText.lines(Wire.read(status, Status.class), it -> it));
  }

  @Test
  void printsThreeOfEachTypeAndSaysWhatIsMissing() {
    List.of("a", "b", "c", "d").forEach(what -> add("unhandled", what));
    add("failures", "e");
    status.put("moreAlerts", 2).putArray("uncheckedAlerts").add("late-schedule");
    status.putObject("tasks");
    assertEquals(
        """

        alerts
          a
            -> r!
          b
            -> r!
          c
            -> r!
          e
            -> r!
          and 3 more; --json lists up to 25 of each type
          not checked, for lack of an answer: late-schedule
        """
            .lines()
            .toList(),
        AlertText.lines(Wire.read(status, Status.class), remedy -> remedy + "!"));
  }
}
