package dev.mesh.peer;

import static java.util.concurrent.CompletableFuture.completedStage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.MeshOfOne;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeferredTasksTest {
  private MeshOfOne app;

  @BeforeEach
  void start(@TempDir Path folder) {
    app = MeshOfOne.start(folder, "");
  }

  @AfterEach
  void stop() {
    app.close();
  }

  private DeferredTasks deferred(Duration timeout) {
    return new DeferredTasks(app.system(), timeout, () -> "no seed answers");
  }

  private static TasksException failure(CompletionStage<?> call) {
    return assertThrows(TasksException.class, () -> Stages.await(call));
  }

  @Test
  void passesHandlersAndCallsOnInTheirOrder() throws InterruptedException {
    DeferredTasks tasks = deferred(Duration.ofHours(1));
    tasks.handle("own", task -> completedStage(task.payload()));
    tasks.enqueue(Task.of("own").id("first"));
    CompletionStage<TaskResult> second =
        tasks.submit(Task.of("own").payload("second").after("first"));
    assertFalse(second.toCompletableFuture().isDone());
    tasks.forwardTo(Stages.await(app.mesh().ready()).tasks());
    assertEquals(Bytes.utf8("second"), Stages.await(second).value());
    assertEquals("own", Stages.await(tasks.get("first")).kind());
  }

  @Test
  void aCallThatHasWaitedTooLongFailsAndIsNeverSent() throws InterruptedException {
    DeferredTasks tasks = deferred(Duration.ZERO);
    List<Tasks.Outcome> outcomes =
        Stages.await(tasks.enqueueAll(List.of(Task.of("echo").id("late"))));
    TasksException refusal = outcomes.get(0).refusal().orElseThrow();
    assertEquals(Code.UNAVAILABLE, refusal.code());
    assertTrue(refusal.outcomeKnown() && refusal.getMessage().contains("no seed answers"));
    tasks.forwardTo(Stages.await(app.mesh().ready()).tasks());
    assertEquals(Code.NOT_FOUND, failure(tasks.get("late")).code());
  }

  @Test
  void boundsTheWaitingCallsAndEndsThemWithTheActorSystem() {
    DeferredTasks tasks = deferred(Duration.ofHours(1));
    CompletionStage<?> first = tasks.paused();
    IntStream.range(1, DeferredTasks.MAX_WAITING).forEach(any -> tasks.paused());
    assertEquals(Code.TOO_MUCH, failure(tasks.paused()).code());
    app.close();
    assertEquals(Code.UNAVAILABLE, failure(first).code());
  }

  @Test
  void leavesNoMethodToTheDefaultsThatOnlyRefuse() {
    List<String> inherited =
        Stream.of(DeferredTasks.class.getMethods())
            .filter(it -> it.getDeclaringClass() == Tasks.class)
            .map(Method::getName)
            .toList();
    assertEquals(List.of(), inherited);
  }
}
