package dev.mesh.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.TasksException;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.TaskHandle;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CheckoutTest {
  private final WorkflowKit kit = WorkflowKit.replayingEveryStep();
  private final Calls calls = new Calls();
  private TaskHandle<String> order;

  @BeforeEach
  void placeAnOrder() {
    Checkout.register(kit.workflows(), new Shop());
    order = kit.workflows().start(Checkout.BUY.task(new Checkout.Order("book", 42)).id("o"));
  }

  @Test
  void repeatsAChargeUnderTheSameId() {
    calls.failOnce("charge o 42");
    assertEquals("receipt", order.result());
    calls.assertMade("reserve o book", "charge o 42", "charge o 42");
  }

  @Test
  void undoesOnlyTheStepsThatHaveBegun() {
    calls.refuse("reserve o book");
    assertThrows(TasksException.class, order::result);
    calls.assertMade("reserve o book", "release o");
  }

  @Test
  void undoesInReverseOrderAndRetriesACompensation() {
    calls.refuse("charge o 42");
    calls.failOnce("refund o");
    assertThrows(TasksException.class, order::result);
    calls.assertMade("reserve o book", "charge o 42", "refund o", "refund o", "release o");
  }

  @Test
  void refundsAChargeThatACancelHasInterrupted() {
    calls.during("charge o 42", () -> kit.cancel("o"));
    kit.runUntilIdle();
    calls.assertMade("reserve o book", "charge o 42", "refund o", "release o");
  }

  @Test
  void anUndoneOrderRunsAgainUnderAnotherId() {
    calls.during("charge o 42", () -> kit.cancel("o"));
    kit.runUntilIdle();
    assertEquals(List.of(), order.repair(TaskRepair.rerunFrom("")).warnings());
    assertEquals("receipt", order.result());
    calls.assertMade(
        "reserve o book",
        "charge o 42",
        "refund o",
        "release o",
        "reserve o' book",
        "charge o' 42");
  }

  private static final class Ids {
    private final List<String> seen = new ArrayList<>();

    /** Returns the task's id, with one more stroke for each new random part. */
    String nameOf(String id) {
      if (!seen.contains(id)) {
        seen.add(id);
      }
      return id.substring(0, id.indexOf('/')) + "'".repeat(seen.indexOf(id));
    }
  }

  private final class Shop implements Checkout.Shop {
    private final Ids ids = new Ids();

    @Override
    public void reserve(String id, String item) {
      calls.make("reserve " + ids.nameOf(id) + " " + item);
    }

    @Override
    public void release(String id) {
      calls.make("release " + ids.nameOf(id));
    }

    @Override
    public String charge(String id, long cents) {
      calls.make("charge " + ids.nameOf(id) + " " + cents);
      return "receipt";
    }

    @Override
    public void refund(String id) {
      calls.make("refund " + ids.nameOf(id));
    }
  }
}
