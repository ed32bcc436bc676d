package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TasksException;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class JobsTest {
  private static final Kind<String, String> MAIL =
      Kind.job("mail", String.class, String.class).retries(3);

  private final WorkflowKit kit = WorkflowKit.create();
  private final Workflows workflows = kit.workflows();
  private final List<String> keys = new ArrayList<>();

  @Test
  void runsOnceInEachPassOfTheKit() throws Exception {
    WorkflowKit.bothWays(each -> {
      List<String> sent = new ArrayList<>();
      each.workflows()
          .handleJob(
              MAIL,
              (to, job) -> {
                sent.add(to + System.nanoTime());
                return sent.get(0);
              });
      assertEquals(List.of(each.workflows().start(MAIL.task("ada")).result()), sent);
    });
  }

  private TasksException fail(TypedTask<String> task) {
    workflows.handleJob(
        MAIL,
        (to, job) -> {
          keys.add(job.idempotencyKey());
          throw new IllegalStateException("try " + job.tryNumber());
        });
    return assertThrows(TasksException.class, workflows.start(task.id("m"))::result);
  }

  @Test
  void hasItsRetriesOnceAndAgainAfterARetryByHand() {
    assertEquals("IllegalStateException", fail(MAIL.task("ada")).errorType().orElseThrow());
    assertEquals(4, keys.size());

    kit.retry("m");
    kit.runUntilIdle();
    assertEquals(8, keys.size());
    assertEquals(1, keys.stream().distinct().count());
  }

  @Test
  void followsThePolicyOfItsTask() {
    Instant start = kit.now();
    Duration hour = Duration.ofHours(1);

    assertTrue(
        fail(MAIL.task("ada").retries(1).backoff(hour, hour)).getMessage().contains("try 2"));
    assertFalse(kit.now().isBefore(start.plus(hour.dividedBy(2))));
  }

  @Test
  void usesItsRetriesAfterAnError() {
    workflows.handleJob(
        MAIL,
        (to, job) -> {
          keys.add(job.idempotencyKey());
          throw new NoSuchMethodError("send");
        });

    assertThrows(TasksException.class, workflows.start(MAIL.task("ada"))::result);
    assertEquals(4, keys.size());
  }

  record Row(Timestamp at) {}

  @Test
  void runsAgainAfterItsResultWasRefused() {
    Kind<Void, Row> load = Kind.job("load", Void.class, Row.class);
    workflows.handleJob(
        load, (none, job) -> new Row(Timestamp.from(Instant.ofEpochSecond(1, 1_000))));
    TaskHandle<Row> task = workflows.start(load.task(null).id("l"));
    assertThrows(TasksException.class, task::result);

    Row row = new Row(Timestamp.from(Instant.ofEpochSecond(1)));
    workflows.handleJob(load, (none, job) -> row);
    kit.retry("l");
    assertEquals(row, task.result());
  }

  @Test
  void emitsFromAnotherThread() {
    workflows.handleJob(
        MAIL,
        (to, job) -> CompletableFuture.runAsync(() -> job.emit(to)).thenApply(any -> to).get());

    assertEquals("ada", workflows.start(MAIL.task("ada")).result());
  }

  @Test
  void refusesAHandlerOrAnOptionOfOtherKinds() {
    Kind<String, String> plain = Kind.of("plain", String.class, String.class);

    assertThrows(InvalidTaskException.class, () -> workflows.handle(MAIL, (to, steps) -> to));
    assertThrows(InvalidTaskException.class, () -> workflows.handleJob(plain, (to, job) -> to));
    assertThrows(
        InvalidTaskException.class, () -> workflows.handleJob(MAIL.onlyState(), (to, job) -> to));
    assertThrows(
        InvalidTaskException.class, () -> workflows.handle(plain.waitForFix(), (to, steps) -> to));
  }
}
