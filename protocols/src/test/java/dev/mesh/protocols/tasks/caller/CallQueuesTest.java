package dev.mesh.protocols.tasks.caller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CallQueuesTest {
  private static final int MIB = 1 << 20;

  // Ids that ledger 0 keeps, and ids that ledger 1 keeps.
  private static final String A0 = idIn(0, "a");
  private static final String B1 = idIn(1, "b");
  private static final String C1 = idIn(1, "c");

  private final List<Answer> finished = new ArrayList<>();
  private final AtomicLong numbers = new AtomicLong(1_000_000);
  private final CallQueues calls =
      new CallQueues(2, 20 * MIB, numbers::incrementAndGet, finished::add);

  private static String idIn(int ledger, String prefix) {
    return Stream.iterate(prefix, id -> id + "x")
        .filter(id -> LedgerId.numberOf(id, 2) == ledger)
        .findFirst()
        .orElseThrow();
  }

  private static TaskContent content(int bytes, String... after) {
    Predecessors predecessors = new Predecessors(List.of(after), false);
    TaskSpec spec =
        new TaskSpec(
            Bytes.EMPTY, 0, 0, 0, Long.MAX_VALUE, predecessors, Optional.empty(), Optional.empty());
    return TaskContent.of(spec, Bytes.wrap(new byte[bytes]));
  }

  private Optional<String> submit(long number, String id, int bytes, String... after) {
    TaskContent content = content(bytes, after);
    return calls.add(LedgerId.numberOf(id, 2), new Call.Submit(number, id, content, true));
  }

  private List<Long> take(int ledger) {
    return calls.take(ledger, 0).stream().map(Call::number).toList();
  }

  private void refuseQuestion(int ledger, String id, Reason reason) {
    Call.Get question = (Call.Get) calls.take(ledger, 0).get(0);
    assertEquals(id, question.id());
    calls.answered(ledger, new Answer.Refused(question.number(), reason, ""), 0);
  }

  @Test
  void refusesACallWhenTooManyWait() {
    for (int i = 0; i < 100_000; i++) {
      assertEquals(Optional.empty(), calls.add(i % 2, new Call.Get(i, "t", 0)));
    }
    assertTrue(calls.add(0, new Call.Get(100_000, "t", 0)).orElseThrow().contains("100000 calls"));
    take(1);
    assertEquals(Optional.empty(), calls.add(0, new Call.Get(100_000, "t", 0)));
  }

  @Test
  void boundsTheBytesThatWaitAndTheBytesInFlight() {
    submit(1, A0, 9 * MIB);
    submit(2, A0, 9 * MIB);
    assertTrue(submit(3, B1, 9 * MIB).orElseThrow().contains("limit of 20971520"));
    assertEquals(Optional.empty(), submit(4, B1 + ":child", 9 * MIB));
    assertEquals(List.of(1L), take(0));
    calls.answered(0, new Answer.Taken(1), 0);
    assertEquals(List.of(2L), take(0));
    calls.giveUp(1, 4);
    assertEquals(Optional.empty(), submit(5, B1, 9 * MIB));
  }

  @Test
  void holdsAChainBackUntilItsPredecessorsAreAccepted() {
    submit(1, A0, 0);
    submit(2, B1, 0, A0);
    submit(3, C1, 0, B1);
    assertEquals(List.of(1L), take(0));
    assertEquals(List.of(), take(1));
    calls.answered(0, new Answer.Taken(1), 0);
    assertEquals(List.of(2L), take(1));
    calls.answered(1, new Answer.Taken(2), 0);
    assertEquals(List.of(3L), take(1));
  }

  @Test
  void acceptsAPredecessorWhoseRecordIsGone() {
    submit(1, B1, 0, A0);
    refuseQuestion(0, A0, Reason.GONE);
    assertEquals(List.of(1L), take(1));
    assertEquals(List.of(), finished);
  }

  @Test
  void refusesATaskWhosePredecessorWasRefused() {
    submit(1, A0, 0);
    submit(2, B1, 0, A0);
    take(0);
    calls.answered(0, new Answer.Refused(1, Reason.INVALID, ""), 0);
    refuseQuestion(0, A0, Reason.NOT_FOUND);
    refuseQuestion(1, B1, Reason.NOT_FOUND);
    Answer.Refused refusal = (Answer.Refused) finished.get(1);
    assertEquals(2, refusal.call());
    assertEquals(Reason.NO_PREDECESSOR, refusal.reason());
    assertTrue(refusal.message().endsWith("submit '" + A0 + "' first"), refusal.message());
    assertTrue(calls.isIdle());
  }

  @Test
  void neverSendsATaskWhosePredecessorIsUnknown() {
    submit(1, B1, 0, A0);
    refuseQuestion(0, A0, Reason.NOT_FOUND);
    refuseQuestion(1, B1, Reason.GONE);
    assertEquals(List.of(new Answer.Refused(1, Reason.GONE, "")), finished);
    assertTrue(calls.isIdle());
  }

  @Test
  void repeatsAKnownTaskWhosePredecessorIsForgotten() {
    for (int bytes : List.of(0, 1)) {
      submit(1 + bytes, B1, bytes, A0);
      refuseQuestion(0, A0, Reason.NOT_FOUND);
      TaskRecord open =
          new TaskRecord(
              B1,
              content(1, A0),
              0,
              0,
              Optional.empty(),
              Tries.NONE,
              History.NONE,
              Optional.empty());
      calls.answered(1, new Answer.Found(take(1).get(0), Answer.TaskView.of(open), true), 0);
    }
    assertEquals(Reason.CONFLICT, ((Answer.Refused) finished.get(0)).reason());
    assertEquals(List.of(new Call.Get(2, B1, Call.Get.UNTIL_END, false)), calls.take(1, 0));
  }

  @Test
  void dropsTheQuestionsOfACallerThatHasGivenUp() {
    submit(1, B1, 0, A0);
    calls.giveUp(1, 1);
    assertTrue(calls.isIdle());
  }
}
