package dev.mesh.langchain4j;

import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;

/** Runs agents of an exact kind in the test kit, on one {@link Stage} for each class. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class StageFixture {
  static final Kind<String, String> KIND = Kind.of("agent", String.class, String.class).exact();
  Stage stage; // not static, because the subclasses run side by side

  @BeforeAll
  void openStage() throws IOException {
    stage = new Stage();
  }

  @AfterAll
  void closeStage() throws IOException {
    stage.close();
  }

  TaskHandle<String> start(WorkflowKit kit, Handler<String, String> handler) {
    stage.takeEffects();
    kit.workflows().handle(KIND, handler);
    return kit.workflows().start(KIND.task(""));
  }

  /** Returns the answer of an agent, or its exception with the cause. */
  static String outcomeOf(Supplier<Object> agent) {
    try {
      return String.valueOf(agent.get());
    } catch (RuntimeException e) {
      return "throws " + e + " from " + e.getCause();
    }
  }
}
