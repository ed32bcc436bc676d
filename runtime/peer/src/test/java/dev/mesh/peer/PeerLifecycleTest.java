package dev.mesh.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerLifecycleTest {
  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.parseString("pekko.actor.provider = local"));

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void warnsOnceThatTheActorSystemMustBeReplaced() {
    PeerLifecycle lifecycle = new PeerLifecycle();

    LoggingTestKit.warn("needs a new actor system: a test says so")
        .expect(
            kit.system(),
            () -> {
              lifecycle.markSystemObsolete("a test says so");
              lifecycle.markSystemObsolete("a test says so again");
              return lifecycle;
            });

    assertEquals("a test says so", lifecycle.systemObsolete().getNow(""));
  }
}
