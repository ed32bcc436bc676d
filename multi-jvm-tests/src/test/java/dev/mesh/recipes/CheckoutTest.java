package dev.mesh.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.TasksException;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.TaskHandle;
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
  void repeatsAChargeUnderTheSameKey() {
    calls.failOnce("charge k2 42");
    assertEquals("receipt", order.result());
    calls.assertMade("reserve k1 book", "charge k2 42", "charge k2 42");
  }

  @Test
  void undoesOnlyTheStepsThatHaveBegun() {
    calls.refuse("reserve k1 book");
    assertThrows(TasksException.class, order::result);
    calls.assertMade("reserve k1 book", "release k1");
  }

  @Test
  void undoesInReverseOrderAndRetriesACompensation() {
    calls.refuse("charge k2 42");
    calls.failOnce("refund k2");
    assertThrows(TasksException.class, order::result);
    calls.assertMade("reserve k1 book", "charge k2 42", "refund k2", "refund k2", "release k1");
  }

  @Test
  void refundsAChargeThatACancelHasInterrupted() {
    interruptTheCharge();
    kit.runUntilIdle();
    calls.assertMade("reserve k1 book", "charge k2 42", "refund k2", "release k1");
  }

  @Test
  void anUndoneOrderRunsAgainUnderOtherKeys() {
    interruptTheCharge();
    kit.runUntilIdle();
    assertEquals(List.of(), order.repair(TaskRepair.rerunFrom("")).warnings());
    assertEquals("receipt", order.result());
    calls.assertMade(
        "reserve k1 book",
        "charge k2 42",
        "refund k2",
        "release k1",
        "reserve k3 book",
        "charge k4 42");
  }

  @Test
  void aChargeThatOutrunsTheCancelCompletesTheOrder() {
    calls.during("charge k2 42", () -> kit.cancel("o"));
    assertEquals("receipt", order.result());
    calls.assertMade("reserve k1 book", "charge k2 42");
  }

  private void interruptTheCharge() {
    calls.during(
        "charge k2 42",
        () -> {
          kit.cancel("o");
          throw new IllegalStateException("interrupted");
        });
  }

  private final class Shop implements Checkout.Shop {
    @Override
    public String reserve(String key, String item) {
      calls.make("reserve " + calls.nameOf(key) + " " + item);
      return "reservation";
    }

    @Override
    public void release(String key) {
      calls.make("release " + calls.nameOf(key));
    }

    @Override
    public String charge(String key, long cents) {
      calls.make("charge " + calls.nameOf(key) + " " + cents);
      return "receipt";
    }

    @Override
    public void refund(String key) {
      calls.make("refund " + calls.nameOf(key));
    }
  }
}
