package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.TaskContext;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The text with which the reader of a stream ends. */
class StreamTextTest extends KitFixture {
  private static final Kind<String, String> CHAT =
      Kind.of("chat", String.class, String.class).retries(0);

  private TaskHandle<String> start(Handler<String, String> handler) {
    kit.workflows().handle(CHAT, handler);
    return kit.workflows().start(CHAT.task(""));
  }

  /**
   * Returns a step that emits the digits up to 4, and fails once between a 3 and its checkpoint.
   */
  private Step<String> digits(TaskContext steps) {
    return Step.resumable(
        "digits",
        String.class,
        checkpoint -> {
          for (int digit = checkpoint.load(Integer.class).orElse(0); digit < 5; digit++) {
            steps.emit("" + digit);
            if (digit == 3 && effects.isEmpty()) {
              effects.add("failure");
              throw new IOException("down");
            }
            checkpoint.save(digit + 1);
          }
          return "";
        });
  }

  @Test
  void aResumedStepShowsEachPartOnce() {
    assertEquals(
        "01234", start((any, steps) -> steps.step(digits(steps).retries(1))).stream().readToEnd());
  }

  @Test
  void aFailedTaskKeepsItsLastTextAndARetryResumesIt() {
    TaskHandle<String> task = start((any, steps) -> steps.step(digits(steps)));
    assertEquals("0123", task.stream().readToEnd());
    kit.retry(task.id());
    assertEquals("01234", task.stream().readToEnd());
  }

  @Test
  void aFailureThatIsTakenBackKeepsTheTextBeforeItsCheckpoint() {
    TaskHandle<String> task =
        start((any, steps) -> {
          try {
            return steps.step(digits(steps));
          } finally {
            steps.publish("over");
            steps.emit("!");
          }
        });
    assertThrows(TasksException.class, task::result);
    kit.retry(task.id());
    assertEquals("01234!", task.stream().readToEnd());
  }

  @Test
  void aCaughtFailureLeavesOnlyTheTextOfItsFallback() {
    TaskHandle<String> task =
        start((any, steps) -> {
          try {
            return steps.step(digits(steps));
          } catch (IOException e) {
            return steps.step(
                "fallback",
                String.class,
                () -> {
                  steps.emit("other");
                  return "";
                });
          }
        });
    assertEquals("other", task.stream().readToEnd());
  }

  @Test
  void anEndedTrySavesNoCheckpoint() {
    List<Checkpoint> tries = new ArrayList<>();
    Step.Resumable<String> work =
        checkpoint -> {
          tries.add(checkpoint);
          if (tries.size() == 1) {
            throw new IOException("down");
          }
          return checkpoint.load(String.class).orElse("none");
        };
    TaskHandle<String> task =
        start((any, steps) -> {
          var step = steps.start(Step.resumable("a", String.class, work).retries(1));
          steps.step(
              "late",
              String.class,
              () -> {
                tries.get(0).save("late");
                return "";
              });
          return step.get();
        });
    assertEquals("none", task.result());
  }

  @Test
  void aCharacterStaysWholeAcrossTheTextOfOtherSteps() {
    byte[] euro = bytes("\u20ac");
    TaskHandle<String> task =
        start((any, steps) -> {
          steps.emit(Arrays.copyOf(euro, 1));
          steps.step(
              "smile",
              String.class,
              () -> {
                "\ud83d\ude00".chars().forEach(half -> steps.emit(String.valueOf((char) half)));
                return "";
              });
          steps.emit(Arrays.copyOfRange(euro, 1, 3));
          return "";
        });
    assertEquals("\ud83d\ude00\u20ac", task.stream().readToEnd());
  }
}
