package dev.mesh.protocols.tasks.caller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the calls that a peer's applications make to the task ledger. */
class LedgerCallsTest {
  private final LedgerCalls calls = new LedgerCalls();

  private static Call get(long number) {
    return new Call.Get(number, "task-" + number, 0);
  }

  private List<Long> take(long now) {
    return calls.take(now).stream().map(Call::number).toList();
  }

  @Test
  void triesOneRefusedTaskAgainAndThenTheOthersOfItsKind() {
    List.of(submit(1, "a"), submit(2, "b"), submit(3, "c")).forEach(calls::add);
    take(0).forEach(it -> assertFalse(calls.answered(full(it), 0)));

    assertEquals(List.of(), take(49));
    assertEquals(List.of(1L), take(50));
    assertEquals(List.of(), take(100));
    calls.answered(full(1), 100);
    calls.giveUp(1);
    assertEquals(List.of(2L), take(150));
    calls.answered(new Answer.Taken(2), 150);
    assertEquals(List.of(3L), take(150));
  }

  @Test
  void aRefusedFloodHoldsBackNoOtherCall() {
    for (int number = 1; number <= 5_000; number++) {
      calls.add(submit(number, "flood-" + number));
    }
    calls.add(submit(5_001, "urgent"));

    for (int round = 0; round < 2; round++) {
      take(0).forEach(it -> calls.answered(full(it), 0));
    }

    assertTrue(take(0).contains(5_001L));
  }

  private static Answer full(long call) {
    return new Answer.Refused(call, Reason.FULL, "full");
  }

  @Test
  void keepsTheOrderOfCallsWhileTheLedgerHasRoom() {
    calls.add(submit(1, "a"));
    calls.add(get(2));
    calls.add(submit(3, "b"));
    assertEquals(List.of(1L, 2L, 3L), take(0));
  }

  @Test
  void repeatsATaskThatHasOvertakenItsPredecessor() {
    calls.add(submit(1, "a"));
    calls.add(submit(2, "b", "a"));
    calls.add(submit(3, "c", "x"));
    take(0);
    assertFalse(calls.answered(new Answer.Refused(2, Reason.NO_PREDECESSOR, "no a"), 0));
    assertTrue(calls.answered(new Answer.Refused(3, Reason.NO_PREDECESSOR, "no x"), 0));
    calls.tick(5_000);
    assertEquals(List.of(1L, 2L), take(5_000));
    assertFalse(calls.answered(new Answer.Taken(1), 5_000));
    assertTrue(calls.answered(new Answer.Refused(2, Reason.NO_PREDECESSOR, "no a"), 5_000));
  }

  @Test
  void ignoresALateRefusalOfAnAcceptedTask() {
    calls.add(submit(1, "b", "a"));
    take(0);
    assertFalse(calls.answered(new Answer.Taken(1), 0));
    assertFalse(calls.answered(new Answer.Refused(1, Reason.NO_PREDECESSOR, "no a"), 0));
  }

  private static Call submit(long number, String id, String... after) {
    Predecessors predecessors = new Predecessors(List.of(after), false);
    TaskSpec spec =
        new TaskSpec(
            new Requirement("work", Set.of(), Requirement.Way.AUCTION).toBytes(),
            0,
            0,
            0,
            Long.MAX_VALUE,
            predecessors,
            Optional.empty(),
            Optional.empty());
    return new Call.Submit(number, id, TaskContent.of(spec, Bytes.EMPTY), true);
  }

  @Test
  void sendsOpenCallsAgainToANewLeader() {
    calls.add(get(1));
    calls.add(get(2));
    take(0);
    assertTrue(calls.answered(new Answer.Refused(1, Reason.NOT_FOUND, "none"), 0));
    calls.leaderChanged(10);
    assertEquals(List.of(2L), take(10));
  }

  @Test
  void callsThatWaitForTheEndOfTasksDoNotHoldUpOthers() {
    for (int i = 0; i < 5_000; i++) {
      calls.add(new Call.Get(i, "t", 10_000));
    }
    calls.add(new Call.Get(5_000, "other", 0));
    assertEquals(5_001, calls.take(0).size());
  }

  @Test
  void aRepeatedCallWaitsOnlyForTheRestOfItsTime() {
    calls.add(new Call.Get(1, "t", 10_000));
    calls.take(0);
    calls.tick(4_000);
    assertEquals(List.of(new Call.Get(1, "t", 6_000)), calls.take(4_000));
    calls.leaderChanged(11_000);
    assertEquals(List.of(new Call.Get(1, "t", 0)), calls.take(11_000));
  }

  @Test
  void repeatsACallAfterSomeSecondsWithoutAnswer() {
    calls.add(get(1));
    take(0);
    calls.tick(1_000);
    assertEquals(List.of(), take(1_000));
    calls.tick(5_000);
    assertEquals(List.of(1L), take(5_000));
    calls.giveUp(1);
    assertTrue(calls.isIdle());
  }

  @Test
  void givesBackWhatACopyOfAClaimGetsAfterAnEmptyAnswer() {
    WorkerId worker = repeatedClaim();
    assertTrue(calls.answered(new Answer.Claimed(1, List.of()), 0));

    assertFalse(calls.answered(claimed(), 0));
    assertEquals(List.of(new WorkerCall.Withdraw(1, worker, List.of("a"))), calls.take(0));
    assertFalse(calls.answered(new Answer.Claimed(1, List.of()), 0));
    assertTrue(calls.isIdle());
  }

  @Test
  void keepsTheTasksOfAClaimThatIsAnsweredTwice() {
    repeatedClaim();
    assertTrue(calls.answered(claimed(), 0));

    assertFalse(calls.answered(claimed(), 0));
    assertTrue(calls.isIdle());
  }

  @Test
  void asksForTheStateOfAnAcceptedTaskWhenItsWaitIsOver() {
    calls.add(new Call.Submit(1, "a", ((Call.Submit) submit(1, "a")).content(), true));
    take(0);
    assertFalse(calls.answered(new Answer.Taken(1), 0));
    calls.waitUntil(1, 5_000);

    calls.tick(4_999);
    assertEquals(List.of(), calls.take(4_999));
    List<Call> question = List.of(new Call.Get(1, "a", 0, false));
    calls.tick(5_000);
    assertEquals(question, calls.take(5_000));
    assertFalse(calls.answered(new Answer.Taken(1), 5_000), "the answer to a copy");
    calls.tick(8_000);
    assertEquals(question, calls.take(8_000));
  }

  private WorkerId repeatedClaim() {
    WorkerId worker = new WorkerId(new PeerId("program"), 1, Optional.of("session"));
    WorkerCall.Wanted wanted = new WorkerCall.Wanted(Set.of("a"), Set.of(), Optional.empty(), 1);
    calls.add(new WorkerCall.Claim(1, worker, wanted, 0, false, false));
    take(0);
    calls.leaderChanged(0);
    take(0);
    return worker;
  }

  private static Answer claimed() {
    TaskContent content = ((Call.Submit) submit(2, "a")).content();
    return new Answer.Claimed(
        1,
        List.of(
            new Orders.AwardedTask("a", 7, 1, 0, content, List.of(), false, Optional.empty(), 0)));
  }
}
