package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.directory.Build;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Parents whose children are superseded, and that wait for the winners. */
class WinnersTest extends KitFixture {
  record Stock(int count) {}

  static final class OutOfStock extends RuntimeException {
    final int lacking;

    OutOfStock(int lacking) {
      this.lacking = lacking;
    }
  }

  private static final Kind<Integer, Stock> SYNC =
      Kind.of("sync", Integer.class, Stock.class).retries(0);
  private static final Kind<Integer, String> BUY =
      Kind.of("buy", Integer.class, String.class).retries(0);

  private Workflows workflows = kit.workflows();
  private boolean isRestocked;

  private static TypedTask<Stock> sync(int count, UnaryOperator<Task> mode) {
    return SYNC.task(count).key("shop").with(mode);
  }

  /** The parent sleeps, so that a later run gets the stored failure. */
  private void deployFor(UnaryOperator<Task> mode) {
    workflows.handle(
        SYNC,
        (count, steps) -> {
          steps.sleep(HOUR);
          if (count < 0 && !isRestocked) {
            throw new OutOfStock(-count);
          }
          return new Stock(count);
        });
    workflows.handle(
        BUY,
        (count, steps) -> {
          try {
            return "own " + steps.run(sync(count, mode)).count();
          } catch (TasksException.Superseded e) {
            assertEquals(TasksException.Code.NOT_COMPLETED, e.code());
            steps.sleep(Duration.ofSeconds(1));
            return "won " + steps.winner(SYNC, e.supersededBy()).count();
          }
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void parentGetsTheResultOfTheSingleton(boolean replays) {
    kit = replays ? WorkflowKit.replayingEveryStep() : kit;
    workflows = kit.workflows();
    deployFor(Task::singleton);
    workflows.start(sync(7, Task::singleton));
    assertEquals("won 7", workflows.start(BUY.task(1)).result());
  }

  @Test
  void parentFollowsALongDebounce() {
    deployFor(Task::debounce);
    workflows.start(sync(0, UnaryOperator.identity()));
    TaskHandle<String> buy = workflows.start(BUY.task(1));
    for (int count = 2; count <= 250; count++) {
      kit.runFor(count < 10 ? Duration.ofMinutes(1) : Duration.ZERO);
      workflows.start(sync(count, Task::debounce));
    }
    for (int count = 251; count <= 500; count++) {
      workflows.start(sync(count, Task::debounce));
    }
    assertEquals("won 500", buy.result());
  }

  @Test
  void parentFailsAsTheWinnerDoes() {
    deployFor(Task::singleton);
    TaskHandle<Stock> winner = workflows.start(sync(-3, Task::singleton));
    Kind<String, Integer> lacking = Kind.of("lacking", String.class, Integer.class);
    workflows.handle(
        lacking,
        (id, steps) -> {
          try {
            return steps.winner(SYNC, id).count();
          } catch (OutOfStock e) {
            return e.lacking;
          }
        });
    assertEquals(3, workflows.start(lacking.task(winner.id())).result());
  }

  @Test
  void retriesGiveTheParentTheLaterResultOfAFailedWinner() {
    deployFor(Task::singleton);
    TaskHandle<Stock> winner = workflows.start(sync(-3, Task::singleton));
    TaskHandle<String> buy = workflows.start(BUY.task(1));
    assertTrue(error(buy.id()).contains("OutOfStock"));
    isRestocked = true;
    kit.retry(winner.id());
    kit.retry(buy.id() + ":mesh.winner");
    kit.retry(buy.id());
    assertEquals("won -3", buy.result());
  }

  @Test
  void cancelledWinnerFailsTheParentAndCancelledParentSparesTheWinner() {
    deployFor(Task::singleton);
    TaskHandle<Stock> winner = workflows.start(sync(7, Task::singleton));
    TaskHandle<String> cancelled = workflows.start(BUY.task(1));
    TaskHandle<String> waiting = workflows.start(BUY.task(2));
    kit.runFor(Duration.ofMinutes(1));
    cancelled.cancel();
    kit.runFor(Duration.ofMinutes(1));
    assertEquals(TaskStatus.QUEUED, kit.view(winner.id()).status());
    winner.cancel();
    String error = error(waiting.id());
    assertTrue(error.contains("'%s' has ended as cancelled".formatted(winner.id())), error);
  }

  @Test
  void waitNeedsLevel3() {
    kit =
        new WorkflowKit(
            new KitLedger(0, DAY.toMillis()) {
              @Override
              int level() {
                return Build.LEVEL_2;
              }
            },
            false,
            Long.MAX_VALUE);
    deploy(steps -> steps.winner("sync", "shop~1").get());
    assertTrue(error(kit.submit(ORDER)).contains("all peers need release 0.5"));
  }
}
