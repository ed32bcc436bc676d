package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The cancel of a parent reaches its attached children, and no other task. */
class ChildrenTest {
  private final StateFixture ledger = new StateFixture(StateFixture.SMALL);

  private static StepCommand child(String name, boolean isDetached) {
    TaskContent content = StateFixture.task(Optional.empty());
    return new StepCommand.StartChild(
        "child:" + name, "work", isDetached, content, Optional.empty());
  }

  /** Starts the parent {@code p} with the children {@code p:0}, {@code p:1} and so on. */
  private long startWithChildren(int count) {
    long token = ledger.start("p");
    IntStream.range(0, count).forEach(i -> ledger.record("p", token, child("" + i, false)));
    return token;
  }

  private void continueAsNew(long token) {
    ledger.apply(it ->
        it.add(new Change.ContinueAsNew("p", token, new Continuation(Bytes.EMPTY, List.of()))));
  }

  private List<String> abandoned() {
    List<String> ids = new ArrayList<>();
    ledger.state.forEachTask(it -> ids.add(it.id()));
    return ids.stream().filter(it -> ledger.row(it).isAbandoned()).sorted().toList();
  }

  private void assertNoRowIsLeft() {
    ledger.finishWork();
    ledger.restart();
    assertEquals(0, ledger.disk.size(Table.CHILDREN) + ledger.disk.size(Table.ESTATES));
  }

  @ParameterizedTest
  @CsvSource({"1, false", "1, true", "2, false", "2, true"})
  void sparesChildrenThatAreDetachedOrHaveEnded(int level, boolean isContinued) {
    ledger.level = level;
    long token = startWithChildren(3);
    ledger.record("p", token, child("detached", true));
    ledger.end("p:0", ledger.award("p:0"), Status.COMPLETED);
    ledger.end("p:1", ledger.award("p:1"), Status.FAILED);
    if (isContinued) {
      continueAsNew(token);
      assertEquals(level == 1 ? List.of("earlier:p:2=") : List.of(), ledger.history("p", ""));
    }

    ledger.end("p", 0, Status.CANCELLED);

    assertNoRowIsLeft();
    assertEquals(List.of("p:2"), abandoned());
    assertEquals(Optional.of("p:cleanup"), ledger.state.children().parentOf(ledger.row("p:2")));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void reachesAChildThatHasFailedAndWasRetried(int level) {
    ledger.level = level;
    startWithChildren(1);
    ledger.end("p:0", ledger.award("p:0"), Status.FAILED);
    ledger.apply(it -> it.add(new Change.Reopen("p:0")));

    ledger.end("p", 0, Status.EXPIRED);

    assertEquals(List.of("p:0"), abandoned());
  }

  @Test
  void aChildIsCancelledAlsoBeforeItsTurnHasCome() {
    long token = startWithChildren(12);
    ledger.record("p", token, child("x", true), child("y", false));
    List.of("p:x", "p:y").forEach(ledger::award);

    ledger.end("p", 0, Status.CANCELLED);

    assertEquals(4, abandoned().size());
    assertEquals(
        List.of("p:y"), ledger.state.children().heldOrphans().stream().map(TaskRow::id).toList());
    assertEquals(Optional.of("p:cleanup"), ledger.state.children().parentOf(ledger.row("p:9")));
    assertEquals(Verdict.STALE, ledger.tryAward("p:9"));
    assertEquals(9, abandoned().size());
    assertNoRowIsLeft();
    assertEquals(13, abandoned().size());
  }

  @Test
  void aRestoreGoesOnWithTheCancel() {
    startWithChildren(12);
    ledger.end("p", 0, Status.CANCELLED);

    ledger.restore();

    assertEquals(2, ledger.finishWork());
    assertEquals(12, abandoned().size());
  }

  @Test
  void theChildrenOfEarlierRunsLoseTheirRowsWithTheirOwnEndOrThatOfTheParent() {
    continueAsNew(startWithChildren(3));
    ledger.end("p:0", ledger.award("p:0"), Status.COMPLETED);
    ledger.restart();
    assertEquals(2, ledger.disk.size(Table.CHILDREN));

    ledger.end("p", ledger.award("p"), Status.COMPLETED);

    assertNoRowIsLeft();
    assertEquals(List.of(), abandoned());
  }

  @ParameterizedTest
  @CsvSource({"1, false", "1, true", "2, false", "2, true"})
  void onlyLevel1GivesARefusedChildTheResultOfAnEarlierChild(int level, boolean isDetached) {
    ledger.level = level;
    long token = ledger.start("p");
    ledger.record("p", token, child("a", isDetached));
    continueAsNew(token);
    ledger.record("p", ledger.award("p"), new StepCommand.RefuseChild("child:a", "work", "no"));

    ledger.end("p:a", ledger.award("p:a"), Status.COMPLETED);

    assertEquals(level == 1, ledger.row("p").record().history().has("child:a"));
  }

  @Test
  void aChildHasItsNotificationOrIsRefusedWithAReason() {
    long token = ledger.start("p");
    TaskContent plain = StateFixture.task(Optional.empty());
    TaskContent orphan = StateFixture.task(Optional.empty(), "unknown");

    ledger.record(
        "p",
        token,
        new StepCommand.StartChild("child:a", "work", false, plain, Optional.of(plain)),
        new StepCommand.StartChild("child:b", "work", false, orphan, Optional.empty()),
        new StepCommand.RefuseChild("child:c", "work", "no"),
        child("d".repeat(219), false),
        child("e".repeat(218), false));

    assertEquals(List.of("p:a"), ledger.row("p:a:notify").waits().tasks());
    assertEquals(
        List.of("cannot wait for task 'unknown'", "accepted: no", "too long"),
        ledger.history("p", "ended:").stream()
            .map(it ->
                it.replaceAll(".*(cannot wait for task '\\w+'|accepted: no|too long).*", "$1"))
            .toList());
  }
}
