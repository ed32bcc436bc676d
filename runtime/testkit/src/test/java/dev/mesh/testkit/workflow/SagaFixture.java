package dev.mesh.testkit.workflow;

import dev.mesh.task.TaskStatus;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.time.Duration;

/** A kit with short forms for the sagas of exact kinds. */
abstract class SagaFixture extends KitFixture {
  static final Kind<Void, String> PLAIN = Kind.of("order", Void.class, String.class).retries(1);
  static final Kind<Void, String> EXACT = PLAIN.exact();
  static final Kind<Void, String> FLIGHT = Kind.of("flight", Void.class, String.class).exact();
  static final Signal<String> GO = Signal.of("go", String.class);

  SagaFixture(boolean replays) {
    kit = replays ? WorkflowKit.replayingEveryStep() : WorkflowKit.create();
  }

  TaskHandle<String> start(Kind<Void, String> kind, Handler<Void, String> handler) {
    kit.workflows().handle(kind, handler);
    TaskHandle<String> task = kit.workflows().start(kind.task(null).id("t"));
    kit.runFor(Duration.ZERO);
    return task;
  }

  Step<String> booking(Steps steps, String name, int failures) {
    return failing(name, failures)
        .undo(was ->
            steps.step("un" + name, () -> effects.add("un" + was.result().orElse("seen " + name))));
  }

  TaskStatus cancel() {
    kit.cancel("t");
    kit.runFor(HOUR);
    return kit.view("t").status();
  }
}
