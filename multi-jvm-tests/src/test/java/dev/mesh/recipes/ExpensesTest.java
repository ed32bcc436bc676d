package dev.mesh.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.TasksException;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.TaskHandle;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ExpensesTest {
  private final WorkflowKit kit = WorkflowKit.replayingEveryStep();
  private final Calls calls = new Calls();
  private TaskHandle<String> claim;

  @BeforeEach
  void claimAndWaitSixDays() {
    Expenses.register(kit.workflows(), new Office());
    claim = kit.workflows().start(Expenses.CLAIM.task(new Expenses.Expense("ada", 42)).id("e"));
    kit.runFor(Duration.ofDays(6));
  }

  @Test
  void paysOnceForTwoApprovals() {
    Expenses.answer(kit.workflows(), "e", true);
    Expenses.answer(kit.workflows(), "e", true);
    assertEquals("paid", claim.result());
    calls.assertMade("ask k1 e", "pay k2");
  }

  @Test
  void paysNothingAfterARejection() {
    Expenses.answer(kit.workflows(), "e", false);
    assertEquals("rejected", claim.result());
    calls.assertMade("ask k1 e");
  }

  @Test
  void refusesALateApproval() {
    kit.runFor(Duration.ofDays(2));
    assertThrows(TasksException.class, () -> Expenses.answer(kit.workflows(), "e", true));
    assertEquals("unanswered", claim.result());
    calls.assertMade("ask k1 e");
  }

  private final class Office implements Expenses.Office {
    @Override
    public void ask(String key, String id, Expenses.Expense expense) {
      calls.make("ask " + calls.nameOf(key) + " " + id);
    }

    @Override
    public void pay(String key, Expenses.Expense expense) {
      calls.make("pay " + calls.nameOf(key));
    }
  }
}
