package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.workflows.EarlierTasks;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A task stays readable under another id, and never runs there. */
class EarlierTasksTest {
  private final StateFixture ledger = new StateFixture(LedgerBounds.DEFAULT);

  @BeforeEach
  void reachLevel3() {
    ledger.level = Build.LEVEL_3;
  }

  private TaskRecord whole(String id) {
    return ledger.state.kept.findWhole(id).orElseThrow();
  }

  private TaskRecord keep(String id) {
    String copy = ledger.state.kept.keepEarlier(whole(id));
    ledger.restart();
    return whole(copy);
  }

  private long startWithStep(String id) {
    long token = ledger.start(id);
    ledger.record(id, token, new StepCommand.Store("pay", Bytes.utf8("paid")));
    return token;
  }

  @Test
  void keepsTheResultAndTheStepsInNoGroup() {
    ledger.end("t", startWithStep("t"), Status.COMPLETED);

    TaskRecord copy = keep("t");

    assertEquals("t:earlier.0", copy.id());
    assertEquals(whole("t").end(), copy.end());
    assertEquals("paid", copy.history().find("pay").orElseThrow().result().asUtf8());
    assertEquals(Optional.empty(), copy.content().readGroup());
    assertTrue(EarlierTasks.isEarlier(copy));
    ledger.restore();
    assertEquals(copy, whole(copy.id()));
    assertEquals(Verdict.DONE, ledger.apply(it -> it.add(new Change.DropArchived(copy.id(), 0))));
    assertFalse(ledger.state.isKnown(copy.id()));
  }

  @Test
  void keepsOpenAndFailedRunsAsCancelled() {
    long token = startWithStep("t");
    TaskRecord open = keep("t");
    ledger.end("t", token, Status.FAILED);
    TaskRecord failed = keep("t");

    assertNotEquals(open.id(), failed.id());
    assertEquals(Status.CANCELLED, open.end().orElseThrow().status());
    assertEquals(Status.CANCELLED, failed.end().orElseThrow().status());
    assertEquals("of t", failed.tries().notes().get(0).text());
    assertEquals(Verdict.STALE, ledger.apply(it -> it.add(new Change.Reopen(failed.id()))));
  }

  @Test
  void keepsTheCleanupOfATaskWithALongId() {
    String id = "t".repeat(220);
    ledger.end(id, startWithStep(id), Status.CANCELLED);
    ledger.end(id + ":cleanup", 0, Status.COMPLETED);

    TaskRecord copy = keep(id);

    String cleanup = copy.history().find(EntryKind.CLEANUP).orElseThrow().result().asUtf8();
    assertEquals("t".repeat(200) + ":earlier.0:cleanup", cleanup);
    assertEquals(
        copy.id(), whole(cleanup).history().find(EntryKind.CANCEL).orElseThrow().result().asUtf8());
  }
}
