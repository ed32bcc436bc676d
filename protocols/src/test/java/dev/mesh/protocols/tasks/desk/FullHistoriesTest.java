package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.MailDesk.store;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.desk.MailDesk.Run;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Risk;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FullHistoriesTest {
  /** Each author has room for 100 entries with 16,000 bytes. */
  private static final LedgerBounds SMALL =
      new LedgerBounds(
          100, 16_000, 2_000, 16_000, 128_000, 256_000, 1_000, 64, 64, 1_000, 100, 64_000, 1_000,
          1_000, 1 << 20, 1 << 20);

  private static final StepCommand EXACT = StepCommand.Store.EXACT;

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1 << 30), SMALL);
  private final MailDesk task = MailDesk.at(desk, "t");

  private Run begin() {
    task.submit();
    Run run = task.run();
    task.report(run, Outcome.STEP, EXACT);
    return run;
  }

  private Answer runSteps(Run run, String prefix, int count) {
    return task.report(
        run,
        Outcome.STEP,
        IntStream.range(0, count)
            .mapToObj(it -> store(prefix + it, "1"))
            .toArray(StepCommand[]::new));
  }

  /** Sends and answers requests until one is refused, and returns the number of the others. */
  private int poll(Run run, int idBytes, int placeBytes) {
    int count = 0;
    while (task.post("price", "i".repeat(idBytes) + count, "1", false) instanceof Answer.Posted) {
      String signal = EntryNames.signal("price", ++count);
      task.report(
          run,
          Outcome.STEP,
          store("heard:" + signal, "p".repeat(placeBytes)),
          store("reply:" + signal, "3"));
      assertTrue(task.view("t").isOpen());
    }
    return count;
  }

  private Answer.AtRisk risks() {
    return (Answer.AtRisk) task.call(ListCall.GetRisks::new);
  }

  @ParameterizedTest
  @CsvSource({"0,1,1,50", "59,1,1,21", "0,1000,1,7", "0,1,1000,16"})
  void requestsLeaveRoomForASignalAndAllSteps(
      int steps, int idBytes, int placeBytes, int answered) {
    Run run = begin();
    runSteps(run, "before", steps);

    assertEquals(answered, poll(run, idBytes, placeBytes));

    assertInstanceOf(Answer.Posted.class, task.post("delivered", "d".repeat(idBytes), "1", false));
    assertInstanceOf(Answer.Taken.class, runSteps(run, "after", 99 - steps));
    assertInstanceOf(Answer.Refused.class, runSteps(run, "beyond", 1));
  }

  @Test
  void theReserveForSignalsIsBounded() {
    poll(begin(), 1, 1);

    assertEquals(
        5,
        IntStream.range(0, 20)
            .filter(it -> task.post("s" + it, "i", "1", false) instanceof Answer.Posted)
            .count());
  }

  @Test
  void aTaskThatStopsTakesRequestsInItsDoubleRoom() {
    Run run = begin();
    runSteps(run, "before", 59);
    task.call(it -> new Call.Cancel(it, "t"));

    assertEquals(50, poll(run, 1, 1));
  }

  @Test
  void aHistoryIsListedFromItsHalfUntilItStartsAfresh() {
    Run run = begin();
    runSteps(run, "a", 48);
    assertEquals(List.of(), risks().longHistories());

    runSteps(run, "b", 1);
    desk.restart();
    assertEquals(List.of(new Risk("t", "work", 50)), risks().longHistories());

    task.continueAsNew(run, List.of());
    assertEquals(List.of(), risks().longHistories());
  }

  @Test
  void aTaskIsListedWhileItStops() {
    task.suspend(begin(), "signal:a");
    task.call(it -> new Call.Cancel(it, "t"));
    assertEquals(List.of(new Risk("t", "work", desk.now)), risks().stopping());

    task.report(task.run(), Outcome.SUCCESS, StepCommand.Store.SETTLED_CANCEL);

    assertEquals(List.of(), risks().stopping());
  }
}
