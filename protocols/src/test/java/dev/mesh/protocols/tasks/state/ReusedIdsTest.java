package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A request starts an ended id again, and counts once. */
class ReusedIdsTest {

  private final StateFixture ledger = new StateFixture(LedgerBounds.DEFAULT);

  @BeforeEach
  void reachLevel5() {
    ledger.level = Build.LEVEL_5;
  }

  private Verdict start(String id, String request, String payload) {
    TaskContent content =
        TaskContent.of(StateFixture.task(Optional.empty()).readSpec(), Bytes.utf8(payload));
    return ledger.apply(it -> it.add(new Change.StartAgain(id, content, request)));
  }

  private void forgetPages(boolean withIds) {
    int next = ledger.state.ended.number() + 1;
    ledger.apply(it -> it.add(new Change.Forget(next, withIds ? next : 1)));
  }

  @ParameterizedTest
  @EnumSource(names = {"COMPLETED", "FAILED", "CANCELLED", "EXPIRED"})
  void eachTaskHandsItsRequestsOn(Status end) {
    assertEquals(Verdict.DONE, start("t", "first", "a"));
    assertEquals(Verdict.EXISTS, start("t", "joined", "a"));
    assertEquals(Verdict.CONFLICT, start("t", "next", "b"));
    forgetPages(true);
    ledger.end("t", 0, end);
    assertEquals(Verdict.DONE, start("t", "next", "b"));
    ledger.end("t", 0, end);
    ledger.restore();

    assertEquals(Verdict.REPEATED, start("t", "first", "a"));
    assertEquals(Verdict.REPEATED, start("t", "joined", "a"));
    assertEquals(Verdict.CONFLICT, start("t", "next", "c"));
    assertEquals(Verdict.STALE, start("t:earlier.0", "other", "a"));
  }

  @Test
  void aRequestOutlastsTheRecordOfItsTask() {
    start("t", "first", "a");
    ledger.end("t", 0, Status.COMPLETED);
    forgetPages(false);
    ledger.apply(it -> it.add(new Change.DropArchived("t", 0)));
    ledger.restore();

    assertEquals(Verdict.FORGOTTEN, ledger.submit("t"));
    assertEquals(Verdict.REPEATED, start("t", "first", "a"));
    assertEquals(Verdict.DONE, start("t", "next", "a"));
  }

  @Test
  void aCleanupKeepsTheIdUntilItHasCompleted() {
    long token = ledger.start("t");
    ledger.record("t", token, new StepCommand.Store("pay", Bytes.EMPTY));
    ledger.end("t", token, Status.CANCELLED);
    ledger.apply(it -> it.add(new Change.RunEnded("t", token)));
    assertEquals(Verdict.STALE, start("t", "r", "a"));
    ledger.end("t:cleanup", 0, Status.FAILED);
    assertEquals(Verdict.STALE, start("t", "r", "a"));
    ledger.apply(it -> it.add(new Change.Reopen("t:cleanup")));
    ledger.end("t:cleanup", 0, Status.COMPLETED);
    assertEquals(Verdict.DONE, start("t", "r", "a"));
  }

  private void startParent() {
    ledger.record(
        "t",
        ledger.award("t"),
        new StepCommand.StartChild(
            "child:c", "", false, StateFixture.task(Optional.empty()), Optional.empty()));
  }

  @Test
  void aFailedChildKeepsItsIdWhileItsParentCanRun() {
    ledger.submit("t");
    startParent();
    ledger.end("t:c", 0, Status.FAILED);
    assertEquals(Verdict.STALE, start("t:c", "r", "a"));
    ledger.end("t", 0, Status.COMPLETED);
    assertEquals(Verdict.DONE, start("t:c", "r", "a"));
  }

  @Test
  void theChildOfAnEarlierTaskDoesNotAnswerTheNextOne() {
    ledger.submit("t");
    startParent();
    ledger.end("t", 0, Status.FAILED);
    assertEquals(Verdict.DONE, start("t", "r", "a"));
    startParent();
    ledger.end("t:c", 0, Status.COMPLETED);
    assertEquals(List.of(), ledger.history("t", "child:"));
  }
}
