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
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskResult;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EarlyCallsTest {
  private MeshOfOne app;
  private EarlyCalls early;

  @BeforeEach
  void start(@TempDir Path folder) {
    app = MeshOfOne.start(folder, "");
  }

  @AfterEach
  void stop() {
    app.close();
  }

  private Tasks deferred(Duration timeout) {
    early = new EarlyCalls(app.system(), timeout, () -> "no seed answers");
    return early.tasks();
  }

  private static TasksException failure(CompletionStage<?> call) {
    return assertThrows(TasksException.class, () -> Stages.await(call));
  }

  @Test
  void passesHandlersAndCallsOnInTheirOrder() throws InterruptedException {
    Tasks tasks = deferred(Duration.ofHours(1));
    tasks.handle("own", task -> completedStage(task.payload()));
    tasks.enqueue(Task.of("own").id("first"));
    CompletionStage<TaskResult> second =
        tasks.submit(Task.of("own").payload("second").after("first"));
    assertFalse(second.toCompletableFuture().isDone());
    early.forwardTo(Stages.await(app.mesh().ready()).tasks());
    assertEquals(Bytes.utf8("second"), Stages.await(second).value());
    assertEquals("own", Stages.await(tasks.get("first")).kind());
  }

  @Test
  void aCallThatHasWaitedTooLongFailsAndIsNeverSent() throws InterruptedException {
    Tasks tasks = deferred(Duration.ZERO);
    List<Tasks.Outcome> outcomes =
        Stages.await(tasks.enqueueAll(List.of(Task.of("echo").id("late"))));
    TasksException refusal = outcomes.get(0).refusal().orElseThrow();
    assertEquals(Code.UNAVAILABLE, refusal.code());
    assertTrue(refusal.outcomeKnown() && refusal.getMessage().contains("no seed answers"));
    early.forwardTo(Stages.await(app.mesh().ready()).tasks());
    assertEquals(Code.NOT_FOUND, failure(tasks.get("late")).code());
  }

  @Test
  void boundsTheWaitingCallsAndEndsThemWithTheActorSystem() {
    Tasks tasks = deferred(Duration.ofHours(1));
    CompletionStage<?> first = tasks.paused();
    IntStream.range(1, EarlyCalls.MAX_WAITING).forEach(any -> tasks.paused());
    assertEquals(Code.TOO_MUCH, failure(tasks.paused()).code());
    app.close();
    assertEquals(Code.UNAVAILABLE, failure(first).code());
  }

  @Test
  void keepsAValueThatItsCallerChanges() throws InterruptedException {
    Tasks tasks = deferred(Duration.ofHours(1));
    tasks.enqueue(Task.of("outside").id("t"));
    byte[] value = {1};
    CompletionStage<?> signal = tasks.queueSignal("t", "go", "s", value);
    CompletionStage<TaskClaims.Ready> ready =
        tasks.claims().ready(Set.of("other"), Optional.empty());
    value[0] = 2;
    early.forwardTo(Stages.await(app.mesh().ready()).tasks());
    Stages.await(signal);
    Stages.await(ready);
    assertEquals(Code.CONFLICT, failure(tasks.queueSignal("t", "go", "s", value)).code());
    assertEquals(tasks, tasks);
  }
}
