package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.MailDesk.store;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.desk.MailDesk.Run;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Posted.Fate;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LastWaitsTest {
  private static final StepCommand RESULT = store("work", "1");
  private static final StepCommand EXACT = StepCommand.Store.EXACT;

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1 << 30));
  private final MailDesk task = MailDesk.at(desk, "t");

  private Run listenBesideStep() {
    task.submit();
    Run run = task.run();
    task.report(run, Outcome.STEP, EXACT, store("note:", "start:work work signal:item"));
    return run;
  }

  private Call item(String id) {
    return new ContentCall.Post(
        new ContentCall.Signal(desk.nextCall(), "t", "item", Optional.of(id), Bytes.utf8(id), true),
        "",
        Headers.NONE,
        Optional.empty());
  }

  private List<Fate> fates() {
    return desk.answers.stream()
        .filter(Answer.Posted.class::isInstance)
        .map(it -> ((Answer.Posted) it).fate())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMissedSignalGetsOneMoreRunAndALaterOneIsRefused(boolean isCommitted) {
    Run run = listenBesideStep();
    desk.receive(item("missed"));
    if (isCommitted) {
      desk.turn();
    }

    task.report(run, Outcome.SUCCESS, RESULT, store("mesh.now.1", "0"), store("state:", "[]"));
    desk.call(item("later"));

    Run again = task.run();
    assertEquals(List.of("missed"), again.values());
    assertTrue(again.history().positionOf("signal:item") < again.history().positionOf("work"));
    assertFalse(again.history().has("state:") || again.history().has("mesh.now.1"));
    task.report(again, Outcome.SUCCESS);
    assertEquals(List.of(Fate.TOO_LATE), fates());
  }

  @ParameterizedTest
  @ValueSource(strings = {"heard:signal:item", "first:race"})
  void aHeardSignalOrADecidedRaceNeedsNoFurtherRun(String entry) {
    Run run = listenBesideStep();
    desk.call(item("a"));

    task.report(run, Outcome.SUCCESS, RESULT, store(entry, "work"));

    assertFalse(task.view("t").isOpen());
  }

  @ParameterizedTest
  @ValueSource(strings = {"step", "wait", "silence"})
  void heldSignalsGoOnInTheirOrder(String next) {
    Run run = listenBesideStep();
    task.report(run, Outcome.STEP, RESULT);
    desk.call(item("a"));
    desk.call(item("b"));
    assertEquals(List.of(), fates());

    switch (next) {
      case "step" -> task.report(run, Outcome.STEP, store("note:", "start:next next"));
      case "wait" -> task.suspend(run, "signal:item");
      default -> desk.pass(2_000);
    }

    assertEquals(List.of(Fate.STORED, Fate.STORED), fates());
    assertEquals(
        "b", task.view("t").history().find("signal:item:2").orElseThrow().result().asUtf8());
  }
}
