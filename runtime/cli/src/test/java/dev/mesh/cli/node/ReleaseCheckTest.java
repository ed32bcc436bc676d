package dev.mesh.cli.node;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.Ports;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.InspectionActor.Probe;
import dev.mesh.peer.InspectionActor.Probed;
import dev.mesh.persistence.migration.Migrations;
import dev.mesh.persistence.store.Migrator;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreSettings;
import java.nio.file.Path;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReleaseCheckTest {
  @TempDir private Path folder;

  @Test
  void migratesOnlyAfterThePeersOfTheEarlierReleaseHaveStopped() {
    int port = Ports.free();
    Config config = configuration(Ports.free(), "mesh.seeds = [\"127.0.0.1:%d\"]".formatted(port));
    Migrator earlier = new Migrations();
    Migrator later = new ReleaseCheck(new Migrations().then(0), config);
    open(earlier, config);

    ActorTestKit seed =
        ActorTestKit.create(MeshNode.SYSTEM, configuration(port, "pekko.actor.provider = remote"));
    try {
      seed.system()
          .systemActorOf(peerOfTheEarlierRelease(config), PeerRefs.guardian(1), Props.empty());
      String refusal = assertThrows(StoreException.class, () -> open(later, config)).getMessage();
      assertHas(
          "[127.0.0.1:%d] run a release with another protocol version".formatted(port), refusal);
      open(earlier, config);
    } finally {
      seed.shutdownTestKit();
    }

    open(later, config);
    assertHas(
        "run the newer build", assertThrows(StoreException.class, () -> open(earlier, config)));
  }

  private static Behavior<Void> peerOfTheEarlierRelease(Config config) {
    Probed answer = new Probed(config.getString("mesh.name"), 3, true, 0, 0);
    return Behaviors.setup(guardian -> {
      guardian.spawn(
          Behaviors.<Probe>receiveMessage(probe -> {
            probe.replyTo().tell(answer);
            return Behaviors.same();
          }),
          PeerActor.INSPECTION.path());
      return Behaviors.ignore();
    });
  }

  private Config configuration(int port, String settings) {
    Map<String, Object> own =
        Map.of("mesh.data-dir", folder.toString(), "pekko.remote.artery.canonical.port", port);
    return OwnAddress.completed(
        MeshNode.configuration(
            ConfigFactory.parseString(settings).withFallback(ConfigFactory.parseMap(own))));
  }

  private void open(Migrator migrator, Config config) {
    Store.open(folder, StoreSettings.of(config), engine -> engine, migrator).close();
  }
}
