package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.Interceptor;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Pending;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class InterceptorsTest {
  private static final Kind<Void, String> PARENT =
      Kind.of("parent", Void.class, String.class).retries(0);
  private static final Kind<Void, String> CHILD =
      Kind.of("child", Void.class, String.class).retries(0);

  private final Workflows workflows = WorkflowKit.create().workflows();
  private final List<String> seen = new ArrayList<>();

  private Interceptor logging(String who) {
    return new Interceptor() {
      @Override
      public void start(Task task, Consumer<Task> next) {
        seen.add(who + " start " + task.kind());
        next.accept(task);
      }

      @Override
      public void run(Run run, Next next) throws Exception {
        seen.add(who + " run " + run.kind());
        next.run();
        seen.add(who + " end " + run.kind());
      }

      @Override
      public void step(Run run, String name, Next next) throws Exception {
        seen.add(who + " step " + name);
        next.run();
      }
    };
  }

  private static Interceptor starting(UnaryOperator<Task> change) {
    return new Interceptor() {
      @Override
      public void start(Task task, Consumer<Task> next) {
        next.accept(change.apply(task));
      }
    };
  }

  private interface Around {
    void call(Interceptor.Next next) throws Exception;
  }

  private static Interceptor stepping(Around around) {
    return new Interceptor() {
      @Override
      public void step(Run run, String name, Next next) throws Exception {
        around.call(next);
      }
    };
  }

  private String errorOfParent() {
    return assertThrows(TasksException.class, () -> workflows.start(PARENT.task(null)).result())
        .getMessage();
  }

  @Test
  void theFirstIsOutermostAndAReplayRepeatsOnlyTheRun() {
    workflows.intercept(logging("a"));
    workflows.intercept(logging("b"));
    workflows.handle(CHILD, (none, steps) -> "");
    workflows.handle(
        PARENT,
        (none, steps) -> {
          steps.step("one", String.class, steps.uuid()::toString);
          return steps.run(CHILD.task(null));
        });

    workflows.start(PARENT.task(null)).result();

    assertEquals(
        "a start parent, b start parent, a run parent, b run parent, a step one, b step one, a start child, b start child, "
            + "a run child, b run child, b end child, a end child, a run parent, b run parent, b end parent, a end parent",
        String.join(", ", seen));
  }

  @Test
  void aCarriedValueReachesOtherThreadsAndLeavesTheCallerAsItWas() {
    ThreadLocal<String> user = new ThreadLocal<>();
    workflows.intercept(
        new Interceptor() {
          @Override
          public void start(Task task, Consumer<Task> next) {
            next.accept(task.headerIfAbsent("user", user.get()));
          }

          @Override
          public void run(Run run, Next next) throws Exception {
            run.carry(user, run.headers().get("user"));
            next.run();
          }
        });
    workflows.handle(
        PARENT,
        (none, steps) -> {
          AtomicReference<Pending<String>> child = new AtomicReference<>();
          FutureTask<String> who =
              new FutureTask<>(() -> {
                user.set("of another task");
                child.set(steps.start("child", CHILD.task(null)));
                return steps.step("who", String.class, () -> user.get());
              });
          new Thread(who).start();
          return user.get() + " " + who.get() + " " + child.get().get();
        });
    workflows.handle(CHILD, (none, steps) -> user.get());
    user.set("ada");

    assertEquals("bob bob bob", workflows.start(PARENT.task(null).header("user", "bob")).result());
    assertEquals("ada ada ada", workflows.start(PARENT.task(null)).result());
  }

  @Test
  void headersReachKeyedChildrenAndLaterGenerations() {
    Kind<Integer, String> loop = Kind.of("loop", Integer.class, String.class);
    workflows.handle(CHILD, (none, steps) -> steps.headers().toString());
    workflows.handle(
        loop,
        (left, steps) ->
            left > 0
                ? steps.continueAsNew(left - 1)
                : steps.run(CHILD.task(null).key("k").header("b", "own")));

    assertEquals(
        "{a=, b=own}", workflows.start(loop.task(2).header("a", "").header("b", "2")).result());
  }

  @Test
  void aRepeatedSubmissionAndAReplayMayHaveOtherHeaders() {
    workflows.handle(CHILD, (none, steps) -> steps.headers().toString());
    workflows.handle(
        PARENT,
        (none, steps) -> {
          seen.add("run");
          String result = steps.run(CHILD.task(null).header("run", "" + seen.size()));
          steps.sleep(Duration.ofDays(1));
          return result;
        });

    workflows.start(PARENT.task(null).id("p").header("request", "1"));

    assertEquals(
        "{request=1, run=1}",
        workflows.start(PARENT.task(null).id("p").header("request", "2")).result());
  }

  @Test
  void refusesHeadersBeyondTheBoundsAlsoWithThoseOfTheParent() {
    String half = "x".repeat(4_096);
    assertEquals(
        Map.of("a", "é".repeat(4_095)),
        Task.of("k").header("a", "é".repeat(4_095)).metadata().headers());
    for (String[] bad :
        new String[][] {{"a", "é".repeat(4_096)}, {"a b", ""}, {"a", null}, {"a", "\ud800"}}) {
      assertThrows(InvalidTaskException.class, () -> Task.of("k").header(bad[0], bad[1]));
    }
    workflows.intercept(starting(it -> it.header(it.kind(), half)));
    workflows.handle(PARENT, (none, steps) -> steps.run(CHILD.task(null)));

    String error = errorOfParent();

    assertTrue(error.contains("with those of its parent, the headers have 8203 bytes"), error);
  }

  @Test
  void aHandlerCannotGoOnAfterTheRefusalOfItsChild() {
    workflows.intercept(
        starting(it -> {
          if (it.kind().equals("child")) {
            throw new PermanentFailure("not allowed");
          }
          return it;
        }));
    workflows.handle(
        PARENT,
        (none, steps) -> {
          try {
            return steps.run(CHILD.task(null));
          } catch (RuntimeException refused) {
            return steps.step("instead", String.class, () -> "" + seen.add("instead"));
          }
        });

    assertTrue(errorOfParent().contains("not allowed"));
    assertEquals(List.of(), seen);
  }

  @Test
  void aStartCannotBecomeAnotherTask() {
    workflows.intercept(starting(it -> it.key("other")));

    assertThrows(IllegalStateException.class, () -> workflows.start(PARENT.task(null)));
    assertTrue(
        workflows.startAsync(PARENT.task(null)).toCompletableFuture().isCompletedExceptionally());
  }

  @Test
  void anInterceptorCannotHideAFailure() {
    workflows.intercept(
        stepping(next -> {
          try {
            next.run();
          } catch (IllegalStateException e) {
            seen.add(e.getMessage());
          }
        }));
    workflows.handle(
        PARENT,
        (none, steps) ->
            steps.step(
                "pay",
                String.class,
                () -> {
                  throw new IllegalStateException("declined");
                }));

    assertTrue(errorOfParent().contains("declined"));
    assertEquals(List.of("declined"), seen);
  }

  @Test
  void anInterceptorCannotRepeatAStep() {
    workflows.intercept(
        stepping(next -> {
          next.run();
          next.run();
        }));
    workflows.handle(
        PARENT, (none, steps) -> steps.step("pay", String.class, () -> "" + seen.add("paid")));

    assertTrue(errorOfParent().contains("calls next twice"));
    assertEquals(List.of("paid"), seen);
  }

  @Test
  void anInterceptorCannotSkipAStep() {
    workflows.intercept(stepping(next -> {}));
    workflows.handle(PARENT, (none, steps) -> steps.step("pay", String.class, () -> "paid"));

    assertTrue(errorOfParent().contains("returns without calling next"));
  }
}
