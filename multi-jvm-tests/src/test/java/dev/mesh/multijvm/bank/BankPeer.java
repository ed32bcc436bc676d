package dev.mesh.multijvm.bank;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.workflow.Workflows;
import java.io.File;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Runs the bank at an embedded peer: {@code BankPeer FILE}, with the settings in the file. */
final class BankPeer {
  private BankPeer() {}

  public static void main(String[] args) {
    Config config =
        ConfigFactory.parseFile(new File(args[0]))
            .withFallback(ConfigFactory.parseResources("tally.conf"))
            .withFallback(ConfigFactory.load());
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "bank", config);
    Workflows workflows = Mesh.get(system).ready().toCompletableFuture().join().workflows();
    Bank.SHARED.handleAt(workflows);
    Bank.SHARED.exact().handleAt(workflows);
  }
}
