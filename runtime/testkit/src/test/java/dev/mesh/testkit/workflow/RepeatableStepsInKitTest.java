package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.directory.Build;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The kit's checks of repeatable steps, and the kinds that accept such steps. */
class RepeatableStepsInKitTest {
  private static final Kind<Void, String> QUOTE = Kind.of("quote", Void.class, String.class);

  private final List<String> events = new ArrayList<>();

  private final Handler<Void, String> threeReads =
      (none, steps) -> {
        events.add("top");
        return steps.step(read("a")) + steps.step(read("b")) + steps.step(read("c"));
      };

  private Step<String> read(String name) {
    return Step.of(
            name,
            String.class,
            () -> {
              events.add(name);
              return name;
            })
        .repeatable();
  }

  private String run(WorkflowKit kit, Kind<Void, String> kind) {
    kit.workflows().handle(kind, threeReads);
    return kit.workflows().start(kind.task(null)).result();
  }

  @Test
  void bothPassesRunEachStepOnce() throws Exception {
    WorkflowKit.bothWays(kit -> assertEquals("abc", run(kit, QUOTE.exact())));

    assertEquals("abcabc", String.join("", events).replace("top", ""));
  }

  @Test
  void theReplayedPassReplaysAfterEachStep() {
    run(WorkflowKit.replayingEveryStep().checks(false), QUOTE.exact());

    assertEquals(List.of("top", "a", "top", "b", "top", "c", "top"), events);
  }

  @Test
  void aKindThatIsNotExactRefusesTheStep() {
    TasksException refusal =
        assertThrows(TasksException.class, () -> run(WorkflowKit.create(), QUOTE));

    assertTrue(refusal.getMessage().contains("step 'a' is repeatable, but"), refusal::toString);
    assertEquals(List.of("top"), events);
  }

  @Test
  void theStepsAreOrdinaryBelowLevel4() {
    KitLedger ledger =
        new KitLedger(1_000_000_000_000L, 1_000_000) {
          @Override
          int level() {
            return Build.LEVEL_3;
          }
        };
    WorkflowKit kit = new WorkflowKit(ledger, false, 1_000);
    Step<Boolean> isStored =
        Step.of(
            "b",
            Boolean.class,
            () -> ledger.state().heldTask("t").orElseThrow().record().history().has("a"));
    kit.workflows()
        .handle(
            QUOTE.exact(),
            (none, steps) -> steps.step(read("a")) + " " + steps.step(isStored.repeatable()));

    assertEquals("a true", kit.workflows().start(QUOTE.exact().task(null).id("t")).result());
  }
}
