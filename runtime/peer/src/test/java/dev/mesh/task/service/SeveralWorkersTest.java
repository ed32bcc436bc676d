package dev.mesh.task.service;

import static dev.mesh.testing.Patience.SOON;
import static java.util.concurrent.CompletableFuture.completedStage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.persistence.Stages;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs handlers at three peers, each of which has one slot and one spare thread. */
class SeveralWorkersTest {
  private static final List<ActorSystem<Void>> SYSTEMS = new ArrayList<>();

  @TempDir static Path folder;
  private static List<Tasks> peers;

  record OldOrder(String id, int kilos) {}

  record NewOrder(String id, double kilos, String coupon) {}

  @BeforeAll
  static void start() throws InterruptedException {
    for (int i = 0; i < 3; i++) {
      Config config =
          ConfigFactory.parseString(
                  """
                  mesh { manage-cluster = off, expect = 3, tasks { slots = 1, spare-threads = 1 } }
                  pekko.cluster.jmx.enabled = off
                  pekko.coordinated-shutdown.run-by-actor-system-terminate = off
                  """)
              .withFallback(MeshOfOne.config(folder.resolve("peer" + i)));
      SYSTEMS.add(ActorSystem.create(Behaviors.empty(), "app", config));
      Cluster.get(SYSTEMS.get(i)).join(SYSTEMS.get(0).address());
    }
    peers = Stages.await(Stages.each(SYSTEMS, it -> Mesh.get(it).ready().thenApply(Mesh::tasks)));
  }

  @AfterAll
  static void stop() {
    SYSTEMS.forEach(ActorSystem::terminate);
    SYSTEMS.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }

  /** Submits tasks, and returns them when all have ended. */
  private static List<TaskView> run(List<Task> all) throws InterruptedException {
    Tasks tasks = peers.get(0);
    Stages.await(tasks.enqueueAll(all));
    return Stages.await(Stages.each(all, it -> tasks.await(it.id(), SOON)));
  }

  private static CompletionStage<String> order(TaskContext steps, boolean isNew) throws Exception {
    boolean isChecked = isNew && steps.version("fraud");
    if (isChecked) {
      steps.step("check", () -> {});
    }
    steps.step("charge", () -> {});
    steps.sleep(Duration.ofMillis(50));
    steps.step("ship", () -> {});
    return completedStage(isChecked ? "checked" : "unchecked");
  }

  @Test
  void allTasksCompleteWithoutRetriesDuringARollingDeploy() throws InterruptedException {
    peers.get(1).handle("order", NewOrder.class, in -> order(in.task(), true));
    run(List.of(Task.of("order", new OldOrder("shows that the ledger knows the new code", 1))));
    peers.get(0).handle("order", OldOrder.class, in -> order(in.task(), false));
    List<Task> orders = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      orders.add(Task.of("order", new OldOrder("o" + i, 1)).id("old-" + i).retries(0));
      // The old code skips the coupon, but passes on an order with a fraction.
      boolean isWhole = i % 2 == 0;
      NewOrder order = new NewOrder("n" + i, isWhole ? 1 : 1.5, "SALE");
      orders.add(Task.of("order", order).id((isWhole ? "any-" : "new-") + i).retries(0));
    }
    for (TaskView order : run(orders)) {
      assertEquals(TaskStatus.COMPLETED, order.status(), order::toString);
      if (order.id().startsWith("new")) {
        assertEquals("\"checked\"", order.result().orElseThrow().asUtf8());
      }
    }
  }

  @Test
  void waitsFailWhenNoPeerHasASlotLeftToLend() throws InterruptedException {
    CountDownLatch freeThreads = new CountDownLatch(6);
    for (Tasks tasks : peers) {
      tasks.handle(
          "parent",
          task -> {
            freeThreads.countDown();
            return tasks.submit(Task.of("echo")).thenApply(it -> new byte[0]);
          });
    }
    // No child runs before the parents have every slot that can be lent.
    Stages.await(peers.get(0).pause("echo"));
    List<Task> parents = new ArrayList<>();
    while (!freeThreads.await(50, TimeUnit.MILLISECONDS)) {
      parents.add(Task.of("parent").priority(1));
      Stages.await(peers.get(0).enqueue(parents.get(parents.size() - 1)));
    }
    Stages.await(peers.get(0).resume("echo"));
    List<TaskView> ended = run(parents);
    List<String> errors = ended.stream().flatMap(it -> it.error().stream()).toList();
    assertTrue(ended.stream().allMatch(it -> it.status().terminal()), ended::toString);
    assertFalse(errors.isEmpty());
    assertTrue(errors.stream().allMatch(it -> it.contains("steps.run")), errors::toString);
  }
}
