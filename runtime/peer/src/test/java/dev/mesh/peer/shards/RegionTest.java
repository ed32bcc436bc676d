package dev.mesh.peer.shards;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RegionTest {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStopEndsTheWaitForAStart(boolean isCoordinated) {
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(),
            "region",
            ConfigFactory.parseString(
                "pekko { actor.provider = local, coordinated-shutdown.run-by-actor-system-terminate = %s }"
                    .formatted(isCoordinated)));
    Semaphore never = new Semaphore(0);
    assertEquals(Optional.of("started"), Region.unlessStopping(system, () -> "started"));

    Optional<String> result =
        Region.unlessStopping(
            system,
            () -> {
              system.terminate();
              never.acquireUninterruptibly();
              return "too late";
            });

    assertEquals(Optional.empty(), result);
    never.release();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
