package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer.Found;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Answer.Refused;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DependenciesTest {
  private final DeskFixture desk = new DeskFixture();

  private String why(String id) {
    desk.call(new Call.Get(desk.nextCall(), id, 0));
    return assertInstanceOf(Found.class, desk.answers.get(0)).task().why().orElseThrow();
  }

  private TaskRecord ended(String id) {
    return desk.view(id).record();
  }

  private static String error(TaskRecord task) {
    return task.end().orElseThrow().output().asUtf8();
  }

  private Refused refusal() {
    return assertInstanceOf(Refused.class, desk.answers.get(0));
  }

  @Test
  void startsATaskWhenAllItsPredecessorsHaveCompleted() {
    desk.offer(A, 3);
    desk.submit("a");
    AwardedTask a = desk.award(A);
    desk.submit("b");
    AwardedTask b = desk.award(A);
    desk.submitAfter("t", "a", "b");
    assertEquals("it waits for tasks 'a', 'b' to complete", why("t"));
    desk.end(A, a, Outcome.SUCCESS, "");
    assertEquals("it waits for task 'b' to complete", why("t"));
    desk.end(A, b, Outcome.SUCCESS, "");
    assertEquals("t", desk.award(A).id());
  }

  @Test
  void awardsATaskOnceWhenItsPredecessorsEndTogether() {
    desk.offer(A, 2);
    desk.submit("a");
    AwardedTask a = desk.award(A);
    desk.submit("b");
    AwardedTask b = desk.award(A);
    desk.submitAfter("t", "a", "b");
    desk.offer(B, 2);
    desk.complete(A, a, b);
    long awards = desk.orders.values().stream().mapToLong(it -> it.awards().size()).sum();
    assertEquals(1, awards);
  }

  @Test
  void aNewLeaderKeepsATaskBlocked() {
    desk.offer(A, 2);
    desk.submit("a");
    AwardedTask a = desk.award(A);
    desk.submitAfter("t", "a");
    desk.changeLeader();
    desk.offer(A, 2);
    assertFalse(desk.state.openTask("t").orElseThrow().isHeld());
    desk.end(A, a, Outcome.SUCCESS, "");
    assertEquals("t", desk.award(A).id());
  }

  @Test
  void failsTheTasksBehindAFailedOneWithoutARun() {
    desk.offer(A, 1);
    desk.submit("a");
    AwardedTask a = desk.award(A);
    desk.submitAfter("b", "a");
    desk.submitAfter("c", "b");
    desk.end(A, a, Outcome.FAILURE, "broken");
    assertTrue(error(ended("b")).contains("task 'a', which it waits for, did not complete"));
    assertTrue(error(ended("c")).contains("task 'b'"));
    desk.submitAfter("late", "a");
    assertEquals(Status.FAILED, ended("late").end().orElseThrow().status());
    assertEquals(Optional.empty(), ended("b").award());
  }

  @Test
  void runsAfterAFailureIfTheSubmitterHasChosenThat() {
    desk.submit("a");
    desk.submitAfterAny("t", "a");
    assertEquals("it waits for task 'a' to end", why("t"));
    desk.call(new Call.Cancel(desk.nextCall(), "a"));
    desk.offer(A, 1);
    assertEquals("t", desk.award(A).id());
  }

  @Test
  void aRetriedTaskWaitsAgainForItsRetriedPredecessor() {
    desk.offer(A, 1);
    desk.submit("a");
    AwardedTask first = desk.award(A);
    desk.submitAfter("t", "a");
    desk.end(A, first, Outcome.FAILURE, "broken");
    desk.retry("a");
    AwardedTask second = desk.award(A);
    desk.retry("t");
    assertEquals("it waits for task 'a' to complete", why("t"));
    desk.end(A, second, Outcome.SUCCESS, "");
    assertEquals("t", desk.award(A).id());
  }

  @Test
  void refusesATaskAndNamesItsMissingPredecessor() {
    desk.submit("a");
    desk.submitAfter("t", "a", "b");
    assertEquals(Reason.NO_PREDECESSOR, refusal().reason());
    assertTrue(refusal().message().endsWith("submit 'b' first"), refusal().message());
    desk.submitAfter("t", "t");
    assertEquals(Reason.NO_PREDECESSOR, refusal().reason());
  }

  @Test
  void remembersAcrossARestartWhetherATaskHasCompleted() {
    desk.offer(A, 1);
    desk.submit("good");
    desk.end(A, desk.award(A), Outcome.SUCCESS, "");
    desk.submit("bad");
    desk.end(A, desk.award(A), Outcome.FAILURE, "");
    desk.restart();
    desk.submitAfter("runs", "good");
    desk.submitAfter("fails", "bad");

    assertEquals(Call.Phase.QUEUED, desk.view("runs").phase());
    assertEquals(Call.Phase.FAILED, desk.view("fails").phase());
  }

  @Test
  void aFailedSuccessorLeavesNoSharedResultBehind() {
    desk.offer(A, 2);
    AwardedTask fails = desk.start("fails");
    AwardedTask completes = desk.start("completes");
    desk.submitAfter("successor", "fails", "completes");
    desk.end(A, fails, Outcome.PERMANENT_FAILURE, "no");
    desk.end(A, completes, Outcome.SUCCESS, "x".repeat(1_000));

    desk.pass(2 * DeskFixture.SETTINGS.failedRetentionMillis());
    desk.checkpoint();

    assertEquals(0, desk.disk.size(Table.SHARED));
  }
}
