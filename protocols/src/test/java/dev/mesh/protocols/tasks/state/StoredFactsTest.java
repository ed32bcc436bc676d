package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a ledger knows is the same after a restart, and after a restore on another clock. */
class StoredFactsTest {
  private static final StepCommand STEP = new StepCommand.Store("step", Bytes.EMPTY);

  private final StateFixture ledger = new StateFixture(StateFixture.SMALL);

  private void complete(String id, int resultBytes) {
    End end = new End(Status.COMPLETED, Bytes.utf8(id.repeat(resultBytes)), 0, ledger.wall());
    long token = ledger.award(id);
    ledger.apply(it -> it.add(new Change.End(id, token, end)));
    ledger.finishWork();
  }

  private long count(Counter counter) {
    return ledger.state.kinds().get("work", counter);
  }

  @Test
  void theTimeOfTheLastDroppedFailureOutlastsARestart() {
    ledger.end("t", ledger.start("t"), Status.FAILED);
    long order = ledger.row("t").record().order();
    ledger.apply(it -> it.add(new Change.DropFailed("t", order)));

    ledger.restart();

    assertEquals(ledger.now, ledger.state.failures.droppedUpTo());
  }

  @ParameterizedTest
  @CsvSource({"-1, false", "0, true"})
  void aResultIsStoredUpToTheBoundAlsoAfterARestart(long slack, boolean isStored) {
    ledger.submit("a");
    ledger.submit("next", "a");
    long open = ledger.row("next").record().bytes();
    ledger.apply(it -> it.add(new Change.BoundResults(open + 10_000 + slack)));
    ledger.restart();

    complete("a", 10_000);

    assertEquals(isStored, ledger.row("next").record().history().sharedBytes() > 0);
  }

  @Test
  void theLastSharerTakesAResultAway() {
    ledger.submit("a");
    List.of("x", "y").forEach(it -> ledger.submit(it, "a"));
    complete("a", 10_000);
    ledger.record("x", ledger.award("x"), STEP);

    List.of("x", "y").forEach(it -> ledger.end(it, 0, Status.CANCELLED));
    ledger.restart();
    assertEquals(1, ledger.disk.size(Table.SHARED), "the clean-up needs the result");
    ledger.end("x:cleanup", 0, Status.CANCELLED);
    ledger.restart();

    assertEquals(0, ledger.disk.size(Table.SHARED) + ledger.disk.size(Table.SHARERS));
  }

  @Test
  void theNewsOfTwoEndsTakesTurnsThroughRestarts() {
    List.of("a", "b").forEach(ledger::submit);
    for (int i = 10; i < 30; i++) {
      ledger.submit("a" + i, "a");
      ledger.submit("b" + i, "b");
    }
    ledger.apply(it ->
        List.of("a", "b")
            .forEach(id ->
                it.add(
                    new Change.End(
                        id, 0, new End(Status.COMPLETED, Bytes.utf8(id), 0, ledger.wall())))));

    for (int entry = 0; entry < 3; entry++) {
      ledger.restart();
      ledger.apply(it -> it.add(new Change.Sweep()));
    }

    assertEquals(List.of(), ledger.row("b10").waits().tasks());
    assertEquals(List.of("a"), ledger.row("a29").waits().tasks());
    ledger.finishWork();
    assertEquals(0, ledger.disk.size(Table.NEWS) + ledger.disk.size(Table.NEWS_RESULTS));
  }

  @Test
  void totalsTellCompletionsFromFailuresAndCancels() {
    ledger.end("a", ledger.start("a"), Status.COMPLETED);
    List.of("b", "c").forEach(it -> ledger.end(it, ledger.start(it), Status.FAILED));
    List.of("d", "e").forEach(ledger::submit);
    ledger.end("d", 0, Status.FAILED);
    ledger.end("e", 0, Status.CANCELLED);
    ledger.apply(it -> it.add(new Change.Reopen("b")));

    assertEquals(
        List.of(1L, 3L, 2L),
        List.of(
            count(Counter.COMPLETED_TOTAL),
            count(Counter.FAILED_TOTAL),
            count(Counter.PEER_FAILURES_TOTAL)));
    assertEquals(2, ledger.state.group("g").orElseThrow().failed());
  }

  @Test
  void aRestoreKeepsTheOrderTheTokensAndTheAgeOfTasks() {
    long token = ledger.start("held");
    long submittedAt = ledger.wall();
    ledger.submit("waiting");
    ledger.now += 50;
    long continuedAt = ledger.wall();
    ledger.apply(it ->
        it.add(new Change.ContinueAsNew("held", token, new Continuation(Bytes.EMPTY, List.of()))));
    ledger.end("done", ledger.start("done"), Status.COMPLETED);

    ledger.restore();

    assertEquals(continuedAt, ledger.state.stamp().steady());
    assertEquals(submittedAt, ledger.row("waiting").since());
    assertEquals(
        List.of(continuedAt, 0L),
        List.of(ledger.row("held").requeuedAt(), ledger.row("waiting").requeuedAt()));
    assertEquals(
        List.of(continuedAt),
        ledger.state.ended.keptPages().values().stream().map(it -> it.lastEnd()).toList());
    assertTrue(ledger.start("new") > token + 1);
    assertTrue(ledger.row("new").record().order() > ledger.row("waiting").record().order());
  }

  @Test
  void eachRestoredLedgerCountsTheEndedTasksThatItKeeps() {
    List<String> ids = IntStream.range(0, 12).mapToObj(i -> "t" + i).toList();
    ids.forEach(it ->
        ledger.end(it, ledger.start(it), it.length() == 2 ? Status.COMPLETED : Status.FAILED));

    for (LedgerId part : List.of(new LedgerId(0, 2), new LedgerId(1, 2))) {
      LedgerState copy = new LedgerState(new MemoryRows(), StateFixture.SMALL);
      new Redistribution(List.of(ledger.state), copy, part, () -> {}).run(0);

      TaskGroup group = copy.group("g").orElseThrow();
      assertEquals(
          ids.stream().filter(it -> part.keeps(it) && it.length() == 2).count(), group.completed());
      assertEquals(
          ids.stream().filter(it -> part.keeps(it) && it.length() == 3).count(), group.failed());
    }
  }

  @Test
  void aLateReportCleansUpOnceAndOnlyWithItsOwnToken() {
    long token = ledger.start("t");
    ledger.end("t", 0, Status.CANCELLED);

    ledger.record("t", token + 1, STEP);
    assertFalse(ledger.state.isKnown("t:cleanup"));
    ledger.record("t", token, STEP);
    ledger.record("t", token, STEP);

    assertTrue(ledger.state.isKnown("t:cleanup"));
    assertEquals(1, count(Counter.WAITING));
  }

  @Test
  void aLateReportOfACompletedTaskStartsNoCleanUp() {
    long token = ledger.start("t");
    ledger.end("t", token, Status.COMPLETED);

    ledger.record("t", token, STEP);

    assertEquals(0, count(Counter.WAITING));
  }

  @Test
  void aReportAfterATimeOutMarksTheTaskForACleanUp() {
    long token = ledger.start("t");
    ledger.apply(it -> it.add(new Change.Retry("t", token, "too slow", 0)));

    ledger.record("t", token, STEP);
    ledger.end("t", 0, Status.CANCELLED);

    assertTrue(ledger.state.isKnown("t:cleanup"));
  }

  @Test
  void aCheckpointIsDueByTheBytesInTheHeapAndFreesThem() {
    TaskContent large =
        TaskContent.of(
            StateFixture.task(Optional.empty()).readSpec(), Bytes.wrap(new byte[200_000]));
    int tasks = 0;
    for (; ledger.state.checkpointUrgency() < 1 && tasks < 1_000; tasks++) {
      String id = "t" + tasks;
      ledger.apply(it -> it.add(new Change.Submit(id, large, Optional.empty())));
    }

    assertTrue(tasks > 10 && tasks < 200, tasks + " tasks");
    assertEquals(tasks, ledger.state.table.unstoredTasks());
    ledger.disk.store(ledger.state);
    assertTrue(ledger.state.checkpointUrgency() < 0.01);
    ledger.award("t0");
    assertEquals(0, ledger.state.table.unstoredTasks());
    ledger.restart();
    assertTrue(ledger.state.table.heldBytes() > 200_000);
  }

  @Test
  void format4ForgetsItsFailedTasksWithTheirPage() {
    ledger.applyUnstamped(it -> {
      it.add(new Change.Submit("t", StateFixture.task(Optional.empty()), Optional.empty()));
      it.add(new Change.End("t", 0, new End(Status.FAILED, Bytes.EMPTY, 0, ledger.wall())));
    });
    int page = ledger.state.ended.number();
    assertEquals(ledger.wall(), ledger.state.stamp().wall());
    assertTrue(ledger.row("t").record().content().hasPayload());

    ledger.applyUnstamped(it -> it.add(new Change.Forget(page, 1)));
    assertTrue(ledger.state.find("t").isPresent());
    ledger.applyUnstamped(it -> {
      it.add(new Change.EndPage(page));
      it.add(new Change.Forget(page + 1, 1));
    });

    assertEquals(Optional.empty(), ledger.state.find("t"));
  }
}
