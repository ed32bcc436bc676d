package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.KindRetention.Source;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.RetentionRisk;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Redistribution;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which tasks go when space is short, and what is left of those with a named retention. */
class EarlyDeletionsTest {
  private static final long DAY = KindRetention.TYPED_MILLIS;
  private static final String PAYLOAD = "x".repeat(10_000);

  /** Ended tasks have 900,000 bytes while nothing is open, and at least 100,000. */
  private final DeskFixture desk = withEndedBytes(100_000);

  private static DeskFixture withEndedBytes(long bytes) {
    DeskFixture desk =
        new DeskFixture(
            new DeskSettings(1_000_000, 1 << 20, 60_000, 600_000, bytes, 100, 1_000, 2_000));
    desk.level = Build.LATEST_LEVEL;
    retain(desk, "order", Source.CODE, 90 * DAY);
    retain(desk, "mail", Source.TYPED, DAY);
    return desk;
  }

  private static void retain(DeskFixture desk, String kind, Source source, long millis) {
    desk.call(
        new OperatorCall.SetRetention(desk.nextCall(), new KindRetention(kind, source, millis)));
  }

  private void run(String kind, int from, int to, Outcome outcome) {
    for (int i = from; i < to; i++) {
      desk.submit(kind + i, spec().kind(kind).build(), PAYLOAD);
      desk.offer(A, 1, kind);
      AwardedTask award = desk.award(A);
      desk.offer(A, 0, kind);
      desk.end(A, award, outcome, "");
      desk.pass(1);
    }
  }

  private void addBacklog(int tasks) {
    desk.submit("backlog" + tasks, spec().kind("import").build(), PAYLOAD.repeat(tasks));
    assertInstanceOf(Answer.Taken.class, desk.answers.get(0));
    desk.pass(1);
  }

  private long kept(String kind, Counter how) {
    return desk.state.kinds().get(kind, how);
  }

  private List<RetentionRisk> risks() {
    desk.call(new ListCall.GetRisks(desk.nextCall()));
    return ((Answer.AtRisk) desk.answers.get(0)).retentions();
  }

  private Answer repeat(String id) {
    desk.submit(id, spec().kind("order").build(), PAYLOAD);
    return desk.answers.get(0);
  }

  private void assertGone(String id) {
    assertEquals(Reason.GONE, assertInstanceOf(Answer.Refused.class, repeat(id)).reason());
  }

  @Test
  void aSmallerKindWithoutANamedRetentionLosesFirst() {
    run("order", 0, 55, Outcome.SUCCESS);
    run("mail", 0, 50, Outcome.SUCCESS);

    assertEquals(55, kept("order", Counter.COMPLETED));
    assertTrue(kept("mail", Counter.COMPLETED) < 35);
    assertEquals(List.of(), risks());
  }

  @Test
  void otherKindsKeepTheirNewestResultsBesideANamedRetention() {
    run("order", 0, 100, Outcome.SUCCESS);
    run("mail", 0, 20, Outcome.SUCCESS);

    assertEquals(Call.Phase.COMPLETED, desk.view("mail19").phase());
    assertEquals(8, kept("mail", Counter.COMPLETED));
  }

  @Test
  void failedTasksWithANamedRetentionGoLastAndLeaveTheirIds() {
    run("order", 0, 6, Outcome.FAILURE);
    run("mail", 0, 10, Outcome.FAILURE);
    assertEquals(
        List.of(6L, 3L), List.of(kept("order", Counter.FAILED), kept("mail", Counter.FAILED)));

    run("order", 6, 12, Outcome.FAILURE);
    desk.pass(DAY / 2);

    assertEquals(List.of(new RetentionRisk("order", true, 3, false)), risks());
    assertGone("order0");
  }

  @Test
  void warnsBeforeABacklogTakesTheRoomAndSaysWhenItHas() {
    run("order", 0, 60, Outcome.SUCCESS);
    assertEquals(List.of(), risks());

    addBacklog(25);
    assertEquals(List.of(new RetentionRisk("order", true, 0, false)), risks());
    assertEquals(60, kept("order", Counter.COMPLETED));

    addBacklog(30);
    long deleted = 60 - kept("order", Counter.COMPLETED);
    assertTrue(deleted > 10);
    desk.restart();
    assertEquals(List.of(new RetentionRisk("order", true, deleted, false)), risks());

    desk.call(new Call.Cancel(desk.nextCall(), "backlog30"));
    assertEquals(List.of(new RetentionRisk("order", false, deleted, false)), risks());
    desk.pass(DAY);
    assertEquals(List.of(), risks());
  }

  @Test
  void anIdStaysKnownForTheWholeRetentionAndNoLonger() {
    run("order", 0, 100, Outcome.SUCCESS);
    desk.pass(89 * DAY);
    desk.restart();

    assertGone("order0");
    assertTrue(desk.state.ended().hasCompleted("order0"));

    desk.pass(DAY);
    desk.checkpoint();
    assertEquals(0, desk.disk.size(Table.DELETED_IDS) + desk.disk.size(Table.DELETED_BY_TIME));
    assertInstanceOf(Answer.Taken.class, repeat("order0"));
  }

  private Answer startAgain(String request) {
    TaskContent content = TaskContent.of(spec().kind("order").build(), Bytes.utf8(PAYLOAD));
    desk.call(new Call.Submit(desk.nextCall(), "sync", content, false, Optional.of(request)));
    return desk.answers.get(0);
  }

  @Test
  void aRequestToStartAgainStaysKnownWithItsId() {
    for (String request : List.of("first", "second")) {
      assertInstanceOf(Answer.Taken.class, startAgain(request));
      desk.call(new Call.Cancel(desk.nextCall(), "sync"));
    }
    run("order", 0, 100, Outcome.SUCCESS);
    desk.pass(DAY / 2);
    desk.restart();

    for (String request : List.of("first", "second")) {
      assertEquals(
          Reason.GONE, assertInstanceOf(Answer.Refused.class, startAgain(request)).reason());
    }
    assertInstanceOf(Answer.Taken.class, startAgain("third"));
    desk.call(new Call.Cancel(desk.nextCall(), "sync"));
    startAgain("first");
    assertEquals(Call.Phase.CANCELLED, desk.view("sync").phase());

    desk.pass(90 * DAY);
    desk.checkpoint();
    assertEquals(0, desk.disk.size(Table.DELETED_IDS));
  }

  private Answer signalOrStart(String signalId) {
    TaskContent content = TaskContent.of(spec().kind("order").build(), Bytes.utf8(PAYLOAD));
    ContentCall.Signal signal =
        new ContentCall.Signal(desk.nextCall(), "cart", "add", Optional.of(signalId), Bytes.EMPTY);
    desk.call(new ContentCall.Post(signal, "", Headers.NONE, Optional.of(content)));
    return desk.answers.get(0);
  }

  @Test
  void theSignalThatHasStartedATaskStaysKnownWithItsId() {
    signalOrStart("first");
    desk.offer(A, 1, "order");
    AwardedTask award = desk.award(A);
    desk.offer(A, 0, "order");
    desk.end(A, award, Outcome.SUCCESS, "");
    run("order", 0, 100, Outcome.SUCCESS);
    desk.pass(DAY / 2);

    assertEquals(
        Reason.GONE, assertInstanceOf(Answer.Refused.class, signalOrStart("first")).reason());
    assertInstanceOf(Answer.Posted.class, signalOrStart("second"));
    History ofNextTask = desk.view("cart").record().history();
    signalOrStart("first");
    assertEquals(ofNextTask, desk.view("cart").record().history());
  }

  @Test
  void anOperatorFreesTheIdOfADeletedTask() {
    run("order", 0, 100, Outcome.SUCCESS);
    desk.pass(DAY);
    Repair delete = new Repair(Repair.Action.DELETE, "", "", "ada", 0, false, Bytes.EMPTY);

    desk.call(new OperatorCall.RepairTask(desk.nextCall(), "order0", delete));

    assertInstanceOf(Answer.Taken.class, repeat("order0"));
    assertGone("order1");
  }

  @Test
  void theOldestIdsGoWhenTheirOwnSpaceIsFullAndTheMeshSaysSo() {
    String filler = "-".repeat(180); // so that 250 ids take more than their 100,000 bytes
    for (int i = 0; i < 400; i++) {
      desk.submit(i + filler, spec().kind("order").build(), PAYLOAD);
      desk.call(new Call.Cancel(desk.nextCall(), i + filler));
      desk.pass(1);
    }

    assertTrue(risks().get(0).hasLostIds());
    assertTrue(desk.state.ended().deletedIds().byKind().get("order").bytes() <= 100_000);
    assertGone(0 + filler); // still known like any other id
    desk.pass(DAY);
    assertGone(300 + filler);
    assertFalse(desk.state.isKnown(0 + filler));
  }

  @Test
  void aRestoreWithMoreLedgersKeepsTheIds() {
    run("order", 0, 100, Outcome.SUCCESS);
    desk.pass(DAY);

    for (int number = 0; number < 2; number++) {
      LedgerId ledger = new LedgerId(number, 2);
      LedgerState next = new LedgerState(new MemoryRows());
      new Redistribution(List.of(desk.state), next, ledger, () -> {}).run(0);

      for (int i = 0; i < 100; i++) {
        assertEquals(ledger.keeps("order" + i), next.isKnown("order" + i), "order" + i);
      }
      assertEquals(Set.of("order"), next.ended().deletions().byKind().keySet());
    }
  }
}
