package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.child;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskFaultException;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests what follows when a rule throws. */
class FaultsTest {
  /** No peer sends this: the rule for timers cannot read the entry of such a child. */
  private static final List<StepCommand> POISON =
      List.of(new StepCommand.RefuseChild("timer:x", "any", "no"));

  private final DeskFixture desk = new DeskFixture();

  private String errorOf(String id) {
    return desk.view(id).record().end().orElseThrow().output().asUtf8();
  }

  @Test
  void aRuleOfTheStateNamesItsTaskAndAllGoesOnWithoutThatTask() {
    desk.offer(A, 2);
    AwardedTask parent = desk.start("p");
    desk.store(parent, List.of(child("bad", spec(), 2_000)));
    AwardedTask bad = desk.award(A);
    desk.submitAfter("next", "p:bad");
    desk.checkpoint();
    LedgerEntry entry = new LedgerEntry(64);
    entry.add(
        new Change.CarryOut(
            "p", parent.token(), List.of(new StepCommand.Store("kept", Bytes.EMPTY))));
    entry.add(new Change.CarryOut("p:bad", bad.token(), POISON));
    Bytes stuck = entry.toBytes(desk.state.stamp(), LedgerId.ONLY);

    TaskFaultException fault =
        assertThrows(TaskFaultException.class, () -> desk.state.apply(stuck));
    desk.state = new LedgerState(desk.disk);
    desk.state.apply(stuck, 2, fault.task().stream().toList());
    desk.restart();
    desk.pass(0);

    assertEquals(Optional.of("p:bad"), fault.task());
    assertTrue(errorOf("p:bad").startsWith("an operator has discarded"));
    assertTrue(errorOf("next").contains("'p:bad'"));
    History history = desk.state.openTask("p").orElseThrow().history();
    assertTrue(history.has("kept") && history.hasOutcome("child:bad"));
    desk.retry("p:bad");
    assertEquals(Reason.INVALID, ((Answer.Refused) desk.answers.get(0)).reason());
  }

  @Test
  void aDiscardedSubmissionKeepsItsId() {
    LedgerEntry entry = new LedgerEntry(64);
    entry.add(
        new Change.Submit(
            "bad", TaskContent.of(spec().build(), Bytes.EMPTY), Optional.empty(), true));

    desk.state.apply(entry.toBytes(desk.state.stamp(), LedgerId.ONLY), 2, List.of("bad"));
    desk.submit("bad");

    assertEquals(Reason.CONFLICT, ((Answer.Refused) desk.answers.get(0)).reason());
    assertTrue(errorOf("bad").startsWith("an operator has discarded"));
  }

  @Test
  void aRetryBehindADiscardDoesNotRunTheTaskWithoutItsPayload() {
    desk.submit("bad");
    LedgerEntry retry = new LedgerEntry(64);
    retry.add(new Change.Reopen("bad"));

    desk.state.apply(
        new LedgerEntry(0).toBytes(desk.state.stamp(), LedgerId.ONLY),
        Build.LEVEL_3,
        List.of("bad"));
    desk.state.apply(retry.toBytes(desk.state.stamp(), LedgerId.ONLY));

    assertTrue(errorOf("bad").startsWith("an operator has discarded"));
  }

  @Test
  void aRuleOfTheLeaderFailsOnlyItsTask() {
    desk.offer(A, 1);
    AwardedTask bad = desk.start("bad");
    desk.submit("good");

    assertThrows(TaskFaultException.class, () -> desk.end(A, bad, Outcome.SUSPENDED, "no wait"));
    desk.pass(0);

    assertEquals("good", desk.award(A).id());
    assertEquals(1, desk.orders.get(A.peer()).confirmed().size());
    assertTrue(errorOf("bad").startsWith("the mesh's own program is at fault"));
  }
}
