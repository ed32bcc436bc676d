package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A call that waits for the end of a task gets the same history as a later call. */
class WaitersTest {
  private final DeskFixture desk = new DeskFixture();

  private AwardedTask start() {
    desk.offer(A, 1);
    desk.submit("t");
    return desk.award(A);
  }

  private static StepCommand store(String name, String value) {
    return new StepCommand.Store(name, Bytes.utf8(value));
  }

  private History answeredSteps() {
    return ((Answer.Found) desk.answers.get(0)).task().record().history();
  }

  @ParameterizedTest
  @EnumSource(names = {"SUCCESS", "PERMANENT_FAILURE"})
  void showsTheStepsThatComeWithTheResult(Outcome outcome) {
    AwardedTask run = start();
    desk.call(new Call.Get(desk.nextCall(), "t", 10_000));

    desk.end(
        A, run, outcome, Bytes.EMPTY, store("ship", "sent"), store(EntryKind.STATE.entry(), "2"));

    History answered = answeredSteps();
    assertEquals("sent", answered.find("ship").orElseThrow().result().asUtf8());
    assertEquals("2", answered.find(EntryKind.STATE).orElseThrow().result().asUtf8());
    assertEquals(desk.view("t").record().history().entries(), answered.entries());
  }

  @Test
  void showsTheCleanupOfACancelledTask() {
    desk.end(A, start(), Outcome.STEP, Bytes.EMPTY, store("reserve", ""));

    desk.call(new Call.Cancel(desk.nextCall(), "t"));

    assertEquals(
        "t:cleanup", answeredSteps().find(EntryKind.CLEANUP).orElseThrow().result().asUtf8());
  }
}
