package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.MailDesk.store;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.desk.MailDesk.Run;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AcceptedSignalsTest {
  private static final StepCommand EXACT = StepCommand.Store.EXACT;

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1 << 30));
  private final MailDesk task = MailDesk.at(desk, "t");

  private void sendEarly() {
    Stream.of("~1", "~2", "~2").forEach(it -> task.post("scan", it, "1", false));
    task.post("close", "~3", "end", false);
  }

  @Test
  void theFirstExactTaskGetsItsEarlySignalsOnceAndInOrder() {
    task.submit();
    sendEarly();
    task.call(it -> new OperatorCall.DeclareExact(it, "work"));
    task.post("scan", "~2", "1", false);
    task.post("scan", "~4", "2", false);

    task.report(task.run(), Outcome.SUCCESS, EXACT, store("taken:signal:close", ""));

    Run run = task.run();
    assertEquals(List.of("1", "1", "end", "2"), run.values());
    assertEquals("2", run.history().find("signal:scan:3").orElseThrow().result().asUtf8());
    task.report(run, Outcome.SUCCESS, EXACT);
    assertFalse(task.view("t").isOpen());
  }

  @Test
  void earlySignalsStopNoStep() {
    task.submit();
    Run run = task.run();
    desk.pass(1);
    sendEarly();

    task.report(run, Outcome.STEP, EXACT);

    assertEquals(List.of("1", "end", "1"), task.read(run.award()).values());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anotherKindOrAnOlderMeshKeepsOnlyTheFirstSignal(boolean isOlder) {
    desk.level = isOlder ? Build.LEVEL_4 : Build.LEVEL_5;
    task.submit();
    sendEarly();
    Run run = task.run();

    task.report(run, Outcome.STEP, isOlder ? EXACT : StepCommand.Store.BEGUN);

    assertEquals(List.of("1", "end"), task.read(run.award()).values());
  }

  @Test
  void aStuckChildGetsTheSignalsOfItsParentAfterItsRepair() {
    task.submit();
    Run parent = task.run();
    task.report(parent, Outcome.STEP, EXACT, DeskFixture.child("c", DeskFixture.spec(), 0));
    MailDesk child = MailDesk.at(desk, "t:c");
    child.report(child.run(), Outcome.PERMANENT_FAILURE, EXACT, store("announced:x", "k once"));

    task.report(
        parent, Outcome.STEP, store("send:child:c:go:1", "a"), store("send:child:c:go:2", "b"));
    desk.restart();

    assertEquals(2, task.unread("t:c").count());
    assertFalse(task.view("t").history().has(EntryKind.WARNINGS));
    desk.retry("t:c");
    assertEquals(List.of("a", "b"), child.run().values());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCallerLearnsWhetherARetryCanStillReply(boolean hasUndone) {
    task.post("pay", "i", "1", true);
    task.report(
        task.run(),
        Outcome.PERMANENT_FAILURE,
        EXACT,
        store(hasUndone ? "unwind:" : "x", "failure no"),
        StepCommand.Store.SETTLED);

    Answer.Found answer = (Answer.Found) task.reply("pay", "i");

    assertEquals(
        hasUndone, answer.task().withPreviews().record().history().has(EntryKind.RETRY_REFUSAL));
  }
}
