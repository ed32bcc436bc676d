package dev.mesh;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.PeerId;
import dev.mesh.task.Task;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.typed.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A rolling deploy under load, in which each new instance has a new address and an empty folder.
 */
@Tag("long")
@Timeout(600)
class ReplacedInstancesTest {
  private static final Duration PATIENCE = scaledSeconds(120);
  private static final int CALLERS = 4;

  /** The run time of a task, so that an instance stops with running tasks. */
  private static final long TASK_MILLIS = 300;

  @TempDir private Path folder;
  private final List<Instance> all = new ArrayList<>();
  private final AtomicInteger submitted = new AtomicInteger();
  private final Map<Integer, Integer> runs = new ConcurrentHashMap<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

  /** An application that calls the mesh until the service phase of its shutdown. */
  private final class Instance {
    private final MeshOfOne application;
    private final Mesh mesh;
    private final AtomicInteger answered = new AtomicInteger();
    private volatile boolean isServing = true;

    Instance(int expect, List<Instance> seeds, String more) {
      application =
          MeshOfOne.start(
              folder.resolve("instance-" + all.size()),
              """
              pekko.cluster.jmx.enabled = off
              mesh { expect = %d, seeds = %s, tasks.slots = 4 }
              mesh.replication { groups = 2, election-timeout = 2s, call-timeout = 60s }
              mesh.node { grace-period = 2m, leave-timeout = 2m, leave-on-stop = on }
              """
                      .formatted(expect, seeds.stream().map(Instance::address).toList())
                  + more);
      all.add(this);
      mesh = application.mesh();
      mesh.tasks().handle("work", Integer.class, input -> work(input.payload()));
    }

    private String address() {
      return "\"127.0.0.1:%d\""
          .formatted(Cluster.get(mesh.system()).selfMember().address().getPort().orElseThrow());
    }

    /** Starts the load. The last calls are still under way when the service phase ends. */
    void serve() {
      mesh.ready().toCompletableFuture().join();
      CoordinatedShutdown.get(mesh.system())
          .addTask(CoordinatedShutdown.PhaseServiceUnbind(), "unbind", this::unbind);
      for (int i = 0; i < CALLERS; i++) {
        call();
      }
      await().atMost(PATIENCE).until(() -> answered.get() > CALLERS || !failures.isEmpty());
    }

    private synchronized CompletionStage<Done> unbind() {
      isServing = false;
      return CompletableFuture.completedStage(Done.getInstance());
    }

    private synchronized void call() {
      if (isServing) {
        int number = submitted.incrementAndGet();
        mesh.tasks()
            .submit(Task.of("work", number))
            .thenCombine(mesh.memory("space-" + number % 8).put("key", new byte[1]), (a, b) -> a)
            .whenCompleteAsync((result, failure) -> onAnswer(failure));
      }
    }

    private void onAnswer(Throwable failure) {
      if (failure == null) {
        answered.incrementAndGet();
        call();
      } else {
        failures.add(failure);
      }
    }
  }

  private CompletionStage<Integer> work(int number) throws InterruptedException {
    runs.merge(number, 1, Integer::sum);
    Thread.sleep(TASK_MILLIS);
    return CompletableFuture.completedStage(number);
  }

  @AfterEach
  void stop() {
    all.forEach(it -> it.mesh.system().terminate());
    all.forEach(it -> it.application.close());
  }

  @Test
  void noCallFailsAndNoTaskRunsTwice() {
    List<Instance> running = foundMesh();
    for (int i = 0; i < 3; i++) {
      Instance fresh = new Instance(0, running, "");
      fresh.serve();
      running.add(fresh);
      running.remove(0).application.close();
    }
    running.forEach(Instance::unbind);
    await().atMost(PATIENCE).until(() -> answered() + failures.size() == submitted.get());

    assertEquals(List.of(), List.copyOf(failures));
    assertEquals(submitted.get(), runs.size());
    assertEquals(Set.of(1), Set.copyOf(runs.values()));
    awaitRegistry(running);
  }

  @Test
  void anInstanceReplacesOneThatHasStoppedWithoutLeaving() {
    List<Instance> running = foundMesh();
    Instance gone = new Instance(0, running, "mesh.node.leave-on-stop = off");
    running.add(gone);
    awaitRegistry(running);
    running.remove(gone);
    gone.application.close();

    Instance fresh = new Instance(0, running, "");
    fresh.serve();
    running.add(fresh);
    assertEquals(
        List.of(gone.mesh.self()),
        status(fresh).peers().stream()
            .filter(it -> !it.isAnswering())
            .map(MeshStatus.Member::id)
            .toList());
    fresh.mesh.leave(gone.mesh.self()).toCompletableFuture().join();
    awaitRegistry(running);
    assertEquals(List.of(), List.copyOf(failures));
  }

  private List<Instance> foundMesh() {
    Instance first = new Instance(3, List.of(), "");
    List<Instance> founders =
        Stream.of(first, new Instance(3, List.of(first), ""), new Instance(3, List.of(first), ""))
            .collect(Collectors.toCollection(ArrayList::new));
    founders.forEach(Instance::serve);
    return founders;
  }

  private int answered() {
    return all.stream().mapToInt(it -> it.answered.get()).sum();
  }

  private static MeshStatus status(Instance at) {
    return at.mesh.status().toCompletableFuture().join();
  }

  private static void awaitRegistry(List<Instance> running) {
    List<PeerId> ids = running.stream().map(it -> it.mesh.self()).sorted().toList();
    await()
        .atMost(PATIENCE)
        .until(
            () -> status(running.get(0)),
            status ->
                status.verdict() == MeshStatus.Verdict.HEALTHY
                    && status.peers().stream().map(MeshStatus.Member::id).toList().equals(ids));
  }
}
