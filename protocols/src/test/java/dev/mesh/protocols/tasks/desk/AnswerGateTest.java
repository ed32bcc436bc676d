package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AnswerGateTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final Call GET = new Call.Get(1, "task", 0);
  private static final List<Answer> NONE =
      List.of(new Answer.Refused(1, Answer.Reason.NOT_FOUND, "no such task"));

  private final AnswerGate gate = new AnswerGate();

  private void deny(PeerId caller) {
    gate.received(caller, GET);
    gate.answered(caller, NONE);
  }

  @Test
  void releasesOnlyTheAnswersToCallsFromBeforeTheRound() {
    deny(A);
    long mark = gate.mark();
    deny(B);
    assertEquals(Map.of(), gate.takeAnswers());

    gate.confirmed(mark);

    assertEquals(Map.of(A, NONE), gate.takeAnswers());
  }

  @Test
  void needsNoRoundForAnAnswerThatFollowsACommit() {
    gate.received(A, GET);
    gate.confirmed(gate.mark());
    gate.answered(A, NONE);

    assertFalse(gate.takeRound());
    assertEquals(Map.of(A, NONE), gate.takeAnswers());
  }

  @Test
  void replacesALostRoundWhenTheCallIsRepeated() {
    deny(A);
    assertTrue(gate.takeRound());
    assertFalse(gate.takeRound());

    deny(A);

    assertTrue(gate.takeRound());
  }

  @Test
  void boundsTheCallsThatNeverGetAnAnswer() {
    for (int number = 0; number < AnswerGate.MAX_UNCONFIRMED; number++) {
      assertFalse(gate.takeRound());
      gate.received(A, new Call.Get(number, "task", Call.Get.UNTIL_END));
    }
    assertTrue(gate.takeRound());
  }
}
