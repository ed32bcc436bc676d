package dev.mesh.persistence.contract;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;

/** An actor system with the plugin under test, and a new persistence id for each test. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class PluginContract {
  /** The id of the actor instance that sends a write. Plugins repeat the id in their replies. */
  static final int INSTANCE = 1;

  private static final Config CONTRACT =
      ConfigFactory.parseString(
          """
          pekko.persistence.publish-plugin-commands = on
          pekko.loglevel = WARNING
          pekko.actor {
            serializers.contract = "dev.mesh.persistence.contract.ActorHolderSerializer"
            serialization-bindings {
              "dev.mesh.persistence.contract.ActorHolder" = contract
            }
          }
          """);

  private final AtomicInteger counter = new AtomicInteger();

  ActorSystem system;
  String id;
  String writer;

  /**
   * Returns the plugin's settings, which override those of the tests and the reference
   * configuration.
   */
  protected abstract Config config();

  /** Returns the plugin's id, which is the path of its configuration. */
  protected abstract String pluginId();

  /** Runs once, before the plugin is used. */
  protected void started(ActorSystem system) {}

  @BeforeAll
  void start() {
    system =
        ActorSystem.create(
            getClass().getSimpleName(),
            config().withFallback(CONTRACT).withFallback(ConfigFactory.load()));
    started(system);
  }

  @AfterAll
  void stop() {
    TestKit.shutdownActorSystem(system);
  }

  @BeforeEach
  void newId() {
    id = "p-" + counter.incrementAndGet();
    writer = UUID.randomUUID().toString();
  }

  ActorRef journal() {
    return Persistence.get(system).journalFor(pluginId(), ConfigFactory.empty());
  }

  ActorRef snapshotStore() {
    return Persistence.get(system).snapshotStoreFor(pluginId(), ConfigFactory.empty());
  }

  TestKit probe() {
    return new TestKit(system);
  }
}
