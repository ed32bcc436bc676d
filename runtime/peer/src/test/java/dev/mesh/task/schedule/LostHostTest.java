package dev.mesh.task.schedule;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.persistence.Stages;
import dev.mesh.task.Task;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Schedules lose no time when a peer dies in an application's cluster that does not remove it. */
@Tag("long")
class LostHostTest {
  private static final int PEERS = 3;
  private static final List<String> NAMES = IntStream.range(0, 32).mapToObj(i -> "s" + i).toList();

  @TempDir private Path folder;
  private final List<ActorSystem<Void>> systems = new ArrayList<>();
  private final Set<String> runs = ConcurrentHashMap.newKeySet();

  @AfterEach
  void stop() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }

  @Test
  void everyTimeRunsAndCallsAreAnswered() throws InterruptedException {
    IntStream.range(0, PEERS).forEach(this::startPeer);
    Schedules schedules = Stages.await(Mesh.get(systems.get(1)).ready()).schedules();
    Stages.await(Stages.each(NAMES, name -> schedules.put(everySecond(name))));
    Instant first = nextSecond();
    awaitAllTimesSince(first);

    ActorSystem<Void> oldest = systems.get(0); // it also runs the coordinator of the shards
    oldest.terminate();
    oldest.getWhenTerminated().toCompletableFuture().join();
    awaitAllTimesSince(first);
    assertEquals(NAMES.size(), Stages.await(schedules.list()).size());
    Stages.await(schedules.put(everySecond("meanwhile")));

    Cluster.get(systems.get(1)).down(oldest.address());
    await().until(() -> Cluster.get(systems.get(1)).state().members().size() == PEERS - 1);
    awaitAllTimesSince(first);
    assertFalse(Stages.await(schedules.status("meanwhile")).orElseThrow().runs().isEmpty());
  }

  private static Schedule everySecond(String name) {
    return Schedule.of(name, "every 1s", Task.of("note")).missed(Schedule.Missed.NONE);
  }

  private static Instant nextSecond() {
    return Instant.ofEpochSecond(Instant.now().getEpochSecond() + 1);
  }

  private void awaitAllTimesSince(Instant first) {
    Instant end = nextSecond().plusSeconds(3);
    List<String> expected =
        Stream.iterate(first, end::isAfter, time -> time.plusSeconds(1))
            .flatMap(time -> NAMES.stream().map(name -> name + ":" + time))
            .toList();
    await().until(() -> runs.containsAll(expected));
  }

  /** Starts a peer whose termination is a crash: it does not leave the cluster. */
  private void startPeer(int number) {
    Config config =
        ConfigFactory.parseString(
                """
                mesh { manage-cluster = off, expect = 3 }
                pekko.cluster.jmx.enabled = off
                pekko.coordinated-shutdown.run-by-actor-system-terminate = off
                """)
            .withFallback(MeshOfOne.config(folder.resolve("peer" + number)));
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "app", config);
    systems.add(system);
    Cluster.get(system).join(systems.get(0).address());
    Mesh.get(system)
        .tasks()
        .handle(
            "note",
            task -> {
              runs.add(task.id());
              return CompletableFuture.completedStage(new byte[0]);
            });
  }
}
