package dev.mesh.testkit.workflow;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.DurableSteps;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Step;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A kit, and short forms for handlers with texts as results. */
abstract class KitFixture {
  static final Duration HOUR = Duration.ofHours(1);
  static final Duration DAY = Duration.ofDays(1);

  /** The task of most tests. */
  static final Task ORDER = Task.of("order").id("t");

  /** A handler whose result is the text of what it returns. */
  interface Script {
    Object run(TaskContext steps) throws Exception;
  }

  WorkflowKit kit = WorkflowKit.create();

  /** The names of the steps whose work has run, in order. */
  final List<String> effects = new ArrayList<>();

  final void handle(String kind, Script script) {
    kit.handle(kind, steps -> CompletableFuture.completedStage(bytes("" + script.run(steps))));
  }

  /** Deploys the handler of {@link #ORDER}. */
  final void deploy(Script script) {
    handle(ORDER.kind(), script);
  }

  /** Submits {@link #ORDER}, and runs what is due now. */
  final void begin() {
    kit.submit(ORDER);
    kit.runFor(Duration.ZERO);
  }

  final String result(String id) {
    return kit.result(id).value().asUtf8();
  }

  final String run(Task task) {
    return result(kit.submit(task));
  }

  /** Returns the error with which a task fails. */
  final String error(String id) {
    assertThrows(TasksException.class, () -> kit.result(id));
    assertEquals(TaskStatus.FAILED, kit.view(id).status());
    return kit.view(id).error().orElseThrow();
  }

  /** Runs a step that adds its name to the effects, and returns that name. */
  final String effect(DurableSteps steps, String name) throws Exception {
    return steps.start(failing(name, 0)).get();
  }

  /** Returns a step that fails so many times, and then returns its name. */
  final Step<String> failing(String name, int times) {
    return Step.of(
        name,
        String.class,
        () -> {
          effects.add(name);
          if (effects.stream().filter(name::equals).count() <= times) {
            throw new IOException(name + " is down");
          }
          return name;
        });
  }

  final void assertEffects(String... expected) {
    assertEquals(List.of(expected), effects);
  }

  final Duration since(Instant start) {
    return Duration.between(start, kit.now());
  }

  static void assertContains(String part, String text) {
    assertTrue(text.contains(part), text);
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }
}
