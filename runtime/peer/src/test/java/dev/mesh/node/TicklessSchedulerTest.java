package dev.mesh.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.Test;

class TicklessSchedulerTest {
  @Test
  void anActorSystemWithTheSettingOfAnEarlierReleaseHasTimers() {
    String name = "dev.mesh.node.TicklessScheduler";
    ActorTestKit kit =
        ActorTestKit.create(ConfigFactory.parseString("pekko.scheduler.implementation = " + name));
    try {
      ActorSystem<?> system = kit.system();
      assertEquals(name, system.classicSystem().scheduler().getClass().getName());
      TestProbe<String> probe = kit.createTestProbe();
      system
          .scheduler()
          .scheduleOnce(
              Duration.ofMillis(1), () -> probe.ref().tell("due"), system.executionContext());
      probe.expectMessage("due");
    } finally {
      kit.shutdownTestKit();
    }
  }
}
