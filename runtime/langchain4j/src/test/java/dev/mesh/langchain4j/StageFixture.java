package dev.mesh.langchain4j;

import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** Runs agents of an exact kind in the test kit, on one {@link Stage} for each class. */
abstract class StageFixture {
  static final Kind<String, String> KIND = Kind.of("agent", String.class, String.class).exact();
  static Stage stage;

  @BeforeAll
  static void openStage() throws IOException {
    stage = new Stage();
  }

  @AfterAll
  static void closeStage() throws IOException {
    stage.close();
  }

  static TaskHandle<String> start(WorkflowKit kit, Handler<String, String> handler) {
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
