package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.ledger.Tries.Note;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks which attempts a task remembers. Each entry of the log takes one millisecond. */
class AttemptsTest {
  private final LedgerState state = new LedgerState(new MemoryRows());
  private boolean isFormat4;
  private long now = 1_000;
  private long token;

  private void apply(Consumer<LedgerEntry> change) {
    LedgerEntry entry = new LedgerEntry(0);
    change.accept(entry);
    now++;
    state.apply(
        isFormat4
            ? entry.toUnstampedBytes(now)
            : entry.toBytes(new Stamp(now, now), LedgerId.ONLY));
    assertEquals(task().tries(), TaskRecord.fromBytes(task().toBytes()).tries());
    assertEquals(task().award(), TaskRecord.fromBytes(task().toBytes()).award());
  }

  private TaskRecord task() {
    return state.find("t").orElseThrow().record();
  }

  private void submit() {
    apply(it ->
        it.add(
            new Change.Submit(
                "t", TaskContent.of(DeskFixture.spec().build(), Bytes.EMPTY), Optional.empty())));
  }

  private void award() {
    apply(it -> it.add(new Change.Award("t", A)));
    token++;
  }

  private void failAttempts(int count) {
    for (int i = 0; i < count; i++) {
      award();
      apply(it -> it.add(new Change.Retry("t", token, "no", 0)));
    }
  }

  private void sleepAndWake() {
    apply(it -> it.add(new Change.Suspend("t", token, Wait.forTime("sleep:1", 0), now)));
    award();
  }

  private void failAndRetryByHand() {
    apply(it ->
        it.add(
            new Change.End("t", token, new End(Status.FAILED, Bytes.utf8("never"), now, now + 1))));
    apply(
        it -> it.add(isFormat4 ? new Change.Release02Reopen("t", task()) : new Change.Reopen("t")));
  }

  private List<Integer> keptAttempts() {
    return task().tries().notes().stream().map(Note::attempt).toList();
  }

  @Test
  void keepsTheFirstAndTheLatestAttemptsWithTheirStarts() {
    submit();
    failAttempts(42);

    assertEquals(
        IntStream.rangeClosed(1, 42).filter(it -> it <= 5 || it > 17).boxed().toList(),
        keptAttempts());
    assertEquals(12, task().tries().dropped());
    task().tries().notes().forEach(it -> assertEquals(it.at() - 1, it.since()));
  }

  @Test
  void aManualRetryKeepsTheAttemptsAndResetsTheFailures() {
    submit();
    failAttempts(1);
    award();
    failAndRetryByHand();

    List<Note> notes =
        List.of(
            new Note(1_003, A.peer(), 1, "no", 0, 1_002, 0),
            new Note(1_005, A.peer(), 2, "never", 0, 1_004, 1_006));
    assertEquals(new Tries(0, 0, 0, notes, 0, 1_001), task().tries());
  }

  @Test
  void aWakeUpContinuesItsAttempt() {
    submit();
    award();
    sleepAndWake();
    apply(it -> it.add(new Change.PassOn("t", token, "other code")));
    award();

    assertEquals(
        List.of(new Note(1_005, A.peer(), 2, "other code", 1, 1_002, 0)), task().tries().notes());
    assertEquals(1, task().award().orElseThrow().wakeUps());
    assertEquals(now, task().award().orElseThrow().since());
  }

  @Test
  void entriesOfFormat4GiveTheRecordsOfThatFormat() {
    isFormat4 = true;
    submit();
    failAttempts(32);
    assertEquals(IntStream.rangeClosed(3, 32).boxed().toList(), keptAttempts());
    assertEquals(0, task().tries().dropped());
    task().tries().notes().forEach(it -> assertEquals(0, it.since()));

    award();
    sleepAndWake();
    failAndRetryByHand();
    assertEquals(0, task().award().orElseThrow().wakeUps());
    assertEquals(Tries.NONE, task().tries());
  }
}
