package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A signal of signal-or-start reaches one task, however that task ends or starts afresh. */
class NextTasksTest {
  private final StateFixture ledger = new StateFixture(StateFixture.SMALL);

  @BeforeEach
  void reachLevel3() {
    ledger.level = Build.LEVEL_3;
  }

  private static HistoryEntry signal(String value) {
    return HistoryEntry.signal("go", 1, Bytes.utf8(value));
  }

  /** Sends a value under itself as its id, and as the payload of the task. */
  private Verdict send(String value) {
    TaskContent content =
        TaskContent.of(StateFixture.task(Optional.empty()).readSpec(), Bytes.utf8(value));
    return ledger.apply(it -> it.add(new Change.SignalOrStart("t", content, signal(value), value)));
  }

  private Verdict sendPlain(String id, String value) {
    return ledger.apply(it -> it.add(new Change.QueueSignal("t", signal(value), id)));
  }

  private void completeAfter(String... taken) {
    long token = ledger.award("t");
    for (String entry : taken) {
      ledger.record("t", token, new StepCommand.Store("taken:" + entry, Bytes.EMPTY));
    }
    assertEquals(Verdict.DONE, ledger.end("t", token, Status.COMPLETED));
  }

  private void continueAfter(String taken) {
    long token = ledger.award("t");
    Continuation next = new Continuation(Bytes.EMPTY, List.of(taken));
    ledger.apply(it -> it.add(new Change.ContinueAsNew("t", token, next)));
  }

  private List<String> signals() {
    return ledger.history("t", "signal:");
  }

  @Test
  void theNextTaskGetsTheUntakenSignalsWithTheirIds() {
    send("a");
    send("b");
    sendPlain("plain", "plain");
    send("c");

    completeAfter("signal:go");

    assertEquals(List.of("signal:go=b", "signal:go:2=c"), signals());
    assertEquals("c", ledger.row("t").record().content().payload().asUtf8());
    assertTrue(Requests.isUnanswered(ledger.row("t").record().history(), "sent:go:b"));
    assertEquals(List.of(Verdict.EXISTS, Verdict.EXISTS), List.of(send("a"), send("b")));
    assertEquals(
        "of t", ledger.state.kept.findReplaced("t", 0).orElseThrow().end().get().output().asUtf8());
    completeAfter("signal:go");
    assertEquals(List.of("signal:go=c"), signals());
  }

  @Test
  void aHandlerThatTakesNothingEndsTheChain() {
    send("a");
    send("b");
    send("c");

    completeAfter();
    assertEquals(List.of("signal:go=b", "signal:go:2=c"), signals());
    completeAfter();
    assertEquals(List.of("signal:go=c"), signals());
    completeAfter();
    assertEquals(Optional.empty(), ledger.state.find("t"));
  }

  @Test
  void theRepetitionOfAPlainSignalCountsUnlessThatSignalWasTaken() {
    send("a");
    List.of("b", "c", "d").forEach(it -> sendPlain(it, it));
    assertEquals(Verdict.EXISTS, send("b"));
    completeAfter("signal:go");
    assertEquals(List.of("signal:go=b"), signals());
    sendPlain("e", "e");
    completeAfter("signal:go");

    assertEquals(Verdict.DONE, send("e"));
    List.of("a", "b", "c", "e").forEach(this::send);
    assertEquals(List.of("signal:go=e", "signal:go:2=c"), signals());
  }

  @Test
  void aDeadlineThatHasPassedLosesNoSignal() {
    send("a");
    TaskSpec spec = StateFixture.task(Optional.empty()).readSpec();
    TaskSpec late =
        new TaskSpec(spec.requirement(), 0, 0, 0, 1, spec.after(), spec.limit(), spec.group());
    ledger.apply(it ->
        it.add(new Change.SignalOrStart("t", TaskContent.of(late, Bytes.EMPTY), signal("b"), "b")));
    completeAfter("signal:go");
    assertEquals(Long.MAX_VALUE, ledger.row("t").spec().deadline());
  }

  @Test
  void aSignalThatWasTakenBeforeAFreshStartKeepsTheChainGoing() {
    send("a");
    send("b");
    send("c");
    completeAfter("signal:go");

    continueAfter("signal:go");
    completeAfter();

    assertEquals(List.of("signal:go=c"), signals());
  }

  @Test
  void theNextTaskWaitsUntilAllSuccessorsHaveTheResult() {
    send("a");
    send("b");
    for (int i = 0; i < 12; i++) {
      ledger.submit("s" + i, "t");
    }

    completeAfter("signal:go");
    assertEquals(Verdict.STALE, send("c"));
    assertEquals(Verdict.STALE, ledger.apply(it -> it.add(new Change.DropArchived("t", 0))));
    ledger.finishWork();

    assertEquals(List.of("signal:go=b"), signals());
    assertEquals(List.of("after:t=of t"), ledger.history("s9", "after:"));
  }

  @Test
  void anIdCountsOnceAcrossFreshStartsNextTasksAndRestores() {
    for (int i = 0; i < 10; i++) {
      send("v" + i);
      continueAfter("signal:go");
    }
    completeAfter();
    send("last");
    ledger.restore();

    assertFalse(ledger.row("t").record().history().has("sent:go:v0"));
    assertEquals(Verdict.EXISTS, send("v0"));
    assertEquals(Verdict.CONFLICT, sendPlain("v0", "another value"));
    assertEquals(List.of("signal:go=last"), signals());
  }

  @Test
  void level2KeepsTheRulesOfRelease04() {
    ledger.level = Build.LEVEL_2;
    send("a");
    send("b");

    completeAfter("signal:go");
    assertEquals(Optional.empty(), ledger.state.find("t"));
    send("c");
    assertFalse(ledger.state.isKnown("t:earlier.0"));
  }

  private Verdict choose(String kind, Compat compat) {
    ledger.level = Build.LEVEL_4;
    return ledger.apply(it -> it.add(new Change.SetCompat(kind, compat)));
  }

  @Test
  void aKindOf04PassesNoSignalOnUntilItGivesThoseRulesUp() {
    send("a");
    send("b");
    choose("work", Compat.RELEASE_04);
    ledger.restore();
    completeAfter("signal:go");
    assertEquals(Verdict.EXISTS, send("b"));
    assertEquals(Optional.empty(), ledger.state.find("t"));

    choose("work", Compat.RELEASE_05);
    choose("other", Compat.RELEASE_04);
    send("c");
    send("d");
    completeAfter("signal:go");
    assertEquals(List.of("signal:go=d"), signals());
  }

  @Test
  void theKindsOf04HaveABound() {
    for (int i = 0; i < Compat.MAX_KINDS; i++) {
      assertEquals(Verdict.DONE, choose("kind" + i, Compat.RELEASE_04));
    }
    assertEquals(Verdict.TOO_MANY, choose("work", Compat.RELEASE_04));
    assertEquals(Verdict.DONE, choose("kind0", Compat.RELEASE_04));
    choose("kind0", Compat.RELEASE_05);
    assertEquals(Verdict.DONE, choose("work", Compat.RELEASE_04));
  }
}
