package dev.mesh.remote;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.Interceptor;
import dev.mesh.task.Task;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Each way to start a task passes the interceptors once, on the caller's thread. {@link
 * RemoteClientTest} runs these.
 */
abstract class InterceptorCases extends RemoteFixture {
  private static final Signal<String> GO = Signal.of("go", String.class);

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  /** Carries a user through the tasks of one kind, because other cases share the peer. */
  private static final class Users implements Interceptor {
    @SuppressWarnings("ThreadLocalUsage")
    final ThreadLocal<String> user = new ThreadLocal<>();

    final List<String> started = new CopyOnWriteArrayList<>();
    final Kind<Integer, String> kind;

    Users(String name) {
      kind = Kind.of(name, Integer.class, String.class).retries(0);
      user.set("ada");
    }

    @Override
    public void start(Task task, Consumer<Task> next) {
      boolean isOwn = task.kind().equals(kind.name());
      next.accept(isOwn && started.add(task.id()) ? task.header("user", user.get()) : task);
    }

    @Override
    public void run(Run run, Next next) throws Exception {
      run.carry(user, run.headers().get("user"));
      next.run();
    }

    /** The step has a time-out, and so runs on another thread. */
    void handleIn(Workflows workflows) {
      Step<String> who = Step.of("who", String.class, user::get).timeout(Duration.ofMinutes(1));
      workflows.handle(
          kind,
          (depth, steps) -> {
            if (depth < 0) {
              steps.signal("go");
            }
            return depth > 0 ? steps.run(kind.task(depth - 1)) : steps.start(who).get();
          });
    }

    Task task(String name) {
      return kind.task(0).id(kind.name() + name).untyped();
    }

    void checkTypedStarts(Workflows workflows) {
      assertEquals("ada", workflows.start(kind.task(1)).result());
      assertEquals("ada", join(workflows.startAsync(kind.task(0).key(kind.name()))).result());
      workflows.signalOrStart(kind.task(-1).id(kind.name() + 1), GO, "x", "first");
      join(workflows.signalOrStartAsync(kind.task(-1).id(kind.name() + 2), GO, "x", "first"));
      assertEquals(5, started.size(), started::toString);
    }

    void checkStored(int last) {
      for (int i = 1; i <= last; i++) {
        assertEquals(Map.of("user", "ada"), mesh.describe(kind.name() + i).metadata().headers());
      }
      assertEquals(3 + last, started.size(), started::toString);
    }
  }

  @Test
  void aPeerInterceptsItsOwnStartsButNotThoseOverHttp() {
    Users users = new Users("users-at-peer");
    node.mesh().intercept(users);
    users.handleIn(node.mesh().workflows());

    users.checkTypedStarts(node.mesh().workflows());
    join(node.mesh().tasks().submit(users.task("3")));
    join(node.mesh().tasks().enqueue(users.task("4")));
    join(node.mesh().tasks().enqueueAll(List.of(users.task("5"), users.task("6"))));
    join(
        node.mesh()
            .tasks()
            .signalOrStart(users.task("7").payload("-1"), "go", "first", new byte[0]));
    String other = mesh.submit(users.task("other"));

    users.checkStored(7);
    assertEquals(Map.of(), mesh.describe(other).metadata().headers());
  }

  @Test
  void workDoesNotBeginAfterItsTimeOut() {
    Kind<Void, String> kind = Kind.of("late-payment", Void.class, String.class);
    Semaphore limiter = new Semaphore(0);
    CompletableFuture<Void> hasLeft = new CompletableFuture<>();
    AtomicBoolean isPaid = new AtomicBoolean();
    try (Workflows workflows = RemoteWorkflows.at(url())) {
      workflows.intercept(
          new Interceptor() {
            @Override
            public void step(Run run, String name, Next next) throws Exception {
              limiter.acquireUninterruptibly();
              try {
                next.run();
              } finally {
                hasLeft.complete(null);
              }
            }
          });
      Step<Boolean> pay = Step.of("pay", Boolean.class, () -> isPaid.getAndSet(true));
      workflows.handle(
          kind,
          (none, steps) -> {
            try {
              return "paid " + steps.step(pay.atMostOnce().timeout(Duration.ofMillis(100)));
            } catch (OutcomeUnknown timedOut) {
              return "not paid";
            }
          });

      while (!limiter.hasQueuedThreads()) { // a try may time out before its interceptor begins
        assertEquals("not paid", workflows.start(kind.task(null)).result());
      }
      limiter.release(Integer.MAX_VALUE);
      hasLeft.join();
      assertFalse(isPaid.get());
    }
  }

  @Test
  void aClientSharesItsInterceptorsWithItsWorkflows() {
    Users users = new Users("users-outside");
    RemoteMesh own = RemoteMesh.at(url());
    try (Workflows workflows = RemoteWorkflows.of(own, WorkerOptions.DEFAULT)) {
      workflows.intercept(users);
      users.handleIn(workflows);

      users.checkTypedStarts(workflows);
      own.run(users.task("3"), LONG);
      own.submit(users.task("4"));
      own.submitAll(List.of(users.task("5"), users.task("6")));
      own.signalOrStart(users.task("7").payload("-1"), "go", "first", new byte[0]);

      users.checkStored(7);
      String id = own.submit(users.kind.name(), new byte[] {'0'});
      assertEquals(Map.of("user", "ada"), mesh.describe(id).metadata().headers());
    }
  }
}
