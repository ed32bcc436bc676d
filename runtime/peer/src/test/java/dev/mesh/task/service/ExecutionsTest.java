package dev.mesh.task.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Requirement.Way;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.task.HandlerThreads;
import dev.mesh.task.ledger.StepCommands;
import dev.mesh.task.usercode.Interceptors;
import io.opentelemetry.api.OpenTelemetry;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs handlers on one slot. Each handler ends when the test completes its stage. */
class ExecutionsTest {
  private final Handlers handlers = new Handlers(() -> {}, new Interceptors());
  private final Executions executions =
      new Executions(
          handlers,
          new Slots(
              1,
              1,
              HandlerThreads.PLATFORM,
              new Deadlock(new PeerId("a"), any -> true, id -> null)),
          100,
          Optional.empty(),
          new AttemptCounts(),
          new StepCommands(task -> Optional.empty(), () -> Build.LATEST_LEVEL),
          () -> null,
          OpenTelemetry::noop);
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  private final BlockingQueue<CompletableFuture<byte[]>> stages = new LinkedBlockingQueue<>();

  private final Executions.Listener listener =
      new Executions.Listener() {
        @Override
        public void started(AwardId run) {
          events.add(run.id() + " started");
        }

        @Override
        public void left(AwardId run) {}

        @Override
        public void ended(Result result, long nanos) {
          events.add(result.id() + " " + result.outcome());
        }

        @Override
        public void stepped(AwardId run, List<StepCommand> commands) {}

        @Override
        public void progressed(AwardId run, String text) {}
      };

  ExecutionsTest() {
    handlers.put(
        "wait",
        context -> {
          CompletableFuture<byte[]> stage = new CompletableFuture<>();
          stages.add(stage);
          return stage;
        });
  }

  @AfterEach
  void close() {
    executions.close();
  }

  private void start(String id) {
    Requirement requirement = new Requirement("wait", Set.of(), Way.AUCTION);
    TaskSpec spec =
        new TaskSpec(
            requirement.toBytes(),
            0,
            0,
            0,
            Long.MAX_VALUE,
            Predecessors.NONE,
            Optional.empty(),
            Optional.empty());
    executions.start(
        new AwardedTask(
            id, 1, 1, 0, TaskContent.of(spec, Bytes.EMPTY), List.of(), false, Optional.empty(), 0),
        listener);
  }

  @Test
  void occupiesTheSlotUntilTheStageOfTheHandlerCompletes() throws InterruptedException {
    start("x");
    start("y");
    assertEquals("x started", events.take());
    CompletableFuture<byte[]> first = stages.take();
    assertTrue(stages.isEmpty());
    first.complete(new byte[0]);
    assertEquals("x SUCCESS", events.take());
    assertEquals("y started", events.take());
  }

  @Test
  void withdrawsOnlyRunsThatHaveNotStarted() throws InterruptedException {
    start("x");
    start("y");
    start("z");
    assertEquals("x started", events.take());
    assertFalse(executions.withdraw(new AwardId("x", 1)));
    assertTrue(executions.withdraw(new AwardId("y", 1)));
    assertFalse(executions.withdraw(new AwardId("y", 1)));
    stages.take().complete(new byte[0]);
    assertEquals("x SUCCESS", events.take());
    assertEquals("z started", events.take());
  }

  @Test
  void endsARunThatIsStoppedBeforeItStartsWithoutItsHandler() throws InterruptedException {
    start("x");
    start("y");
    assertEquals("x started", events.take());
    executions.stop(new AwardId("y", 1));
    stages.take().complete(new byte[0]);
    assertEquals("x SUCCESS", events.take());
    assertEquals("y STEP", events.take());
    assertTrue(stages.isEmpty());
  }

  @Test
  void interruptsAHandlerThatIsStopped() throws InterruptedException {
    start("x");
    assertEquals("x started", events.take());
    stages.take();
    executions.stop(new AwardId("x", 1));
    start("y");
    assertTrue(events.take().startsWith("x "));
    assertEquals("y started", events.take());
  }
}
