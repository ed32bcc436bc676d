package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.steps.Cancelled;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The kit starts an id again like a peer. */
class StartAgainTest {

  private static final Kind<String, String> SYNC = Kind.of("sync", String.class, String.class);

  private final WorkflowKit kit = WorkflowKit.create();
  private final Workflows workflows = kit.workflows();
  private final List<String> effects = new ArrayList<>();

  @Test
  void aRetriedStepStartsOneTask() {
    Kind<Void, String> caller = Kind.of("caller", Void.class, String.class).exact();
    AtomicInteger tries = new AtomicInteger();
    workflows.handle(
        SYNC.exact(),
        (order, steps) -> {
          steps.step("work", Boolean.class, () -> effects.add(order));
          return order;
        });
    workflows.handle(
        caller,
        (none, steps) ->
            steps.step(
                "start",
                String.class,
                () -> {
                  String id =
                      workflows
                          .start(SYNC.task("a").id("sync-42").again(steps.idempotencyKey()))
                          .id();
                  if (tries.incrementAndGet() % 3 != 0) {
                    throw new IllegalStateException("the answer is lost");
                  }
                  return id;
                }));

    workflows.start(caller.task(null)).result();
    workflows.start(caller.task(null)).result();

    assertEquals(List.of("a", "a"), effects);
  }

  @Test
  void aStartWaitsForTheCleanupOfACancelledTask() {
    workflows.handle(
        SYNC,
        (order, steps) -> {
          try {
            steps.sleep(Duration.ofHours(1));
            return order + effects;
          } catch (Cancelled e) {
            steps.uncancellable(() -> {
              steps.step("undo", Boolean.class, () -> effects.add(order));
            });
            throw e;
          }
        });
    TaskHandle<String> first = workflows.start(SYNC.task("a").id("sync-42"));
    kit.runFor(Duration.ofMinutes(1));
    first.cancel();

    assertEquals("b[a]", workflows.start(SYNC.task("b").id("sync-42").again()).result());
  }
}
