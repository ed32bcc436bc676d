package dev.mesh.remote;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.peer.Peer;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.task.calls.MeshTasks;
import dev.mesh.task.calls.WorkerAdmin;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps runs alive, in the peer and at a worker outside. */
abstract class KeptRunCases extends RemoteFixture {
  private static final Request<Integer, Integer> ADD =
      Request.of("add", Integer.class, Integer.class);

  private final Workflows outside = RemoteWorkflows.at(url());

  @AfterEach
  void closeWorker() {
    outside.close();
  }

  private Workflows door(boolean isOutside) {
    return isOutside ? outside : node.mesh().workflows();
  }

  private static Kind<Void, Integer> kind(String name, boolean isOutside) {
    return Kind.of(name + "-" + isOutside, Void.class, Integer.class).keepAlive(10);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLoopBeginsOnce(boolean isOutside) throws Exception {
    Kind<Void, Integer> kind = kind("kept-loop", isOutside);
    AtomicInteger begun = new AtomicInteger();
    Workflows door = door(isOutside);
    door.handle(
        kind,
        (none, steps) -> {
          begun.incrementAndGet();
          int sum = 0;
          while (sum < 10) {
            Request.Taken<Integer, Integer> asked = steps.request(ADD);
            steps.sleep(Duration.ofMillis(1));
            sum += steps.step("add", Integer.class, asked::value);
            asked.reply(sum);
          }
          return sum;
        });
    TaskHandle<Integer> loop = door.start(kind.task(null));

    assertEquals(
        List.of(1, 3, 6, 10),
        IntStream.rangeClosed(1, 4).mapToObj(it -> loop.request(ADD, it)).toList());
    assertEquals(10, loop.result(LONG));
    assertEquals(1, begun.get());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aKeptRunGivesUpAPermitForWhichAllSlotsWait(boolean isOutside) throws Exception {
    Kind<Void, Integer> kind = kind("kept-pool", isOutside).concurrency(1);
    Semaphore pool = new Semaphore(1);
    CountDownLatch allBegun = new CountDownLatch(2);
    Workflows door = door(isOutside);
    door.handle(
        kind,
        (none, steps) -> {
          allBegun.countDown();
          return holding(pool, () -> steps.request(ADD).value());
        });
    List<TaskHandle<Integer>> tasks =
        List.of(door.start(kind.task(null)), door.start(kind.task(null)));
    assertTrue(allBegun.await(LONG.toSeconds(), TimeUnit.SECONDS));

    tasks.forEach(it -> it.signal(ADD.signal(), 7));
    for (TaskHandle<Integer> task : tasks) {
      assertEquals(7, task.result(LONG));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aKeptRunGivesUpAPermitThatItsChildNeeds(boolean isOutside) throws Exception {
    Kind<Void, Integer> parent = kind("kept-parent", isOutside);
    Kind<Void, Integer> child = Kind.of("kept-child-" + isOutside, Void.class, Integer.class);
    Semaphore pool = new Semaphore(1);
    Workflows door = door(isOutside);
    door.handle(child, (none, steps) -> holding(pool, () -> 7));
    door.handle(
        parent, (none, steps) -> holding(pool, () -> steps.start("child", child.task(null)).get()));

    assertEquals(7, door.start(parent.task(null)).result(LONG));
  }

  private static int holding(Semaphore pool, Callable<Integer> work) throws Exception {
    pool.acquire();
    try {
      return work.call();
    } finally {
      pool.release();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aKeptRunLeavesWhenItsTaskHasEndedWithoutIt(boolean isOutside) throws Exception {
    Kind<Void, Integer> kind = kind("kept-stale", isOutside);
    CountDownLatch left = new CountDownLatch(1);
    Workflows door = door(isOutside);
    door.handle(
        kind,
        (none, steps) -> {
          try {
            steps.request(ADD).reply(0);
            return steps.request(ADD).value();
          } finally {
            left.countDown();
          }
        });
    TaskHandle<Integer> task = door.start(kind.task(null));
    task.request(ADD, 1);

    node.run(0, "pause " + kind.name()); // so that no clean-up comes to this worker
    task.cancel();
    assertTrue(left.await(LONG.toSeconds(), TimeUnit.SECONDS));
    node.run(0, "resume " + kind.name());
  }

  @Test
  void aWorkerTellsItsSlotsAndDropsItsKeptRunAfterADrain() throws Exception {
    // No claim asks for so many tasks, so the leader cannot infer this number.
    Kind<Void, Integer> kind = kind("kept-drained", true).concurrency(137);
    CountDownLatch left = new CountDownLatch(1);
    outside.handle(
        kind,
        (none, steps) -> {
          try {
            return echoForEver(steps);
          } finally {
            left.countDown();
          }
        });
    TaskHandle<Integer> task = outside.start(kind.task(null));
    task.request(ADD, 1);
    WorkerAdmin admin =
        ((MeshTasks) Peer.get(node.mesh().system()).lifecycle().tasks().orElseThrow()).workers();
    WorkerView keeper =
        Stages.await(admin.list()).workers().stream()
            .filter(it -> it.slots() == 137 && it.id().isOutside())
            .findAny()
            .orElseThrow();

    Stages.await(admin.setDrained(keeper.id().text(), true));
    door(false).handle(kind, (none, steps) -> echoForEver(steps));
    assertEquals(2, task.request(ADD, 2));
    assertTrue(left.await(LONG.toSeconds(), TimeUnit.SECONDS));
    task.cancel();
  }

  private static int echoForEver(Steps steps) throws Exception {
    while (true) {
      Request.Taken<Integer, Integer> asked = steps.request(ADD);
      asked.reply(asked.value());
    }
  }

  @Test
  void aBriefReadLacksTheSteps() {
    Kind<Void, Integer> kind = kind("kept-brief", true);
    outside.handle(
        kind,
        (none, steps) -> {
          steps.step("first", () -> {});
          steps.request(ADD).reply(0);
          return steps.request(ADD).value();
        });
    TaskHandle<Integer> task = outside.start(kind.task(null));
    task.request(ADD, 1);

    String path = "/v1/tasks?ids=" + task.id();
    JsonNode brief = mesh.client().getBriefly(path).get(0);
    assertEquals(task.id(), brief.get("id").asText());
    assertFalse(brief.toString().contains("first"), brief::toString);
    assertTrue(mesh.client().get(path).toString().contains("first"));
    task.signal(ADD.signal(), 1);
    assertEquals(1, task.result());
  }
}
