package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Kinds that change only the state of their key, and so run in batches. */
class OnlyStateTest extends KitFixture {
  /** The action of a task after it has appended its number to the state. */
  enum Act {
    NOTHING,
    RESTORES_STATE,
    REMOVES_STATE,
    FAILS_ONCE,
    FAILS_FOR_GOOD,
    STEP,
    PARALLEL_STEP,
    SLEEP,
    CHILD,
    CHUNK,
    PUBLISH,
    LARGE_RESULT
  }

  record Order(int number, Act act) {}

  private static final Kind<Order, String> PLAIN = Kind.of("append", Order.class, String.class);
  private static final Kind<Integer, Void> CHILD = Kind.of("child", Integer.class, Void.class);
  private static final String PADDING = " ".repeat(300_000);

  /** The tokens that the runs have seen. The tasks of a batch have that of its head. */
  private final Set<Long> tokens = new HashSet<>();

  private String append(Order order, Steps steps) throws Exception {
    tokens.add(steps.token());
    Optional<String> before = steps.keyState(String.class);
    String after = before.orElse("") + order.number() + ",";
    steps.setKeyState(after);
    String name = String.valueOf(order.number());
    switch (order.act()) {
      case NOTHING, LARGE_RESULT -> {}
      case RESTORES_STATE -> steps.setKeyState(before.orElse(null));
      case REMOVES_STATE -> steps.setKeyState(null);
      case FAILS_ONCE -> {
        if (steps.attempt() == 1) {
          throw new IOException("not now");
        }
      }
      case FAILS_FOR_GOOD -> throw new PermanentFailure("never");
      case STEP -> steps.step("work", Boolean.class, () -> effects.add(name));
      case PARALLEL_STEP ->
          steps.start(Step.of("work", Boolean.class, () -> effects.add(name)).timeout(HOUR));
      case SLEEP -> steps.sleep(Duration.ofSeconds(1));
      case CHILD -> steps.run(CHILD.task(order.number()));
      case CHUNK -> steps.emit(name);
      case PUBLISH -> steps.publish(order.number());
    }
    return order.act() == Act.LARGE_RESULT ? after + PADDING : after;
  }

  private Workflows handling(Kind<Order, String> kind) {
    Workflows workflows = kit.workflows();
    workflows.handle(kind, this::append);
    workflows.handle(
        CHILD,
        (number, steps) -> {
          effects.add(number.toString());
          return null;
        });
    return workflows;
  }

  private int countClaims(Kind<Order, String> kind) {
    Workflows workflows = handling(kind);
    IntStream.range(0, 30)
        .forEach(i -> workflows.start(kind.task(new Order(i, Act.NOTHING)).key("k")));
    kit.runUntilIdle();
    return tokens.size();
  }

  @Test
  void tasksShareAClaim() {
    assertEquals(3, countClaims(PLAIN.onlyState()));
  }

  @Test
  void thoseOfOtherKindsDoNot() {
    assertEquals(30, countClaims(PLAIN));
  }

  /** The oracle is a map, to which the tasks are applied in the order of their submission. */
  @Test
  void tasksEndAsIfTheyRanOneAfterTheOther() {
    for (long seed = 1; seed <= Long.getLong("mesh.sim.seeds", 6); seed++) {
      kit = seed % 2 == 0 ? WorkflowKit.create() : WorkflowKit.replayingEveryStep();
      effects.clear();
      tokens.clear();
      play(new SplittableRandom(seed), "seed " + seed);
    }
  }

  private void play(SplittableRandom random, String seed) {
    Workflows workflows = handling(PLAIN.onlyState().keepAlive(random.nextInt(2)));
    Map<String, String> states = new HashMap<>();
    List<String> expectedEffects = new ArrayList<>();
    List<Runnable> checks = new ArrayList<>();
    for (int number = 0; number < 60; number++) {
      String key = "k" + random.nextInt(2);
      Act act =
          random.nextInt(3) > 0 ? Act.NOTHING : Act.values()[random.nextInt(Act.values().length)];
      TaskHandle<String> task = workflows.start(PLAIN.task(new Order(number, act)).key(key));
      String after = states.getOrDefault(key, "") + number + ",";
      if (act == Act.FAILS_FOR_GOOD) {
        checks.add(() -> assertEquals("never", task.view().error().orElseThrow(), seed));
        continue;
      } else if (act != Act.RESTORES_STATE) {
        states.put(key, act == Act.REMOVES_STATE ? "" : after);
      }
      if (Set.of(Act.STEP, Act.PARALLEL_STEP, Act.CHILD).contains(act)) {
        expectedEffects.add(String.valueOf(number));
      }
      Optional<Integer> published = Optional.of(number).filter(any -> act == Act.PUBLISH);
      checks.add(() -> assertEquals(after, task.result().strip(), seed));
      checks.add(() -> assertEquals(published, task.state(Integer.class), seed));
    }
    kit.runUntilIdle();

    checks.forEach(Runnable::run);
    states.forEach(
        (key, it) -> assertEquals(it, workflows.key(key).stateAs(String.class).orElse(""), seed));
    assertEquals(
        expectedEffects.stream().sorted().toList(), effects.stream().sorted().toList(), seed);
    assertTrue(tokens.size() < 60, seed);
  }
}
