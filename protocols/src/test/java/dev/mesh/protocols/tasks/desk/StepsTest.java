package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.Orders.StepId;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Limit;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tasks whose handlers have steps and waits. */
class StepsTest {
  private static final StepCommand CHARGED = new StepCommand.Store("charge", Bytes.utf8("paid"));
  private final DeskFixture desk = new DeskFixture();

  private AwardedTask start(String id) {
    desk.offer(A, 1);
    desk.submit(id);
    return desk.award(A);
  }

  private void signal(String id, String value) {
    desk.call(
        new ContentCall.Signal(
            desk.nextCall(), id, "approved", Optional.empty(), Bytes.utf8(value)));
  }

  private Reason refusal() {
    return assertInstanceOf(Answer.Refused.class, desk.answers.get(0)).reason();
  }

  private String why(String id) {
    desk.call(new Call.Get(desk.nextCall(), id, 0));
    return assertInstanceOf(Answer.Found.class, desk.answers.get(0)).task().why().orElseThrow();
  }

  @Test
  void theNextPeerGetsTheStepsThatTheLostOneHasFinished() {
    AwardedTask award = start("t");
    desk.end(A, award, Outcome.STEP, Bytes.EMPTY, CHARGED);
    StepId stored = new StepId(new AwardId("t", award.token()), "charge", 0);
    assertEquals(List.of(stored), desk.orders.get(A.peer()).stored());
    desk.offer(B, 1);
    desk.die(A);
    desk.pass(2_000);
    desk.pass(2_000);
    desk.pass(100);
    assertEquals(
        List.of("paid"), desk.award(B).entries().stream().map(it -> it.result().asUtf8()).toList());
  }

  @Test
  void refusesTheStepOfARunThatWasReplaced() {
    AwardedTask award = start("t");
    desk.call(new Call.Cancel(desk.nextCall(), "t"));
    desk.end(A, award, Outcome.STEP, Bytes.EMPTY, CHARGED);
    assertEquals(List.of(), desk.orders.get(A.peer()).stored());
    assertEquals(List.of(new AwardId("t", award.token())), desk.orders.get(A.peer()).revoked());
  }

  @Test
  void aSleepingTaskRunsAgainAtItsTimeAndLeavesItsSlotToOthers() {
    AwardedTask award = start("t");
    desk.end(A, award, Outcome.SUSPENDED, Wait.forTime("sleep:1", 60_000).toBytes());
    assertEquals("its handler sleeps until 1970-01-12T13:47:40Z", why("t"));
    desk.submit("other");
    desk.end(A, desk.award(A), Outcome.SUCCESS, "");
    desk.changeLeader();
    desk.offer(A, 1);
    desk.pass(59_999);
    assertNull(desk.orders.get(A.peer()));
    desk.pass(1);
    assertEquals(2, desk.award(A).attempt());
  }

  @Test
  void aSignalEndsTheWaitForIt() {
    AwardedTask award = start("t");
    desk.end(A, award, Outcome.SUSPENDED, Wait.forSignal("approved").toBytes());
    assertEquals("its handler waits for the signal 'approved'", why("t"));
    signal("t", "yes");
    History history = History.of(desk.award(A).entries());
    assertEquals(
        "yes", history.find(HistoryEntry.signalName("approved")).orElseThrow().result().asUtf8());
  }

  @Test
  void aSignalThatCameEarlierEndsTheWaitAtOnce() {
    AwardedTask award = start("t");
    signal("t", "yes");
    desk.end(A, award, Outcome.SUSPENDED, Wait.forSignal("approved").toBytes());
    assertEquals(2, desk.award(A).attempt());
  }

  @Test
  void aSignalHasOneValue() {
    start("t");
    signal("t", "yes");
    signal("t", "yes");
    assertInstanceOf(Answer.Found.class, desk.answers.get(0));
    signal("t", "no");
    assertEquals(Reason.CONFLICT, refusal());
    signal("unknown", "yes");
    assertEquals(Reason.NOT_FOUND, refusal());
  }

  @Test
  void stepsDoNotTakeTheRoomOfSignals() {
    Bytes most = Bytes.wrap(new byte[History.MAX_BYTES - 1]);
    History full = History.NONE.with(new HistoryEntry("a", 0, most));
    assertFalse(full.hasRoom(EntryKind.Author.HANDLER, 1, 1, LedgerBounds.DEFAULT));
    assertTrue(full.hasRoom(EntryKind.Author.SENDER, 1, 1, LedgerBounds.DEFAULT));
  }

  @Test
  void aSleepOfDataFormat4GetsItsEntryWhenItIsOver() {
    desk.end(A, start("t"), Outcome.SUSPENDED, Wait.forTime("sleep:1", 100).toBytes());
    desk.pass(100);
    assertTrue(History.of(desk.award(A).entries()).has("sleep:1"));
  }

  @Test
  void aTaskThatWaitsLeavesItsPermitToOthers() {
    Limit one = new Limit("service", 1, 0);
    desk.offer(A, 2);
    desk.submit("t", 0, 0, one);
    AwardedTask award = desk.award(A);
    desk.submit("u", 0, 0, one);

    desk.end(A, award, Outcome.SUSPENDED, Wait.forSignal("approved").toBytes());

    assertEquals("u", desk.award(A).id());
  }

  @Test
  void theEndOfAnotherTaskEndsTheWaitForIt() {
    desk.offer(A, 2);
    desk.submit("other");
    AwardedTask other = desk.award(A);
    desk.submit("t");
    desk.end(A, desk.award(A), Outcome.SUSPENDED, Wait.forTask("run:1", "other").toBytes());
    assertEquals("its handler waits for task 'other' to end", why("t"));
    desk.end(A, other, Outcome.PERMANENT_FAILURE, "no");
    assertEquals("t", desk.award(A).id());
  }

  @Test
  void theAnswerToACancelHasTheStepsThatWereCommittedJustBefore() {
    DeskFixture busy = new DeskFixture();
    busy.offer(DeskFixture.A, 1);
    AwardedTask run = busy.start("t");
    busy.entriesPerTurn = 0;
    busy.store(run, List.of(new StepCommand.Store("charge", Bytes.utf8("done"))));
    busy.entriesPerTurn = Integer.MAX_VALUE;
    busy.call(new Call.Cancel(busy.nextCall(), "t"));
    History shown = ((Answer.Found) busy.answers.get(0)).task().record().history();
    assertTrue(shown.has("charge") && shown.has("cleanup:"), shown::toString);
  }

  @Test
  void aCancelledWorkflowKeepsStepsThatJustFitItsPreviews() {
    DeskFixture full = new DeskFixture(DeskFixture.settings(1L << 40));
    full.level = Build.LEVEL_3;
    full.offer(DeskFixture.A, 1);
    AwardedTask run = full.start("t");
    full.store(
        run,
        IntStream.range(0, LedgerBounds.DEFAULT.previews())
            .<StepCommand>mapToObj(i -> new StepCommand.Store("s" + i, Bytes.EMPTY))
            .toList());
    full.call(new Call.Cancel(full.nextCall(), "t"));

    full.call(new OperatorCall.ReadHistory(full.nextCall(), "t", 0));

    assertEquals("s0", ((Answer.History) full.answers.get(0)).entries().get(0).name());
  }
}
