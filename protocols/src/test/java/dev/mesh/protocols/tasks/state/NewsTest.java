package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Each task learns the right end of the tasks that it waits for, whenever the news reaches it. */
class NewsTest {
  private final StateFixture ledger = new StateFixture(StateFixture.SMALL);

  private List<String> submitSuccessors(int count) {
    List<String> ids = IntStream.range(0, count).mapToObj(i -> "t" + i).toList();
    ids.forEach(it -> ledger.submit(it, "before"));
    return ids;
  }

  private void complete(String id, String result) {
    long token = ledger.award(id);
    End end = new End(Status.COMPLETED, Bytes.utf8(result), 0, ledger.wall());
    ledger.apply(it -> it.add(new Change.End(id, token, end)));
  }

  private void forgetAll() {
    int page = ledger.state.ended.number();
    ledger.apply(it -> {
      it.add(new Change.EndPage(page));
      it.add(new Change.Forget(page + 1, page + 1));
    });
  }

  private List<String> resultsFor(String id) {
    ledger.award(id);
    return ledger.state.awardOf(ledger.row(id).record()).entries().stream()
        .map(it -> it.result().asUtf8())
        .toList();
  }

  @Test
  void aRetryStopsTheNewsOfTheFailure() {
    long token = ledger.start("before");
    submitSuccessors(10);
    ledger.end("before", token, Status.FAILED);

    ledger.apply(it -> it.add(new Change.Reopen("before")));
    ledger.finishWork();

    assertEquals(Optional.empty(), ledger.row("t9").waits().failed());
  }

  @Test
  void theNewsKeepsTheIdAndTheResultOfAForgottenTask() {
    ledger.submit("before");
    List<String> ids = new ArrayList<>(submitSuccessors(16));
    complete("before", "result");
    forgetAll();

    assertEquals(Verdict.FORGOTTEN, ledger.submit("before"));
    assertEquals(Verdict.DONE, ledger.submit("late", "before"));
    ledger.finishWork();

    ids.add("late");
    ids.forEach(it -> assertEquals(List.of("result"), resultsFor(it)));
    assertFalse(ledger.state.isKnown("before"));
  }

  @Test
  void twoTasksWithOneIdDoNotShareTheirResults() {
    for (String letter : List.of("a", "b")) {
      ledger.submit("before");
      ledger.submit(letter, "before");
      complete("before", letter.repeat(100));
      forgetAll();
    }

    assertEquals(List.of("a".repeat(100)), resultsFor("a"));
    assertEquals(List.of("b".repeat(100)), resultsFor("b"));
  }

  @Test
  void aResultBeyondTheRoomOfTheHistoryBecomesAFailure() {
    List.of("a", "b").forEach(ledger::submit);
    ledger.submit("t", "a", "b");

    List.of("a", "b").forEach(it -> complete(it, "r".repeat(600_000)));

    assertEquals(1, ledger.history("t", "ended:").size());
    assertTrue(ledger.history("t", "ended:after:b").get(0).contains("does not fit"));
  }

  @Test
  void aChildOfAnEarlierRunDoesNotAnswerForItsNamesake() {
    TaskContent content = StateFixture.task(Optional.empty());
    StepCommand child =
        new StepCommand.StartChild("child:c", "work", false, content, Optional.empty());
    long token = ledger.start("p");
    ledger.record("p", token, child);
    ledger.apply(it ->
        it.add(new Change.ContinueAsNew("p", token, new Continuation(Bytes.EMPTY, List.of()))));
    ledger.record("p", ledger.award("p"), child);

    complete("p:c", "earlier");

    assertEquals(List.of(), ledger.history("p", "child:"));
  }

  @Test
  void aGroupLivesAsLongAsItsFailedTask() {
    ledger.end("t", ledger.start("t"), Status.FAILED);
    forgetAll();
    ledger.apply(it -> it.add(new Change.Sweep()));
    assertEquals(1, ledger.state.group("g").orElseThrow().failed());

    long order = ledger.row("t").record().order();
    ledger.apply(it -> it.add(new Change.DropFailed("t", order)));
    ledger.apply(it -> it.add(new Change.Sweep()));

    assertEquals(Optional.empty(), ledger.state.group("g"));
  }

  @Test
  void aWorkerWithOtherCodeIsAvoidedAfterARestartToo() {
    long token = ledger.start("t");
    ledger.apply(it -> it.add(new Change.PassOn("t", token, "other code")));

    ledger.restart();

    assertEquals(List.of("a"), Requirement.fromBytes(ledger.row("t").requirement()).avoided());
  }
}
