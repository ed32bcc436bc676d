package dev.mesh.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.TasksException;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/**
 * Shows that each wrong program does the harm that its page names, and that each right one passes
 * the kit's checks.
 */
class RulesTest {
  private static final Kind<Integer, String> KIND =
      Kind.of("rule", Integer.class, String.class).exact();

  private final List<String> mails = new ArrayList<>();
  private final Set<String> charges = new HashSet<>();
  private final Rules rules = new Rules(new Shop(), new Semaphore(1));
  private WorkflowKit kit;

  @Test
  void onlyStepsTouchTheWorld() {
    String kept = right((any, steps) -> rules.drawsInAStep(steps)).result();
    String lost = wrong((any, steps) -> rules.drawsOutsideAStep(steps)).result();
    assertEquals("your code is " + kept, mails.get(0));
    assertNotEquals("your code is " + lost, mails.get(1));
  }

  @Test
  void aStepSpeaksOnlyByItsOutcome() {
    assertEquals("seat 4A", right((any, steps) -> rules.returnsFromAStep(steps)).result());
    assertEquals("seat null", wrong((any, steps) -> rules.changesMemoryInAStep(steps)).result());
  }

  @Test
  void aStepMayRunTwice() {
    assertEquals("paid", right(rules::chargesUnderTheStepsKey).result());
    assertEquals(3, charges.size());
    charges.clear();
    assertEquals("paid", wrong(rules::chargesUnderTheTasksId).result());
    assertEquals(1, charges.size());
  }

  @Test
  void eachCallHasItsOwnName() {
    assertEquals("sent", right((any, steps) -> rules.addsIds(steps)).result());
    assertEquals(List.of("news for ada@x.org", "news for bob@x.org"), mails);
    TaskHandle<String> repeating = wrong((any, steps) -> rules.repeatsAName(steps));
    String error = assertThrows(TasksException.class, repeating::result).getMessage();
    assertTrue(error.contains("withId"), error);
  }

  @Test
  void aHandlerWaitsOnlyForItsTask() {
    TaskHandle<String> task = right((any, steps) -> rules.holdsAPermitInAStep(steps));
    kit.runUntilIdle();
    task.signal(Rules.ADDRESS, "ada@x.org");
    assertEquals("sent", task.result());
    assertEquals(1, rules.mailers().availablePermits());
    wrong((any, steps) -> rules.holdsAPermitAcrossAWait(steps));
    kit.runUntilIdle();
    assertEquals(0, rules.mailers().availablePermits());
  }

  private TaskHandle<String> right(Handler<Integer, String> handler) {
    kit = WorkflowKit.replayingEveryStep();
    return start(handler);
  }

  /** Starts a program without the checks, which would stop it before its harm. */
  private TaskHandle<String> wrong(Handler<Integer, String> handler) {
    kit = WorkflowKit.create().checks(false);
    return start(handler);
  }

  private TaskHandle<String> start(Handler<Integer, String> handler) {
    kit.workflows().handle(KIND, handler);
    return kit.workflows().start(KIND.task(1));
  }

  private final class Shop implements Rules.Shop {
    @Override
    public void mail(String text) {
      mails.add(text);
    }

    @Override
    public String reserve() {
      return "4A";
    }

    /** Charges once for each key, and loses its first answer. */
    @Override
    public void charge(String key) {
      if (charges.add(key)) {
        throw new IllegalStateException("no answer");
      }
    }

    @Override
    public String[] customers() {
      return new String[] {"ada@x.org", "bob@x.org"};
    }
  }
}
