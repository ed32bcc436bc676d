package dev.mesh.peer.shards;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class RegionTest {
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aStopEndsTheWaitForAStart() {
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(), "region", ConfigFactory.parseString("pekko.actor.provider = local"));
    Semaphore never = new Semaphore(0);
    assertEquals(Optional.of("started"), Region.unlessStopping(system, () -> "started"));

    Optional<String> result =
        Region.unlessStopping(
            system,
            () -> {
              CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.unknownReason());
              never.acquireUninterruptibly();
              return "too late";
            });

    assertEquals(Optional.empty(), result);
    never.release();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
