package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.MailDesk.store;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.desk.MailDesk.Run;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WideWaitsTest {
  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1 << 30));
  private final MailDesk task = MailDesk.at(desk, "t");

  private Run firstRun() {
    task.post("read", "i", "x".repeat(20_000), true);
    return task.run();
  }

  private void waitWidely(Run run, StepCommand... commands) {
    List<String> entries = IntStream.range(0, 1_000).mapToObj(it -> "signal:s" + it).toList();
    task.suspend(
        run, History.Wait.forAny(entries, run.history().entries().size()).step(), commands);
  }

  @Test
  void onlyAnUnreadEventEndsTheWait() {
    waitWidely(firstRun(), store("step", "1"));
    desk.restart();
    assertEquals(Optional.empty(), task.claim());

    task.post("s999", "i", "1", false);
    desk.restart();

    assertTrue(
        task.run().history().find("note:").orElseThrow().result().asUtf8().endsWith(" signal:s98"));
  }

  @Test
  void aSignalDuringTheRunEndsTheWaitAtOnce() {
    Run run = firstRun();
    task.post("s999", "i", "1", false);
    waitWidely(run);

    assertTrue(task.run().history().has("signal:s999"));
  }

  @Test
  void eachTimerEndsOneWait() {
    waitWidely(
        firstRun(),
        new StepCommand.StartTimer("timer:late", 900, ""),
        new StepCommand.StartTimer("timer:soon", 500, ""));
    desk.pass(500);
    waitWidely(task.run());
    desk.pass(399);
    assertEquals(Optional.empty(), task.claim());

    desk.pass(1);

    assertTrue(task.run().history().has("timer:late"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"SUCCESS", "PERMANENT_FAILURE"})
  void theEndOfAChildEndsTheWait(Outcome end) {
    waitWidely(firstRun(), DeskFixture.child("c", DeskFixture.spec(), 0));
    assertEquals(Optional.empty(), task.claim());
    MailDesk child = MailDesk.at(desk, "t:c");

    child.report(child.run(), end);

    assertTrue(task.run().history().hasOutcome("child:c"));
  }
}
