package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.caller.CallQueues;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Connects a caller to a desk, and delivers the copy of a repeated call after the answer. */
class LateCopiesTest {
  private final DeskFixture desk = new DeskFixture();
  private final List<Answer> finished = new ArrayList<>();
  private final CallQueues caller = new CallQueues(1, 1 << 20, desk::nextCall, finished::add);

  private void deliver(List<Call> calls) {
    for (Call call : calls) {
      desk.call(call);
      desk.answers.forEach(answer -> caller.answered(0, answer, 0));
    }
  }

  /** Runs a call until its caller has the answer, and returns the copy that is still under way. */
  private Call answerRepeated(Call call) {
    caller.add(0, call);
    List<Call> first = caller.take(0, 0);
    caller.leaderChanged(0, 0);
    Call copy = caller.take(0, 0).get(0);
    deliver(first);
    deliver(caller.take(0, 0));
    assertEquals(1, finished.size());
    assertTrue(caller.isIdle());
    return copy;
  }

  private void submitAndFail(String id) {
    desk.offer(A, 1);
    desk.submitToGroup(id, "g");
    desk.end(A, desk.award(A), Outcome.PERMANENT_FAILURE, "no use");
  }

  @Test
  void aPauseDoesNotUndoALaterResumeAfterARestart() {
    Call copy = answerRepeated(new OperatorCall.SetPaused(desk.nextCall(), "work", true));
    assertEquals(List.of(new Answer.Paused(copy.number(), List.of("work"))), finished);
    desk.call(new OperatorCall.SetPaused(desk.nextCall(), "work", false));
    desk.restart();
    desk.call(copy);
    assertEquals(List.of(), desk.state.paused());
  }

  @Test
  void aRepeatedTaskLetsNoLaterTaskOfItsKeyOvertakeAnEarlierOne() {
    TaskContent content = TaskContent.of(DeskFixture.spec().key("k").build(), Bytes.EMPTY);
    desk.call(new Call.Submit(desk.nextCall(), "k~old", content, false));
    caller.updateLevel(Build.LEVEL_3);
    for (String id : List.of("k~first", "k~old", "k~last")) {
      caller.add(0, new Call.Submit(desk.nextCall(), id, content, false));
    }
    List<Call> calls = caller.take(0, 0);
    deliver(calls.subList(2, 3));
    deliver(calls.subList(1, 2));
    deliver(caller.take(0, 0));
    deliver(calls.subList(0, 1));
    deliver(caller.take(0, 0));
    assertEquals(
        List.of("k~first", "k~last"), desk.state.keys().view("k", desk.state.stamp()).next());
    assertTrue(caller.isIdle());
  }

  @Test
  void aCancelDoesNotUndoALaterRetry() {
    submitAndFail("t");
    assertSparesARetry(answerRepeated(new Call.Cancel(desk.nextCall(), "t")));
  }

  @Test
  void theCancelOfAGroupDoesNotUndoALaterRetry() {
    submitAndFail("t");
    assertSparesARetry(answerRepeated(new Call.CancelGroup(desk.nextCall(), "g")));
  }

  private void assertSparesARetry(Call copy) {
    desk.retry("t");
    desk.call(copy);
    assertTrue(desk.view("t").record().isOpen());
  }

  @Test
  void aRefusedRetryDoesNotRunATaskLater() {
    Call copy = answerRepeated(new Call.Retry(desk.nextCall(), "t"));
    assertInstanceOf(Answer.Refused.class, finished.get(0));
    submitAndFail("t");
    desk.call(copy);
    assertEquals(Phase.FAILED, desk.view("t").phase());
  }

  @Test
  void dropsACopyWhileItsSealIsUncommitted() {
    long number = desk.nextCall();
    desk.receive(new Call.Seal(number));
    desk.call(new OperatorCall.SetPaused(number, "work", true));
    assertEquals(List.of(), desk.state.paused());
  }

  @Test
  void repeatsALostSealBeforeItAnswers() {
    caller.add(0, new OperatorCall.SetPaused(desk.nextCall(), "work", true));
    caller.take(0, 0);
    caller.leaderChanged(0, 0);
    deliver(caller.take(0, 0));
    List<Call> lost = caller.take(0, 0);
    assertEquals(List.of(), finished);
    caller.leaderChanged(0, 0);
    assertEquals(lost, caller.take(0, 0));
    deliver(lost);
    assertInstanceOf(Answer.Paused.class, finished.get(0));
  }

  @Test
  void aCallThatWasSentOnceNeedsNoSeal() {
    caller.add(0, new OperatorCall.SetPaused(desk.nextCall(), "work", true));
    deliver(caller.take(0, 0));
    assertEquals(1, finished.size());
    assertTrue(caller.isIdle());
  }
}
