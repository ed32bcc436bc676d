package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.task.DurableSteps;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.ledger.TaskContents;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Workflows that 8b0f8337 has left asleep after a failure that it has not stored. */
class OldHistoriesTest extends KitFixture {
  private static final Wait SLEEP = Wait.forTime("sleep:1", HOUR.toMillis());
  private static final Task MAIL = Task.of("mail");

  private final KitLedger ledger = WorkflowKit.newLedger();

  @BeforeEach
  void useTheLedger() {
    kit = new WorkflowKit(ledger, false, 1_000_000);
  }

  private void applyOld(Consumer<LedgerEntry> changes) {
    LedgerEntry entry = new LedgerEntry(0);
    changes.accept(entry);
    ledger.state().apply(entry.toUnstampedBytes(ledger.nowMillis()));
  }

  private void submitOld(Task task) {
    applyOld(
        entry -> entry.add(new Change.Submit(task.id(), TaskContents.of(task), Optional.empty())));
  }

  /** Leaves {@link #ORDER} asleep with these finished steps, as the release did, and upgrades. */
  private void leaveAsleep(Wait wait, String... finished) {
    submitOld(ORDER);
    applyOld(entry -> entry.add(new Change.Award("t", new WorkerId(KitLedger.PEER, 0))));
    for (String step : finished) {
      StepCommand store = new StepCommand.Store(step, Bytes.utf8('"' + step + '"'));
      applyOld(entry -> entry.add(new Change.CarryOut("t", 1, List.of(store))));
    }
    long until = wait.equals(SLEEP) ? ledger.nowMillis() + wait.millis() : Long.MAX_VALUE;
    applyOld(entry -> entry.add(new Change.Suspend("t", 1, wait, until)));
    ledger.changeLeader();
    ledger.state().checkInvariants();
  }

  private String payOrGiveUp(DurableSteps steps, int failures) throws Exception {
    try {
      return steps.start(failing("pay", failures)).get();
    } catch (IOException e) {
      return "unpaid";
    }
  }

  @Test
  void aStepBeforeTheSleepRunsOnceMoreAndItsFailureIsThenStored() {
    leaveAsleep(SLEEP, "reserve");
    deploy(steps -> {
      String paid = effect(steps, "reserve") + payOrGiveUp(steps, 1);
      steps.sleep(HOUR);
      steps.sleep(HOUR);
      return paid + effect(steps, "close");
    });
    assertEquals("reserveunpaidclose", result("t"));
    assertEffects("pay", "close");
  }

  @Test
  void aStepThatSucceedsThisTimeMayPassTheSleepBy() {
    leaveAsleep(SLEEP);
    deploy(steps -> {
      if (payOrGiveUp(steps, 0).equals("unpaid")) {
        steps.sleep(HOUR);
      }
      return "done";
    });
    assertEquals("done", result("t"));
    assertEffects("pay");
  }

  @Test
  void aStepBeforeAnAwaitedChildRunsOnceMore() {
    submitOld(MAIL.id("t:1"));
    leaveAsleep(Wait.forTask("run:1", "t:1"));
    handle("mail", steps -> effect(steps, "mail"));
    deploy(steps -> payOrGiveUp(steps, 1) + text(steps.run(MAIL)));
    assertEquals("unpaidmail", result("t"));
    assertEffects("mail", "pay");
  }

  @Test
  void aStepBeforeAFinishedOneFailsAgainWithoutRunning() {
    leaveAsleep(Wait.forSignal("go"), "refund");
    deploy(steps -> {
      try {
        return effect(steps, "pay");
      } catch (Exception e) {
        effect(steps, "refund");
      }
      steps.signal("go");
      steps.sleep(HOUR);
      return effect(steps, "close");
    });
    kit.signal("t", "go", bytes(""));
    assertEquals("close", result("t"));
    assertEffects("close");
  }

  @Test
  void aCaughtChildFailsAgainAfterASignal() {
    submitOld(MAIL.id("t:1"));
    applyOld(entry ->
        entry.add(new Change.End("t:1", 0, new End(Status.FAILED, Bytes.utf8("down"), 0, 0))));
    leaveAsleep(Wait.forSignal("go"), "note");
    deploy(steps -> {
      try {
        return steps.run(MAIL);
      } catch (TasksException e) {
        return effect(steps, "note") + text(steps.signal("go"));
      }
    });
    kit.signal("t", "go", bytes("!"));
    assertEquals("note!", result("t"));
  }

  @Test
  void changedCodeStillStops() {
    leaveAsleep(SLEEP, "pay");
    deploy(steps -> effect(steps, "check") + effect(steps, "pay"));
    assertContains("asks for 'check', but has left out 'pay'", error("t"));
    deploy(steps -> {
      try {
        return effect(steps, "check");
      } catch (Exception e) {
        return "another branch";
      }
    });
    kit.retry("t");
    assertContains("has ended, but has left out 'pay'", error("t"));
    assertEffects();
  }

  @Test
  void whatHappensAfterTheUpgradeIsCheckedStrictly() {
    leaveAsleep(SLEEP);
    Script rest =
        steps -> {
          steps.sleep(HOUR);
          steps.sleep(HOUR);
          return steps.signal("go");
        };
    deploy(rest);
    kit.runFor(DAY);
    deploy(steps -> payOrGiveUp(steps, 1) + rest.run(steps));
    kit.signal("t", "go", bytes(""));
    assertContains("asks for 'pay', but has left out 'sleep:2'", error("t"));
    assertEffects();
  }
}
