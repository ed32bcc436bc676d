package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TasksException;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class JobsTest {
  private static final Kind<String, String> MAIL =
      Kind.job("mail", String.class, String.class).retries(3);

  private final WorkflowKit kit = WorkflowKit.create();
  private final Workflows workflows = kit.workflows();
  private final List<String> keys = new ArrayList<>();

  @Test
  void runsOnceInEachPassOfTheKit() throws Exception {
    WorkflowKit.bothWays(
        each -> {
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
