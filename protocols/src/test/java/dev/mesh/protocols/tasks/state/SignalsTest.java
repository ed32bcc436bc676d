package dev.mesh.protocols.tasks.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A signal is stored once, keeps its place in its queue, and survives a fresh start. */
class SignalsTest {
  private final StateFixture ledger = new StateFixture(LedgerBounds.DEFAULT);

  private Verdict queue(String name, String id, String value) {
    return ledger.apply(it -> it.add(new Change.QueueSignal("t", signal(name, value), id)));
  }

  private static HistoryEntry signal(String name, String value) {
    return HistoryEntry.signal(name, 1, Bytes.utf8(value));
  }

  private void continueAfter(long token, String... lastTaken) {
    Continuation next = new Continuation(Bytes.EMPTY, List.of(lastTaken));
    assertEquals(
        Verdict.DONE, ledger.apply(it -> it.add(new Change.ContinueAsNew("t", token, next))));
  }

  @Test
  void anIdStandsForOneValueOfOneName() {
    ledger.submit("t");

    assertEquals(Verdict.DONE, queue("a", "1", "x"));
    assertEquals(Verdict.EXISTS, queue("a", "1", "x"));
    assertEquals(Verdict.CONFLICT, queue("a", "1", "y"));
    assertEquals(Verdict.DONE, queue("b", "1", "y"));
    assertEquals(List.of("signal:a=x", "signal:b=y"), ledger.history("t", "signal:"));
  }

  @Test
  void aTaskThatHasFailedTakesNoSignal() {
    ledger.end("t", ledger.start("t"), Status.FAILED);

    assertEquals(Verdict.STALE, queue("a", "1", "x"));
    assertEquals(
        Verdict.STALE, ledger.apply(it -> it.add(new Change.Signal("t", signal("a", "")))));
  }

  @Test
  void aFreshStartNumbersTheRestOfEachQueueFromOne() {
    long token = ledger.start("t");
    for (int i = 1; i <= 4; i++) {
      queue("a", "" + i, "a" + i);
      queue("b", "" + i, "b" + i);
    }
    queue("c", "1", "c1");

    continueAfter(token, "signal:a:2", "signal:b:4");
    queue("a", "5", "a5");

    assertEquals(
        List.of("signal:a=a3", "signal:a:2=a4", "signal:c=c1", "signal:a:3=a5"),
        ledger.history("t", "signal:"));
    assertEquals(Verdict.EXISTS, queue("b", "1", "b1"));
  }

  @Test
  void aFreshStartKeepsTheIdsOfTheLastThousandTakenSignals() {
    long token = ledger.start("t");
    ledger.apply(it ->
        IntStream.rangeClosed(1, 1_005)
            .forEach(i -> it.add(new Change.QueueSignal("t", signal("a", ""), "" + i))));

    continueAfter(token, "signal:a:1003");

    assertEquals(Verdict.EXISTS, queue("a", "1005", ""));
    assertEquals(Verdict.EXISTS, queue("a", "4", ""));
    assertEquals(Verdict.DONE, queue("a", "3", ""));
  }

  @Test
  void signalsFillTheirRoomToTheLastByte() {
    ledger.submit("t");
    String value = "v".repeat(History.MAX_BYTES - "signal:a".length());

    assertEquals(
        Verdict.TOO_MANY,
        ledger.apply(it -> it.add(new Change.Signal("t", signal("a", value + "v")))));
    assertEquals(
        Verdict.DONE, ledger.apply(it -> it.add(new Change.Signal("t", signal("a", value)))));
    assertEquals(Verdict.TOO_MANY, queue("b", "1", ""));
  }

  @Test
  void entriesOfFormat4KeepTheBoundsOfThatFormat() {
    ledger.submit("many");
    ledger.submit("large");
    LedgerEntry entry = new LedgerEntry(0);
    for (int i = 0; i <= 1_000; i++) {
      entry.add(new Change.Signal("many", signal("s" + i, "")));
    }
    entry.add(new Change.Signal("large", signal("a", "v".repeat(128 * 1024 - 16))));
    entry.add(new Change.Signal("large", signal("b", "v")));
    entry.add(new Change.Signal("large", signal("b", "")));

    Bytes verdicts = ledger.state.apply(entry.toUnstampedBytes(ledger.wall()));

    assertEquals(
        List.of(Verdict.DONE, Verdict.TOO_MANY, Verdict.DONE, Verdict.TOO_MANY, Verdict.DONE),
        IntStream.range(999, entry.size())
            .mapToObj(i -> LedgerEntry.verdict(verdicts, i))
            .toList());
  }
}
