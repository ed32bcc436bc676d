package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.workflows.Outcomes;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What happens to one task leaves the others alone, also those that have got a used id. */
class BystandersTest {
  private static final TaskContent CONTENT = StateFixture.task(Optional.empty());

  private final StateFixture ledger = new StateFixture(StateFixture.SMALL);

  private static StepCommand child(
      String name, boolean isDetached, Optional<TaskContent> notification) {
    return new StepCommand.StartChild("child:" + name, "work", isDetached, CONTENT, notification);
  }

  private void continueAsNew(long token) {
    ledger.apply(it ->
        it.add(new Change.ContinueAsNew("p", token, new Continuation(Bytes.EMPTY, List.of()))));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aCancelSparesATaskWithTheIdOfAForgottenChild(int level) {
    ledger.level = level;
    long token = ledger.start("p");
    ledger.record("p", token, child("c", false, Optional.empty()));
    ledger.end("p:c", 0, Status.CANCELLED);
    int page = ledger.state.ended.number();
    ledger.apply(it -> {
      it.add(new Change.EndPage(page));
      it.add(new Change.Forget(page + 1, page + 1));
    });
    assertEquals(Verdict.DONE, ledger.submit("p:c"));

    ledger.end("p", 0, Status.CANCELLED);
    ledger.finishWork();

    assertEquals(Optional.empty(), ledger.row("p:c").ties().owner());
  }

  @Test
  void aCancelSparesTheDetachedChildOfAnEarlierRun() {
    long token = ledger.start("p");
    ledger.record(
        "p", token, child("free", true, Optional.empty()), child("tied", false, Optional.empty()));
    continueAsNew(token);
    ledger.restart();
    assertEquals(1, ledger.disk.size(Table.CHILDREN));

    ledger.end("p", 0, Status.CANCELLED);
    ledger.finishWork();

    assertEquals(
        List.of(false, true),
        List.of(ledger.row("p:free").isAbandoned(), ledger.row("p:tied").isAbandoned()));
  }

  @Test
  void aNotificationDoesNotReplaceATaskWithItsId() {
    String id = "p:c:" + Outcomes.NOTIFY_KIND;
    ledger.submit(id);
    TaskRecord before = ledger.row(id).record();

    ledger.record("p", ledger.start("p"), child("c", false, Optional.of(CONTENT)));

    assertEquals(before, ledger.row(id).record());
  }

  @Test
  void theRetryOfAChildDoesNotChangeAFailureThatItsParentHasSeen() {
    long token = ledger.start("p");
    ledger.record("p", token, child("c", false, Optional.empty()));
    ledger.end("p:c", ledger.award("p:c"), Status.FAILED);
    ledger.record(
        "p", token, new StepCommand.Store(EntryKind.FAILED.entry("child:c"), Bytes.EMPTY));
    List<String> seen = ledger.history("p", "");

    ledger.apply(it -> it.add(new Change.Reopen("p:c")));
    ledger.end("p:c", ledger.award("p:c"), Status.COMPLETED);

    assertEquals(seen, ledger.history("p", ""));
  }

  @Test
  void aLateReportDoesNotTakeACleanUpFromItsWorker() {
    StepCommand step = new StepCommand.Store("step", Bytes.EMPTY);
    long token = ledger.start("p");
    ledger.record("p", token, step);
    ledger.end("p", 0, Status.CANCELLED);
    ledger.now += 30_000;
    ledger.award("p:cleanup");

    ledger.record("p", token, step);

    assertTrue(ledger.row("p:cleanup").record().isHeld());
  }

  @Test
  void theDiscardOfAFailedTaskLeavesOneSmallFailure() {
    ledger.end("t", ledger.start("t"), Status.FAILED);
    ledger.restart();
    LedgerEntry entry = new LedgerEntry(0);
    entry.add(new Change.Sweep());

    ledger.state.apply(
        entry.toBytes(ledger.state.stamp(), ledger.ledger), ledger.level, List.of("t"));
    ledger.restart();

    assertEquals(
        List.of(ledger.row("t").record().bytes()),
        ledger.state.failures.oldest(9).stream().map(it -> it.bytes()).toList());
    assertEquals(Bytes.EMPTY, ledger.row("t").record().content().payload());
  }

  @Test
  void largeSuccessorsAreReleasedOneInEachEntry() {
    TaskContent large =
        TaskContent.of(
            StateFixture.task(Optional.empty(), "before").readSpec(), Bytes.wrap(new byte[20_000]));
    long token = ledger.start("before");
    IntStream.range(0, 5)
        .forEach(
            i -> ledger.apply(it -> it.add(new Change.Submit("t" + i, large, Optional.empty()))));

    ledger.end("before", token, Status.COMPLETED);

    assertEquals(4, ledger.finishWork());
  }

  @Test
  void lateWatchersInAnotherLedgerAreAllToldAlthoughItsWindowIsFull() {
    ledger.ledger = new LedgerId(LedgerId.numberOf("before", 2), 2);
    int other = 1 - ledger.ledger.number();
    List<String> watchers =
        IntStream.range(10, 40)
            .mapToObj(i -> "w" + (50 - i))
            .filter(it -> !ledger.ledger.keeps(it))
            .toList();
    long token = ledger.start("before");
    ledger.apply(it ->
        it.add(
            new Change.End(
                "before",
                token,
                new End(Status.COMPLETED, Bytes.wrap(new byte[9_000]), 0, ledger.wall()))));
    Set<String> told = new HashSet<>();

    for (int round = 0; round < 3 * watchers.size(); round++) {
      if (round < watchers.size()) {
        Letter.Batch watch =
            new Letter.Batch(
                other, round + 1, List.of(new Letter.Watch("before", watchers.get(round))));
        ledger.apply(it -> it.add(new Change.Deliver(watch)));
      }
      if (round % 4 == 3) {
        Letter.Batch news = ledger.state.mail.unconfirmed(other, 0, Integer.MAX_VALUE);
        assertTrue(news.letters().size() <= 2, "the window has 16 KiB");
        news.letters().forEach(it -> assertTrue(told.add(((Letter.Ended) it).dependent())));
        ledger.apply(
            it -> it.add(new Change.Delivered(other, news.first() + news.letters().size() - 1)));
      }
      ledger.apply(it -> it.add(new Change.Sweep()));
    }

    assertEquals(Set.copyOf(watchers), told);
  }
}
