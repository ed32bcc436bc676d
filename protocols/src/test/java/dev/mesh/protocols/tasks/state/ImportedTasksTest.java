package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.table.Failures;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tasks from data format 4, from a migration and from a restore go on where they were. */
class ImportedTasksTest {
  private final StateFixture ledger = new StateFixture(StateFixture.SMALL);

  private void submitOld(String id, String... after) {
    ledger.applyUnstamped(it ->
        it.add(
            new Change.Submit(id, StateFixture.task(Optional.empty(), after), Optional.empty())));
  }

  private void endOld(String id, Status how) {
    ledger.applyUnstamped(
        it -> it.add(new Change.End(id, 0, new End(how, Bytes.utf8("old"), 0, ledger.wall()))));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void successorsOfFormat4FindTheirPredecessorsInLots(int level) {
    ledger.level = level;
    List.of("forgotten", "done", "open").forEach(this::submitOld);
    List<String> ids = IntStream.range(0, 9).mapToObj(i -> "t" + i).toList();
    ids.forEach(it -> submitOld(it, "forgotten", "done", "open"));
    submitOld("cancelled", "open");
    endOld("cancelled", Status.CANCELLED);
    endOld("forgotten", Status.COMPLETED);
    ledger.applyUnstamped(it -> it.add(new Change.Forget(2, 2)));
    endOld("done", Status.COMPLETED);
    ledger.restart();
    assertEquals(9, ledger.disk.size(Table.UNLINKED));

    ledger.apply(it -> it.add(new Change.Sweep()));
    ledger.restart();
    assertEquals(level == 1 ? 5 : 7, ledger.disk.size(Table.UNLINKED));
    ledger.finishWork();

    for (String id : ids) {
      assertEquals(List.of("open"), ledger.row(id).waits().tasks());
      assertEquals(Optional.empty(), ledger.row(id).waits().failed());
      assertEquals(List.of("after:done=old"), ledger.history(id, "after:"));
    }
    ledger.end("open", ledger.award("open"), Status.COMPLETED);
    ledger.finishWork();
    ids.forEach(ledger::award);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aParentOfFormat4WaitsForItsChildAndTakesItAlongWhenItIsCancelled(int level) {
    ledger.level = level;
    List.of("p", "p:1").forEach(this::submitOld);
    ledger.applyUnstamped(it -> it.add(new Change.Award("p", StateFixture.WORKER)));
    ledger.applyUnstamped(
        it -> it.add(new Change.Suspend("p", 1, Wait.forTask("run:1", "p:1"), Long.MAX_VALUE)));
    ledger.finishWork();
    assertEquals(Verdict.STALE, ledger.tryAward("p"));
    assertEquals(List.of("upgraded:="), ledger.history("p", ""));

    ledger.end("p", 0, Status.CANCELLED);

    assertTrue(ledger.row("p:1").isAbandoned());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aRestoredSuccessorWatchesAgainAndKeepsItsSharedResults(int level) {
    ledger.level = level;
    Bytes large = Bytes.wrap(new byte[1_000]);
    long token = ledger.start("done");
    ledger.start("held");
    ledger.submit("t", "done", "held");
    ledger.apply(it ->
        it.add(new Change.End("done", token, new End(Status.COMPLETED, large, 0, ledger.wall()))));
    ledger.end("failed", ledger.start("failed"), Status.FAILED);
    TaskGroup group = ledger.state.group("g").orElseThrow().endingOn(0);

    ledger.restore();
    ledger.now += StateFixture.OFFSET;
    ledger.finishWork();

    assertEquals(group, ledger.state.group("g").orElseThrow().endingOn(0));
    assertEquals(1, ledger.state.failures().oldest(10).size());
    ledger.end("held", ledger.award("held"), Status.COMPLETED);
    ledger.award("t");
    List<HistoryEntry> steps = ledger.state.awardOf(ledger.row("t").record()).entries();
    assertEquals(
        List.of(large, Bytes.utf8("of held")), steps.stream().map(HistoryEntry::result).toList());
  }

  @Test
  void aMigrationKeepsTheLatestRecordOfEachTask() {
    StateFixture old = new StateFixture(StateFixture.SMALL);
    old.submit("retried", new Limit("key", 1, 0));
    old.end("retried", old.award("retried"), Status.FAILED);
    old.end("failed", old.start("failed"), Status.FAILED);
    LedgerImport target = new LedgerImport(ledger.state, () -> ledger.disk.store(ledger.state));
    target.begin(10, 20, ledger.wall(), List.of());
    target.addGroup("g", new TaskGroup(1, 0, 1, 0, 0, 1));
    List.of("retried", "failed", "failed")
        .forEach(it -> target.addEnded(old.row(it).record(), ledger.wall()));
    old.apply(it -> it.add(new Change.Reopen("retried")));
    target.addOpen(old.row("retried").record());

    target.store();
    ledger.restart();

    assertEquals(1, ledger.state.kinds().total(Counter.FAILED));
    assertEquals(1, ledger.state.group("g").orElseThrow().open());
    assertEquals(21, ledger.award("retried"));
  }

  @Test
  void aDiscardedTaskLetsGoOfItsPredecessorsAndTheirResults() {
    long token = ledger.start("done");
    ledger.start("open");
    ledger.submit("t", "done", "open");
    End end = new End(Status.COMPLETED, Bytes.wrap(new byte[1_000]), 0, ledger.wall());
    ledger.apply(it -> it.add(new Change.End("done", token, end)));
    ledger.end("failed", ledger.start("failed"), Status.FAILED);

    Bytes empty = new LedgerEntry(0).toBytes(ledger.state.stamp(), ledger.ledger);
    ledger.state.apply(empty, ledger.level, List.of("t", "failed"));
    ledger.restart();

    assertEquals(0, ledger.disk.size(Table.SHARED) + ledger.disk.size(Table.WATCHERS));
    assertEquals(
        ledger.row("t").record().bytes() + ledger.row("failed").record().bytes(),
        ledger.state.failures().oldest(10).stream().mapToLong(Failures.Failure::bytes).sum());
  }
}
