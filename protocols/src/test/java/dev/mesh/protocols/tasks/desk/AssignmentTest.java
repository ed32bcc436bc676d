package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.worker.Worker;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the award of a waiting task to a named peer. */
class AssignmentTest {
  private final DeskFixture desk = new DeskFixture();

  private Answer assign(String id, WorkerId worker) {
    desk.call(new WorkerCall.Assign(desk.nextCall(), id, worker.peer()));
    return desk.answers.get(0);
  }

  private void assertRefused(Answer answer, String reason) {
    String message = assertInstanceOf(Answer.Refused.class, answer).message();
    assertTrue(message.contains(reason), message);
  }

  @Test
  void aBusyPeerGetsTheTaskAndNoIdlePeerTakesItAway() {
    desk.offer(A, 1);
    desk.submit("first");
    desk.submit("t");

    assign("t", A);
    AwardedTask award = desk.award(A);
    assertEquals("t", award.id());

    desk.offer(B, 1);
    desk.runs(A, award, false);
    assertTrue(desk.orders.values().stream().allMatch(orders -> orders.recalled().isEmpty()));
  }

  @Test
  void aTaskThatHasAWorkerStaysThere() {
    desk.offer(A, 1);
    desk.submit("t");
    desk.offer(B, 1);
    Answer.Found found = assertInstanceOf(Answer.Found.class, assign("t", B));
    assertEquals(A, found.task().record().award().orElseThrow().worker());
  }

  @Test
  void refusesAPeerWithoutTheHandler() {
    desk.offer(A, 1, "other");
    desk.submit("t");
    assertRefused(assign("t", A), "no handler for kind 'work'");
  }

  @Test
  void doesNotOverrulePredecessorsAndLimits() {
    Limit one = new Limit("key", 1, 0);
    desk.offer(A, 4);
    desk.submit("first", 0, 0, one);
    desk.submit("limited", 0, 0, one);
    desk.submitAfter("later", "first");
    assertRefused(assign("limited", A), "limit 'key'");
    assertRefused(assign("later", A), "waits for task 'first'");
  }

  @Test
  void doesNotOverruleAPause() {
    desk.offer(A, 1);
    desk.call(new OperatorCall.SetPaused(desk.nextCall(), "work", true));
    desk.submit("t");

    assertRefused(assign("t", A), "kind 'work' is paused");
  }

  @Test
  void aWorkerWhoseAwardWasLostIsAskedForItsLoad() {
    Worker worker = new Worker(A, 1, 1 << 20, 1);
    desk.offer(A, 1);
    worker.receive(0, desk.orders.get(A.peer()), run -> false, 0);
    desk.start("lost");
    desk.call(new Call.Cancel(desk.nextCall(), "lost"));
    desk.submit("next");
    assertEquals(Optional.empty(), worker.report(0, 0));

    IntStream.range(0, 5).forEach(i -> desk.pass(1_000));
    worker.receive(0, desk.orders.get(A.peer()), run -> false, 5_000);

    WorkerReport report = worker.report(0, 5_000).orElseThrow();
    assertEquals(0, report.held());
    assertEquals(1, report.awardsSeen());
  }
}
