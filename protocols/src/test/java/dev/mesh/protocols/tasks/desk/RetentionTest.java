package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.KindRetention.Source;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what is kept of ended tasks, and that no outcome depends on it. */
@Tag("lane2")
class RetentionTest {
  private static final long RETENTION = DeskFixture.SETTINGS.retentionMillis();
  private static final long FAILED_RETENTION = DeskFixture.SETTINGS.failedRetentionMillis();

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(64 << 20));

  private void run(String id, Outcome outcome, String output) {
    desk.offer(A, 1);
    assertEquals(id, desk.award(A).id());
    AwardedTask award = desk.award(A);
    desk.offer(A, 0);
    desk.end(A, award, outcome, output);
  }

  private Reason refusalOf(String id) {
    desk.call(new Call.Get(desk.nextCall(), id, 0));
    return assertInstanceOf(Answer.Refused.class, desk.answers.get(0)).reason();
  }

  @Test
  void keepsAFailedTaskWithItsPayloadAndGroupLongerThanOthers() {
    desk.submit("bad", spec().group("g").build(), "x".repeat(9_000));
    run("bad", Outcome.FAILURE, "broken");
    desk.submit("good", spec().build(), "small");
    run("good", Outcome.SUCCESS, "");
    assertEquals("small", desk.view("good").record().content().payload().asUtf8());
    desk.restart();

    desk.pass(FAILED_RETENTION - 1);
    assertEquals(Reason.NOT_FOUND, refusalOf("good"));
    assertEquals(9_000, desk.view("bad").record().content().payload().length());
    assertEquals(1, desk.state.group("g").orElseThrow().failed());
    assertEquals(1, desk.counts("work").counts().get(Counter.FAILED));
    assertEquals(0, desk.counts("work").counts().get(Counter.COMPLETED));
    assertEquals(1, desk.counts("work").counts().get(Counter.COMPLETED_TOTAL));

    desk.pass(1);
    desk.checkpoint();
    assertEquals(Reason.NOT_FOUND, refusalOf("bad"));
    assertEquals(desk.disk.size(Table.COUNTERS), desk.disk.rows.size());
  }

  @Test
  void dropsTheOldestFailedTasksWhenTheirSpaceIsUsedUpAndSaysSo() {
    for (int i = 0; i < 12; i++) {
      desk.submit("t" + i, spec().build(), "x".repeat(100_000));
      run("t" + i, Outcome.FAILURE, "");
      desk.pass(1_000);
    }

    assertEquals(Reason.GONE, refusalOf("t1"));
    assertEquals(Phase.FAILED, desk.view("t2").phase());
    desk.counts("work");
    assertEquals(
        new Answer.Retention(RETENTION, 11_000, 2 * RETENTION),
        ((Answer.Counted) desk.answers.get(0)).retention());
  }

  private Call setting(Source source, long millis) {
    return new OperatorCall.SetRetention(
        desk.nextCall(), new KindRetention("work", source, millis));
  }

  private long retentionOfKind() {
    return desk.state.kept().retentions().millisOf("work", RETENTION);
  }

  @Test
  void aDefaultNeverReplacesANamedRetention() {
    long named = 10 * KindRetention.TYPED_MILLIS;
    desk.receive(setting(Source.CODE, named));
    desk.call(setting(Source.TYPED, KindRetention.TYPED_MILLIS));
    assertEquals(named, retentionOfKind());

    desk.restart();
    desk.call(setting(Source.TYPED, KindRetention.TYPED_MILLIS));
    assertInstanceOf(Answer.Taken.class, desk.answers.get(0));
    assertEquals(named, retentionOfKind());

    desk.call(setting(Source.CODE, 5_000));
    assertEquals(5_000, retentionOfKind());
  }

  @Test
  void failedTasksStayForTheLongerRetentionOfTheirKindAndHoldUpNoOthers() {
    desk.call(setting(Source.CODE, 3 * FAILED_RETENTION));
    int moreThanALot = desk.state.bounds().lot() + 1;
    for (int i = 0; i < moreThanALot; i++) {
      desk.submit("kept" + i, spec().build(), "");
      run("kept" + i, Outcome.FAILURE, "");
    }
    desk.submit("other", spec().kind("other").build(), "");
    desk.offer(A, 1, "other");
    desk.end(A, desk.award(A), Outcome.FAILURE, "");

    desk.pass(2 * FAILED_RETENTION);
    desk.pass(1_000);
    assertEquals(Reason.NOT_FOUND, refusalOf("other"));
    assertEquals(moreThanALot, desk.counts("work").counts().get(Counter.FAILED));

    desk.pass(FAILED_RETENTION);
    assertEquals(List.of(), desk.state.failures().oldest(1));
  }

  @Test
  void aRetriedTaskKnowsThatItsForgottenPredecessorHasCompleted() {
    desk.submit("a");
    desk.submitAfter("b", "a");
    run("a", Outcome.FAILURE, "broken");
    desk.retry("a");
    run("a", Outcome.SUCCESS, "");
    desk.pass(3 * RETENTION);
    assertFalse(desk.state.isKnown("a"));

    desk.retry("b");

    run("b", Outcome.SUCCESS, "");
  }

  @Test
  void aRetriedTaskNeverTakesAForgottenPredecessorForCompleted() {
    desk.submit("a");
    desk.submitAfter("b", "a");
    desk.call(new Call.Cancel(desk.nextCall(), "a"));
    desk.pass(3 * RETENTION);
    desk.offer(A, 1);

    desk.retry("b");

    assertEquals(Phase.FAILED, desk.view("b").phase());
    assertEquals(Optional.empty(), desk.view("b").record().award());
  }

  @Test
  void aParentHasItsOwnCopyOfItsChildsResult() {
    desk.offer(A, 1);
    desk.submit("p");
    AwardedTask parent = desk.award(A);
    desk.offer(A, 0);
    desk.submit("p:1");
    desk.end(A, parent, Outcome.SUSPENDED, Wait.forTask("run:1", "p:1").toBytes());
    run("p:1", Outcome.SUCCESS, "42");
    desk.pass(3 * RETENTION);

    desk.offer(A, 1);

    assertEquals(
        "42", History.of(desk.award(A).entries()).find("run:1").orElseThrow().result().asUtf8());
  }

  @Test
  void aNotificationHasItsOwnCopyOfTheEnd() {
    desk.submit("t");
    desk.submit("t:notify", spec().kind("notify").afterAny("t").build(), "");
    run("t", Outcome.SUCCESS, "");
    desk.pass(3 * RETENTION);

    desk.offer(A, 1, "notify");

    assertEquals(
        "{\"id\":\"t\",\"kind\":\"work\",\"status\":\"completed\"}",
        History.of(desk.award(A).entries()).find("body").orElseThrow().result().asUtf8());
  }
}
