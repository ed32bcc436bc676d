package dev.mesh.persistence.store;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreExtensionTest {
  private final List<ActorSystem> systems = new ArrayList<>();

  @TempDir Path temp;

  @AfterEach
  void stopAll() {
    systems.forEach(StoreExtensionTest::stop);
  }

  @Test
  void refusesASecondSystemByAnyPathUntilTheFirstHasStopped() throws IOException {
    Path folder = temp.resolve("data");
    ActorSystem first = system(folder);
    store(first);
    Path link = Files.createSymbolicLink(temp.resolve("link"), folder);
    for (Path path : List.of(folder, Path.of("").toAbsolutePath().relativize(folder), link)) {
      ActorSystem second = system(path);
      String message = assertThrows(StoreException.class, () -> store(second)).getMessage();
      assertTrue(message.contains("in use by another peer of this JVM"), message);
    }
    stop(first);
    store(system(link)).writeNow(new Batch());
  }

  @Test
  void waitsForASystemThatIsStopping() throws Exception {
    ActorSystem old = system(temp);
    ActorSystem next = system(temp);
    store(old);
    CompletableFuture<Done> mayEnd = new CompletableFuture<>();
    CoordinatedShutdown.get(old).addTask("before-cluster-shutdown", "slow", () -> mayEnd);
    old.terminate();
    FutureTask<Store> opening = new FutureTask<>(() -> store(next));
    Thread opener = new Thread(opening);
    opener.start();
    while (opener.isAlive() && opener.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    boolean hasWaited = !opening.isDone();
    mayEnd.complete(Done.done());
    assertTrue(hasWaited);
    assertNotNull(opening.get(SOON.toSeconds(), TimeUnit.SECONDS));
  }

  @Test
  void aTerminationCallbackCanStartTheSuccessor() throws Exception {
    ActorSystem old = system(temp);
    ActorSystem next = system(temp);
    store(old);
    FutureTask<Store> opening = new FutureTask<>(() -> store(next));
    old.registerOnTermination(opening);
    stop(old);
    opening.get().writeNow(new Batch());
    assertThrows(StoreException.class, () -> store(system(temp)));
    stop(next);
    assertFalse(Store.isInUse(temp));
  }

  private ActorSystem system(Path folder) {
    Map<String, String> settings =
        Map.of(
            "mesh.data-dir", folder.toString(),
            "pekko.logger-startup-timeout", "2m",
            "pekko.coordinated-shutdown.phases.before-cluster-shutdown.timeout", "2m");
    ActorSystem system =
        ActorSystem.create(
            "app", ConfigFactory.parseMap(settings).withFallback(ConfigFactory.load()));
    systems.add(system);
    return system;
  }

  private static Store store(ActorSystem system) {
    return StoreExtension.get(system).store();
  }

  private static void stop(ActorSystem system) {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
