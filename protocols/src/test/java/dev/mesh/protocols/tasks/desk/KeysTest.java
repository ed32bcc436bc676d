package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.KeyView;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The rules for keys that need a peer's worker, or that are about cost. {@code TaskSimulationTest}
 * has the others.
 */
class KeysTest {

  private static final WorkerId A = DeskFixture.A;

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1L << 40));

  private void submit(String name) {
    desk.submit("k~" + name, DeskFixture.spec().key("k").build(), "");
  }

  private static StepCommand state(String value) {
    return new StepCommand.Store(EntryKind.NEXT_KEY_STATE.entry(), Bytes.utf8(value));
  }

  @Test
  void aBusyKeyTakesOneEntryForEachTask() {
    desk.offer(A, 4);
    desk.entriesPerTurn = 1;
    submit("1");
    AwardedTask first = desk.award(A);
    submit("2");
    desk.end(A, first, Outcome.SUCCESS, Bytes.EMPTY, state("one"));
    assertEquals("k~2", desk.award(A).id());
    assertEquals(
        "one", desk.history(desk.award(A)).find(EntryKind.KEY).orElseThrow().result().asUtf8());
  }

  private void receiveSubmission(String name, boolean untilEnd) {
    TaskContent content = TaskContent.of(DeskFixture.spec().key("k").build(), Bytes.EMPTY);
    desk.receive(new Call.Submit(desk.nextCall(), "k~" + name, content, untilEnd));
  }

  @Test
  void anAwaitedTaskBehindABacklogWaitsAMomentForAnotherChange() {
    submit("1");
    receiveSubmission("2", true);
    assertFalse(desk.desk.canLinger());
    desk.turn();
    receiveSubmission("3", true);
    assertTrue(desk.desk.takeEntry(Drafts.LINGER_NANOS - 1).isEmpty());
    assertTrue(desk.desk.takeEntry(Drafts.LINGER_NANOS).isPresent());
    receiveSubmission("4", true);
    receiveSubmission("5", false);
    assertTrue(desk.desk.takeEntry(0).isPresent());
    for (int count = 1; count <= 16; count++) {
      receiveSubmission("more-" + count, true);
      assertEquals(count == 16, desk.desk.takeEntry(0).isPresent());
    }
  }

  @Test
  void tomorrowsTaskDoesNotBlockTodays() {
    desk.offer(A, 4);
    desk.submit(
        "k~tomorrow", DeskFixture.spec().key("k").notBefore(desk.now + 86_400_000).build(), "");
    desk.submit("k~behind", DeskFixture.spec().key("k").after("k~tomorrow").build(), "");
    submit("today");
    desk.complete(A, desk.award(A));
    desk.pass(86_400_000);
    assertEquals("k~tomorrow", desk.award(A).id());
    desk.complete(A, desk.award(A));
    assertEquals("k~behind", desk.award(A).id());
  }

  @Test
  void retentionSparesAFailedHeadUntilItIsSkipped() {
    desk.offer(A, 4);
    submit("1");
    desk.end(A, desk.award(A), Outcome.FAILURE, "down");
    submit("2");
    desk.pass(10_000_000);
    desk.pass(10_000_000);
    desk.restart();
    assertEquals(
        "its key 'k' is blocked by the failed task 'k~1'; retry or skip that task",
        desk.view("k~2").why().orElseThrow());
    desk.offer(A, 4);
    desk.call(new KeyCall.Skip(desk.nextCall(), "k~1"));
    assertEquals("k~2", desk.award(A).id());
    desk.retry("k~1");
    assertEquals(Answer.Reason.CONFLICT, ((Answer.Refused) desk.answers.get(0)).reason());
    desk.pass(1);
    assertEquals(Optional.empty(), desk.state.find("k~1"));
  }

  @Test
  void idleKeysCostTheLeaderNothing() {
    desk.offer(A, 4);
    for (int i = 0; i < 200; i++) {
      desk.submit("k" + i + "~1", DeskFixture.spec().key("k" + i).build(), "");
      desk.end(A, desk.award(A), Outcome.SUCCESS, Bytes.EMPTY, state(i % 2 == 0 ? "x" : ""));
    }
    desk.restart();
    assertEquals(
        List.of(100, 0), List.of(desk.disk.size(Table.KEY_STATES), desk.disk.size(Table.KEYS)));
    long reads = desk.disk.reads;
    desk.pass(1_000);
    assertTrue(desk.disk.reads - reads < 10);
  }

  @Test
  void noTaskStartsOnceTheCancelOfItsGroupHasTakenAnEarlierOne() {
    desk.level = Build.LEVEL_3;
    desk.offer(A, 4);
    for (int i = 0; i < 8_000; i++) { // the cancel goes by the ids, in lots
      desk.submit(
          i == 0 ? "k~0" : "k~" + (20_000 - i), DeskFixture.spec().key("k").group("g").build(), "");
    }
    AwardedTask first = desk.state.awardOf(desk.state.heldTasks().get(0));
    desk.entriesPerTurn = 2;
    desk.call(new Call.CancelGroup(desk.nextCall(), "g"));
    desk.entriesPerTurn = 1;
    desk.complete(A, first);
    while (desk.state.kinds().openTasks() > 0) {
      assertEquals(List.of(), desk.state.heldTasks());
      desk.pass(30_000);
    }
  }

  @Test
  void noTaskOvertakesOneWhoseTimeHasJustCome() {
    desk.level = Build.LEVEL_3;
    TaskSpec timed = DeskFixture.spec().key("k").notBefore(desk.now + 100).build();
    desk.submit("k~1", timed, "");
    desk.submit("k~2", timed, "");
    desk.now += 100;
    desk.submit("k~3", timed, "");
    submit("4");
    KeyView key = desk.state.keys().view("k", desk.state.stamp());
    assertEquals(Optional.of("k~1"), key.head());
    assertEquals(List.of("k~2", "k~3", "k~4"), key.next());
  }

  @Test
  void aTaskWhosePredecessorHasEndedKeepsItsPlaceInABatch() {
    desk.level = Build.LEVEL_3;
    desk.offer(A, 1);
    desk.complete(A, desk.start("done"));
    TaskSpec behind = DeskFixture.spec().key("k").after("done").build();
    desk.receive(
        new Call.Submit(desk.nextCall(), "k~1", TaskContent.of(behind, Bytes.EMPTY), false));
    submit("2");
    assertEquals(Optional.of("k~1"), desk.state.keys().head("k"));
  }

  @Test
  void aTaskThatNeverRunsGivesTheStateNoTimeToLive() {
    desk.level = Build.LEVEL_3;
    desk.offer(A, 1);
    submit("1");
    desk.end(A, desk.award(A), Outcome.SUCCESS, Bytes.EMPTY, state("one"));
    Serial fleeting =
        new Serial("k", Serial.Mode.QUEUE, 1_000, Serial.DEFAULT_WAIT_MILLIS, Optional.empty());
    desk.submit("k~2", DeskFixture.spec().kind("other").key(fleeting).build(), "");
    desk.call(new Call.Cancel(desk.nextCall(), "k~2"));
    desk.pass(2_000);
    assertEquals("one", desk.state.keys().state("k").asUtf8());
  }

  @Test
  void aRestoreDoesNotStartAForgottenChildAgainThatStillCleansUp() {
    desk.level = Build.LEVEL_3;
    desk.offer(A, 1);
    TaskSpec spec = DeskFixture.spec().key("k").build();
    Serial called =
        spec.serial()
            .orElseThrow()
            .calledBy(new Serial.Caller("p:child", true, List.of(), false, false));
    Letter start =
        new Letter.Start(
            "k~child",
            TaskContent.of(spec.with(spec.queueing().with(called)), Bytes.EMPTY),
            Optional.empty());
    desk.call(new Call.Deliver(desk.nextCall(), new Letter.Batch(1, 1, List.of(start))));
    desk.end(A, desk.award(A), Outcome.SUSPENDED, History.Wait.forSignal("go").toBytes());
    desk.call(new Call.Cancel(desk.nextCall(), "k~child"));
    desk.end(A, desk.award(A), Outcome.SUSPENDED, History.Wait.forSignal("undo").toBytes());
    desk.pass(10_000_000);
    assertFalse(desk.state.isKnown("k~child"));

    desk.call(new Call.Deliver(desk.nextCall(), new Letter.Batch(1, 2, List.of(start))));

    assertFalse(desk.state.isKnown("k~child"), "the child is started again");
  }

  @ParameterizedTest
  @EnumSource(Compat.class)
  void onlyAChildOf04GivesUpItsWaitForAKeyAfterAMinute(Compat compat) {
    desk.level = Build.LEVEL_4;
    desk.call(new OperatorCall.SetCompat(desk.nextCall(), "work", compat));
    desk.offer(A, 1);
    desk.submit("k~busy", DeskFixture.spec().kind("other").key("k").build(), "");
    desk.submit("p~parent", DeskFixture.spec().key("p").build(), "");
    desk.end(
        A,
        desk.award(A),
        Outcome.SUSPENDED,
        History.Wait.forSignal("go").toBytes(),
        DeskFixture.child("c", DeskFixture.spec().key("k"), 0));
    desk.pass(Serial.DEFAULT_WAIT_MILLIS + 1_000);
    desk.pass(1_000);
    assertEquals(
        compat == Compat.RELEASE_04 ? 0 : 1,
        desk.state.keys().view("k", desk.state.stamp()).next().size());
  }
}
