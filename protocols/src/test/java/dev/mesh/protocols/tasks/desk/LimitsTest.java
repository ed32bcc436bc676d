package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer.Found;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LimitsTest {
  private static final Limit ONE_AT_A_TIME = new Limit("github", 1, 0);
  private static final Limit TWO_A_SECOND = new Limit("github", 2, 1_000);

  private final DeskFixture desk = new DeskFixture();

  private List<String> held() {
    return desk.state.heldTasks().stream().map(TaskRecord::id).sorted().toList();
  }

  private Optional<String> why(String id) {
    desk.call(new Call.Get(desk.nextCall(), id, 0));
    return assertInstanceOf(Found.class, desk.answers.get(0)).task().why();
  }

  @Test
  void startsTheNextTaskWhenOneHasEnded() {
    desk.offer(A, 5);
    desk.submit("a", 0, 0, ONE_AT_A_TIME);
    AwardedTask a = desk.award(A);
    desk.submit("b", 0, 0, ONE_AT_A_TIME);
    desk.submit("urgent", 10, 0, ONE_AT_A_TIME);
    desk.submit("free");
    assertEquals(List.of("a", "free"), held());
    assertEquals(
        Optional.of("limit 'github' is reached: at most 1 at the same time"), why("urgent"));
    desk.end(A, a, Outcome.SUCCESS, "");
    assertEquals(List.of("free", "urgent"), held());
  }

  @Test
  void aReturnedTaskDoesNotKeepOthersOfItsLimitWaiting() {
    desk.offer(A, 5, "first");
    desk.submit("a", "first", ONE_AT_A_TIME);
    AwardedTask a = desk.award(A);
    desk.submit("b", "second", ONE_AT_A_TIME);
    desk.offer(A, 5, "second"); // A no longer offers the kind "first"
    desk.giveBack(A, a);
    desk.pass(100);
    assertEquals(List.of("b"), held());
  }

  @Test
  void skipsATaskThatWasCancelledMeanwhile() {
    desk.offer(A, 5);
    desk.submit("a", 0, 0, ONE_AT_A_TIME);
    AwardedTask a = desk.award(A);
    desk.submit("b", 0, 0, ONE_AT_A_TIME);
    desk.submit("c", 0, 0, ONE_AT_A_TIME);
    desk.call(new Call.Cancel(desk.nextCall(), "b"));
    desk.end(A, a, Outcome.SUCCESS, "");
    assertEquals(List.of("c"), held());
  }

  @Test
  void aTaskThatWaitsForItsRetryLetsOthersStart() {
    desk.offer(A, 5);
    desk.submit("a", 0, 1, ONE_AT_A_TIME);
    AwardedTask a = desk.award(A);
    desk.submit("b", 0, 0, ONE_AT_A_TIME);
    desk.end(A, a, Outcome.FAILURE, "broken");
    assertEquals(List.of("b"), held());
    desk.pass(5_000);
    assertEquals(List.of("b"), held());
  }

  @Test
  void aNewLeaderCountsTheTasksThatRun() {
    desk.offer(A, 5);
    desk.submit("a", 0, 0, ONE_AT_A_TIME);
    AwardedTask a = desk.award(A);
    desk.changeLeader();
    desk.offer(A, 5);
    desk.submit("b", 0, 0, ONE_AT_A_TIME);
    assertEquals(List.of("a"), held());
    desk.end(A, a, Outcome.SUCCESS, "");
    assertEquals(List.of("b"), held());
  }

  @Test
  void aRateCountsStartsThoughTheTasksHaveEnded() {
    desk.offer(A, 5);
    for (String id : List.of("a", "b")) {
      desk.submit(id, 0, 0, TWO_A_SECOND);
      desk.end(A, desk.award(A), Outcome.SUCCESS, "");
    }
    desk.submit("c", 0, 0, TWO_A_SECOND);
    assertEquals(List.of(), held());
    assertEquals(Optional.of("limit 'github' is reached: at most 2 starts in 1000 ms"), why("c"));
    desk.pass(999);
    assertEquals(List.of(), held());
    desk.pass(1);
    assertEquals(List.of("c"), held());
  }

  @Test
  void aTaskThatNoPeerCanRunTakesNoPermit() {
    desk.call(new OperatorCall.SetPaused(desk.nextCall(), "work", true));
    desk.submit("paused", 0, 0, ONE_AT_A_TIME);
    desk.offer(A, 5, "other");
    desk.submit("other", "other", ONE_AT_A_TIME);
    assertEquals(List.of("other"), held());
  }

  @Test
  void aRateHoldsThroughARestart() {
    desk.offer(A, 5);
    for (String id : List.of("a", "b")) {
      desk.submit(id, 0, 0, TWO_A_SECOND);
      desk.end(A, desk.award(A), Outcome.SUCCESS, "");
    }
    desk.pass(400);
    desk.restart();
    desk.offer(A, 5);
    desk.submit("c", 0, 0, TWO_A_SECOND);

    desk.pass(599);
    assertEquals(List.of(), held());
    desk.pass(1);
    assertEquals(List.of("c"), held());
  }

  @Test
  void aRateCountsFromTheStartOfTheHandlerAndNotFromTheAward() {
    Limit rate = new Limit("github", 1, 500);
    desk.offer(A, 5);
    desk.submit("a", 0, 0, rate);
    AwardedTask a = desk.award(A);
    desk.submit("b", 0, 0, rate);
    desk.runs(A, a, false);
    desk.pass(900);
    assertEquals(List.of("a"), held());

    desk.runs(A, a, true);
    desk.pass(499);
    assertEquals(List.of("a"), held());
    desk.pass(1);
    assertEquals(List.of("a", "b"), held());
  }

  @Test
  void aTaskThatWasReturnedBeforeItsStartUsesNoPermit() {
    desk.offer(A, 5);
    desk.submit("a", 0, 0, new Limit("github", 1, 60_000));

    desk.giveBack(A, desk.award(A));
    desk.pass(100);

    assertEquals(2, desk.award(A).attempt());
  }

  @Test
  void theRowOfAKeyGoesWithItsLastPermit() {
    desk.offer(A, 5);
    desk.submit("a", 0, 0, TWO_A_SECOND);
    desk.end(A, desk.award(A), Outcome.SUCCESS, "");

    desk.pass(1_000);
    desk.checkpoint();

    assertEquals(0, desk.disk.size(Table.LIMITS) + desk.disk.size(Table.LIMIT_ENDS));
  }
}
