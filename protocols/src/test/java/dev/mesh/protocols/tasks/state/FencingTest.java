package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Only the latest award of a task can change it, and a task ends at most once. */
class FencingTest {
  private static final Limit RATE = new Limit("rate", 10, 1_000);

  private final StateFixture ledger = new StateFixture(LedgerBounds.DEFAULT);

  /** Returns each change that a run causes, for the task {@code t} and a fencing token. */
  static Stream<Named<BiConsumer<LedgerEntry, Long>>> changesOfARun() {
    End end = new End(Status.COMPLETED, Bytes.utf8("result"), 0, 1);
    List<StepCommand> step = List.of(new StepCommand.Store("step", Bytes.EMPTY));
    Continuation next = new Continuation(Bytes.EMPTY, List.of());
    return Stream.of(
        Named.of("end", (it, token) -> it.add(new Change.End("t", token, end))),
        Named.of("retry", (it, token) -> it.add(new Change.Retry("t", token, "error", 0))),
        Named.of("giveBack", (it, token) -> it.add(new Change.GiveBack("t", token, true, "lost"))),
        Named.of("record", (it, token) -> it.add(new Change.CarryOut("t", token, step))),
        Named.of(
            "continueAsNew", (it, token) -> it.add(new Change.ContinueAsNew("t", token, next))),
        Named.of("passOn", (it, token) -> it.add(new Change.PassOn("t", token, "other code"))),
        Named.of(
            "suspend",
            (it, token) -> it.add(new Change.Suspend("t", token, Wait.forSignal("go"), 1))),
        Named.of("started", (it, token) -> it.add(new Change.Started("t", token, 1))));
  }

  @ParameterizedTest
  @MethodSource("changesOfARun")
  void aChangeNeedsTheLatestToken(BiConsumer<LedgerEntry, Long> change) {
    ledger.submit("t", RATE);
    long old = ledger.award("t");
    ledger.apply(it -> it.add(new Change.GiveBack("t", old, true, "lost")));
    long latest = ledger.award("t");
    long ofAnotherTask = ledger.start("other");
    TaskRow before = ledger.row("t");

    for (long token : List.of(old, ofAnotherTask)) {
      assertEquals(Verdict.STALE, ledger.apply(it -> change.accept(it, token)));
      assertEquals(before, ledger.row("t"));
    }
    assertEquals(Verdict.DONE, ledger.apply(it -> change.accept(it, latest)));
    assertNotEquals(Optional.of(before), ledger.state.find("t"));
  }

  @ParameterizedTest
  @MethodSource("changesOfARun")
  void noChangeFollowsAFailureOrItsRetryByHand(BiConsumer<LedgerEntry, Long> change) {
    ledger.submit("t", RATE);
    long token = ledger.award("t");
    // Without this mark, a late report would add it, so that a cancel can clean up.
    ledger.apply(it -> it.add(new Change.CarryOut("t", token, List.of(StepCommand.Store.BEGUN))));
    ledger.end("t", token, Status.FAILED);
    TaskRow failed = ledger.row("t");

    assertEquals(Verdict.STALE, ledger.apply(it -> change.accept(it, token)));
    assertEquals(failed, ledger.row("t"));
    assertEquals(Verdict.DONE, ledger.apply(it -> it.add(new Change.Reopen("t"))));
    assertEquals(Verdict.STALE, ledger.apply(it -> change.accept(it, token)));
  }

  @ParameterizedTest
  @EnumSource(Status.class)
  void theFirstEndStays(Status first) {
    long token = ledger.start("t");

    assertEquals(Verdict.DONE, ledger.end("t", token, first));

    assertEquals(Verdict.STALE, ledger.end("t", token, Status.COMPLETED));
    assertEquals(Verdict.STALE, ledger.end("t", 0, Status.CANCELLED));
    assertEquals(Verdict.STALE, ledger.tryAward("t"));
    assertEquals(Verdict.ENDED, ledger.submit("t"));
    assertEquals(
        first, ledger.state.tasks.findRecord("t").orElseThrow().end().orElseThrow().status());
  }

  @Test
  void onlyAFailedTaskOpensAgain() {
    ledger.end("done", ledger.start("done"), Status.COMPLETED);
    ledger.end("cancelled", ledger.start("cancelled"), Status.CANCELLED);
    ledger.start("open");

    assertEquals(Verdict.STALE, ledger.apply(it -> it.add(new Change.Reopen("done"))));
    assertEquals(Verdict.STALE, ledger.apply(it -> it.add(new Change.Reopen("cancelled"))));
    assertEquals(Verdict.STALE, ledger.apply(it -> it.add(new Change.Reopen("unknown"))));
    assertEquals(Verdict.EXISTS, ledger.apply(it -> it.add(new Change.Reopen("open"))));
  }

  @Test
  void aTaskThatIsHeldOrBlockedGetsNoAward() {
    long token = ledger.start("first");
    ledger.submit("second", "first");
    assertEquals(Verdict.STALE, ledger.tryAward("first"));
    assertEquals(Verdict.STALE, ledger.tryAward("second"));

    Wait sleep = Wait.forTime("sleep:1", 10);
    ledger.apply(it -> it.add(new Change.Suspend("first", token, sleep, ledger.now + 10)));
    ledger.now += 9;
    assertEquals(Verdict.STALE, ledger.tryAward("first"));
    ledger.now += 1;
    assertEquals(Verdict.DONE, ledger.tryAward("first"));
  }

  @Test
  void tokensGrowThroughARestartAndARestore() {
    long first = ledger.start("first");
    ledger.restart();
    assertEquals(Verdict.DONE, ledger.apply(it -> it.add(new Change.RaiseTokens(0))));
    assertEquals(first + 1, ledger.start("second"));

    ledger.apply(it -> it.add(new Change.RaiseTokens(500)));

    assertEquals(501, ledger.start("third"));
  }

  @Test
  void aLateDropSparesATaskThatHasFailedAgain() {
    ledger.end("t", ledger.start("t"), Status.FAILED);
    long firstOrder = ledger.row("t").record().order();
    ledger.apply(it -> it.add(new Change.Reopen("t")));
    long order = ledger.row("t").record().order();
    assertEquals(Verdict.STALE, ledger.apply(it -> it.add(new Change.DropFailed("t", order))));
    ledger.end("t", ledger.award("t"), Status.FAILED);

    assertEquals(Verdict.STALE, ledger.apply(it -> it.add(new Change.DropFailed("t", firstOrder))));
    assertEquals(Verdict.DONE, ledger.apply(it -> it.add(new Change.DropFailed("t", order))));
    assertEquals(Optional.empty(), ledger.state.find("t"));
  }

  @Test
  void aRetriedTaskHasAPlaceOfItsOwnInTheOrder() {
    ledger.end("failed", ledger.start("failed"), Status.FAILED);
    ledger.submit("before");
    ledger.apply(it -> it.add(new Change.Reopen("failed")));
    ledger.submit("after");

    assertEquals(
        List.of(1L, 2L, 3L),
        Stream.of("before", "failed", "after").map(it -> ledger.row(it).record().order()).toList());
  }

  @Test
  void aLimitRefusesTheAwardsOfALeaderThatHasNotCounted() {
    Limit one = new Limit("one", 1, 0);
    ledger.submit("first", one);
    ledger.submit("second", one);
    long token = ledger.award("first");
    assertEquals(Verdict.TOO_MANY, ledger.tryAward("second"));
    assertEquals(Verdict.STALE, ledger.apply(it -> it.add(new Change.YieldPermit("first"))));
    assertEquals(Verdict.STALE, ledger.apply(it -> it.add(new Change.Shelve("second"))));

    ledger.end("first", token, Status.COMPLETED);

    assertEquals(Verdict.DONE, ledger.tryAward("second"));
  }

  /** Beyond 64 starts in a period, their times are rounded, but never down. */
  @Test
  void aRateHoldsWithManyStartsInAPeriod() {
    Limit rate = new Limit("rate", 70, 6_400);
    List<Long> starts = new ArrayList<>();
    for (int i = 0; i < 140; i++) {
      String id = "t" + i;
      ledger.submit(id, rate);
      while (!ledger.state.hasPermitFor(ledger.row(id), ledger.now)) {
        ledger.now++;
      }
      ledger.end(id, ledger.award(id), Status.COMPLETED);
      starts.add(ledger.now++);
    }

    for (int i = rate.max(); i < starts.size(); i++) {
      long period = starts.get(i) - starts.get(i - rate.max());
      assertTrue(period >= 6_400 && period <= 6_500, i + ": " + period);
    }
    assertEquals(6_400, starts.get(rate.max() + 63) - starts.get(63));
  }
}
