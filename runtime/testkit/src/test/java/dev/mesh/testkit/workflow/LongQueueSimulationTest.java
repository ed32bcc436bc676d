package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Listener;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that a handler cannot tell where the ledger keeps a long queue of signals. Each drawn
 * program runs twice: with all signals in its history, and after a fresh start has moved most out.
 */
class LongQueueSimulationTest {
  private static final int USUAL_SEEDS = 40;
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Signal<Integer> ITEM = Signal.of("item", Integer.class);
  private static final Signal<Integer> RARE = Signal.of("rare", Integer.class);
  private static final Signal<Integer> GO = Signal.of("go", Integer.class);
  private static final Kind<Integer, Integer> CHILD =
      Kind.of("child", Integer.class, Integer.class);

  /** The ways to take signals. Only exact kinds have the last one. */
  private enum Drain {
    POLL,
    BEFORE_STEP,
    BEFORE_TIMER,
    BEFORE_CHILD,
    BEFORE_RARE_SIGNAL,
    ALL,
    LISTENER
  }

  /** What the handler does for a signal. */
  private enum Work {
    NOTHING,
    STEP,
    FAILING_STEP,
    STEP_AT_MOST_ONCE,
    STEP_WITH_DEADLINE,
    PARALLEL_STEPS,
    PARALLEL_PAYMENTS,
    CLOCK
  }

  /**
   * A part of a program.
   *
   * @param isRivalOver whether the rival of the signals ends before the first race
   * @param every which signals get the work
   */
  private record Phase(Drain drain, int most, boolean isRivalOver, Work work, int every) {}

  @Test
  void aHandlerSeesTheSameAfterAFreshStart() {
    WorkflowSimulationTest.seeds(USUAL_SEEDS)
        .forEach(seed -> {
          Play whole = new Play(seed);
          assertIterableEquals(
              whole.play(false),
              new Play(seed).play(true),
              "seed %s: %s".formatted(seed, whole.phases));
        });
  }

  private static final class Play {
    private final WorkflowKit kit = WorkflowKit.create().checks(false);
    private final List<String> effects = new ArrayList<>();
    private final SplittableRandom random;
    private final boolean isExact;
    private final List<Phase> phases;
    private int sent;

    Play(long seed) {
      random = new SplittableRandom(seed);
      isExact = random.nextBoolean();
      phases = Stream.generate(this::drawPhase).limit(random.nextInt(1, 4)).toList();
    }

    private Phase drawPhase() {
      return new Phase(
          pick(Stream.of(Drain.values()).filter(it -> isExact || it != Drain.LISTENER).toList()),
          pick(List.of(1, 33, 34, 35, 1_000, 1_000)),
          random.nextBoolean(),
          pick(List.of(Work.values())),
          pick(List.of(1, 11, 40)));
    }

    private <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    /** Returns the effects of all steps, and then the end of the task. */
    List<String> play(boolean startsAfresh) {
      Kind<Boolean, String> plain = Kind.of("account", Boolean.class, String.class).retries(0);
      Kind<Boolean, String> kind = isExact ? plain.exact() : plain;
      kit.workflows().handle(CHILD, (number, steps) -> number);
      kit.workflows()
          .handle(
              kind,
              (isFresh, steps) -> {
                if (!isFresh) {
                  steps.signal(GO);
                }
                return startsAfresh && !isFresh
                    ? steps.continueAsNew(true)
                    : new Account(steps, effects).run(phases);
              });
      TaskHandle<String> task = kit.workflows().start(kind.task(false));
      send(task, pick(List.of(69, 100, 150)));
      task.signal(GO, 0);
      kit.runFor(MINUTE.dividedBy(2));
      for (int minute = 0; minute < 30 && !task.view().status().terminal(); minute++) {
        send(task, 2);
        if (random.nextInt(12) == 0) {
          task.cancel();
          break;
        }
        kit.runFor(MINUTE);
      }
      kit.runUntilIdle();
      assertEquals(Optional.empty(), task.view().error().filter(it -> !it.contains("cancel")));
      effects.add(task.view().status() + " " + task.view().warnings());
      return effects;
    }

    private void send(TaskHandle<String> task, int count) {
      for (int i = 0; i < count; i++) {
        task.signal(random.nextInt(2 * count) == 0 ? RARE : ITEM, ++sent);
      }
    }
  }

  /** One run of the handler. Each effect tells how many signals the run has taken. */
  private static final class Account {
    private final Steps steps;
    private final List<String> effects;
    private final List<Integer> items = new ArrayList<>();
    private int calls;

    Account(Steps steps, List<String> effects) {
      this.steps = steps;
      this.effects = effects;
    }

    String run(List<Phase> phases) throws Exception {
      for (Phase phase : phases) {
        drain(phase);
        steps.step(step("bill"));
      }
      return "closed";
    }

    private void drain(Phase phase) throws Exception {
      switch (phase.drain()) {
        case POLL -> poll(phase);
        case BEFORE_STEP -> race(phase, steps.start(step("close")));
        case BEFORE_TIMER -> race(phase, steps.timer(name(), MINUTE));
        case BEFORE_CHILD -> race(phase, steps.start(name(), CHILD.task(1)));
        case BEFORE_RARE_SIGNAL -> race(phase, steps.nextSignal(RARE));
        case ALL ->
            items.addAll(
                steps.all(Stream.generate(() -> steps.nextSignal(ITEM)).limit(40).toList()));
        case LISTENER -> {
          Listener.Handle listener = steps.listen(ITEM, item -> add(phase, item));
          steps.step(step("count"));
          listener.close();
        }
      }
    }

    private void poll(Phase phase) throws Exception {
      for (int left = phase.most(); left > 0; left--) {
        Optional<Integer> item = steps.signal(ITEM, Duration.ZERO);
        if (item.isEmpty()) {
          return;
        }
        add(phase, item.get());
      }
    }

    private void race(Phase phase, Pending<?> rival) throws Exception {
      if (phase.isRivalOver()) {
        steps.sleep(MINUTE.multipliedBy(2));
      }
      for (int left = phase.most(); left > 0; left--) {
        Pending<Integer> item = steps.nextSignal(ITEM);
        if (steps.first(name(), List.of(item, rival)).equals(rival)) {
          return;
        }
        add(phase, item.get());
      }
    }

    private void add(Phase phase, int item) throws Exception {
      items.add(item);
      switch (items.size() % phase.every() == 0 ? phase.work() : Work.NOTHING) {
        case NOTHING -> {}
        case STEP -> steps.step(step("file " + item));
        case FAILING_STEP -> decline(List.of());
        case STEP_AT_MOST_ONCE -> steps.step(step("pay " + item).atMostOnce());
        case STEP_WITH_DEADLINE ->
            steps.first(name(), List.of(steps.start(step("ask")), steps.timer(name(), MINUTE)));
        case PARALLEL_STEPS -> steps.all(List.of(steps.start(step("a")), steps.start(step("b"))));
        case PARALLEL_PAYMENTS -> decline(List.of(step("pay " + item).atMostOnce()));
        case CLOCK -> steps.now();
      }
    }

    private void decline(List<Step<Boolean>> others) throws Exception {
      Step<Boolean> step =
          Step.of(
              name(),
              Boolean.class,
              () -> {
                effects.add("declined");
                throw new IOException("declined");
              });
      try {
        List<Pending<Boolean>> started = new ArrayList<>(List.of(steps.start(step.retries(0))));
        for (Step<Boolean> other : others) {
          started.add(steps.start(other));
        }
        steps.all(started);
      } catch (IOException expected) {
        // the handler goes on with the next signal
      }
    }

    private Step<Boolean> step(String effect) {
      return Step.of(name(), Boolean.class, () -> effects.add(effect + " at " + items.size()));
    }

    private String name() {
      return "call-" + ++calls;
    }
  }
}
