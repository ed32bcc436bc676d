package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.Interceptor;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The interceptor of a {@link Play}, with a model of what it must see. Only the first task gets the
 * header {@code root}, and each child gets the id of its parent in place of an inherited one. A
 * handler may catch an assertion, so the faults are collected.
 */
final class Interception implements Interceptor {
  private static final ThreadLocal<String> TASK = new ThreadLocal<>();
  private static final ThreadLocal<String> STEP = new ThreadLocal<>();

  private final List<String> faults = new ArrayList<>();
  private int unusedSteps;

  @Override
  public void start(Task task, Consumer<Task> next) {
    next.accept(
        TASK.get() == null ? task.header("root", "Zoë") : task.header("parent", TASK.get()));
  }

  @Override
  public void run(Run run, Next next) throws Exception {
    within(TASK, run.id(), next);
  }

  @Override
  public void step(Run run, String name, Next next) throws Exception {
    unusedSteps++;
    within(STEP, run.id(), next);
  }

  /** A step may let the kit run other tasks on its thread. */
  private static void within(ThreadLocal<String> variable, String value, Next next)
      throws Exception {
    String before = variable.get();
    variable.set(value);
    try {
      next.run();
    } finally {
      variable.set(before);
    }
  }

  void sawHandler(TaskContext task) {
    expect(task.id(), TASK.get(), "the run around " + task.id());
    expect("Zoë", task.headers().get("root"), "the inherited header of " + task.id());
    String parent = task.headers().get("parent");
    if (task.id().equals(Play.TASK)) {
      expect(null, parent, "the parent of the first task");
    } else if (parent == null || !task.id().startsWith(parent + ":")) {
      faults.add("the parent of %s is %s".formatted(task.id(), parent));
    }
  }

  void sawWork(String task) {
    unusedSteps--;
    expect(task, STEP.get(), "the step around some work of " + task);
  }

  private void expect(String expected, String actual, String what) {
    if (!Objects.equals(expected, actual)) {
      faults.add("%s is %s, not %s".formatted(what, actual, expected));
    }
  }

  void check() {
    assertEquals(List.of(), faults);
    assertEquals(0, unusedSteps, "intercepted steps without work");
  }
}
