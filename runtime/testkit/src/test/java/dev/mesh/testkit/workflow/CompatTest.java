package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.task.DurableSteps;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.TaskHandle;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

/**
 * Each test has a handler whose outcome {@code MESH_COMPAT} decides. {@link ProcessSettingsTest}
 * has clients and the mapper.
 */
class CompatTest extends KitFixture {
  private static final Kind<Void, String> JOB = Kind.of("job", Void.class, String.class).retries(2);

  private final AtomicInteger runs = new AtomicInteger();
  private Compat chosen = Compat.RELEASE_05;

  record Cell(Object value) {}

  record Wide(Object value, String secret) {}

  CompatTest() {
    KitLedger ledger =
        new KitLedger(0, DAY.toMillis()) {
          @Override
          Compat compat() {
            return chosen;
          }
        };
    kit = new WorkflowKit(ledger, false, 1_000_000);
  }

  private TaskHandle<String> start(Compat compat, Handler<Void, String> handler) {
    chosen = compat;
    kit.workflows().handle(JOB, handler);
    TaskHandle<String> task = kit.workflows().start(JOB.task(null).key("k"));
    kit.runFor(HOUR);
    return task;
  }

  private void assertEither(Object of04, Object of05, Object actual) {
    assertEquals(chosen == Compat.RELEASE_04 ? of04 : of05, actual);
  }

  private String state() {
    return kit.workflows().key("k").state().map(Bytes::asUtf8).orElse("").strip();
  }

  private static String classOfLong(DurableSteps steps) throws Exception {
    return steps.step("read", Cell.class, () -> new Cell(1L)).value().getClass().getSimpleName();
  }

  @ParameterizedTest
  @EnumSource
  void decidesTheClassesInAResult(Compat compat) {
    TaskHandle<String> task = start(compat, (none, steps) -> classOfLong(steps));
    assertEither("Integer", "Long", task.result());
    assertEquals(List.of(), task.view().warnings());
  }

  @Test
  void keepsTheClassesThatATaskHasStoredBefore() {
    TaskHandle<String> task =
        start(
            Compat.RELEASE_05,
            (none, steps) -> {
              String first = classOfLong(steps);
              steps.sleep(DAY);
              return first + " " + classOfLong(steps);
            });
    chosen = Compat.RELEASE_04;
    assertEquals("Long Integer", task.result());
  }

  @Test
  void leavesAStrictKindItsClasses() {
    chosen = Compat.RELEASE_04;
    kit.workflows().handle(JOB.strict(), (none, steps) -> classOfLong(steps));
    assertEquals("Long", kit.workflows().start(JOB.strict().task(null)).result());
  }

  @ParameterizedTest
  @EnumSource
  void decidesWhetherOnlyOrderMatchesCalls(Compat compat) {
    TaskHandle<String> task =
        start(
            compat,
            (none, steps) -> {
              StringBuilder got = new StringBuilder();
              for (String host :
                  runs.incrementAndGet() == 1 ? List.of("a", "b") : List.of("b", "a")) {
                got.append(steps.step("ask", String.class, () -> host));
              }
              steps.sleep(HOUR);
              return got.toString();
            });
    assertEither("ab", "ba", task.result());
  }

  @ParameterizedTest
  @EnumSource
  void decidesWhetherADroppedFieldIsErased(Compat compat) {
    for (Object value : List.of(new Wide(1, "pin"), new Cell(2))) {
      start(
          compat,
          (none, steps) -> {
            steps.setKeyState(value);
            return "";
          });
    }
    assertEither("{\"value\":2}", "{\"value\":2,\"secret\":\"pin\"}", state());
  }

  @ParameterizedTest
  @EnumSource
  void decidesWhetherACancelledTaskStoresItsState(Compat compat) {
    start(
            compat,
            (none, steps) -> {
              try {
                return text(steps.signal("never"));
              } finally {
                steps.setKeyState(7);
              }
            })
        .cancel();
    kit.runFor(HOUR);
    assertEither("", "7", state());
  }

  @ParameterizedTest
  @EnumSource
  void decidesWhetherAParentUsesItsRetries(Compat compat) {
    handle(
        ORDER.kind(),
        steps -> {
          throw new PermanentFailure("no");
        });
    TaskHandle<String> task =
        start(
            compat,
            (none, steps) -> {
              runs.incrementAndGet();
              return text(steps.run(Task.of(ORDER.kind())));
            });
    assertEquals(TaskStatus.FAILED, task.view().status());
    assertEither(4, 2, runs.get());
    assertEither(
        false,
        true,
        task.view().output().steps().stream().anyMatch(it -> it.name().equals("note:stack")));
  }

  @ParameterizedTest
  @EnumSource
  void decidesWhatTheCallerOfAFailedTaskGets(Compat compat) {
    Request<String, String> ask = Request.of("ask", String.class, String.class);
    TaskHandle<String> task =
        start(
            compat,
            (none, steps) -> {
              throw new PermanentFailure(steps.request(ask).value());
            });
    assertEither(
        TasksException.NoReply.class,
        TasksException.NoReplyYet.class,
        assertThrows(TasksException.class, () -> task.request(ask, "no")).getClass());
  }

  @ParameterizedTest
  @EnumSource
  void decidesWhetherAStepSubscribes(Compat compat) {
    start(
            compat,
            (none, steps) -> {
              steps.step("send", () -> Mono.fromRunnable(runs::incrementAndGet));
              return "";
            })
        .result();
    assertEither(0, 1, runs.get());
  }
}
