package dev.mesh.multijvm.locks;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Application;
import dev.mesh.testkit.ProxyNetwork;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link Guarded} in three processes, and cuts off the one with the singleton. */
@Tag("long")
class PekkoLeaseIT {
  private static final int PROCESSES = 3;
  private static final String SINGLETON_LEASE = "singletonManagerclerk";
  private static final String SHARD_LEASE = "lease/guarded-shard-entity-0";
  private static final String RESOLVER_LEASE = "lease/guarded-pekko-sbr";

  private final ProxyNetwork network = new ProxyNetwork(PROCESSES);
  private final List<Application> processes = new ArrayList<>();

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    List<String> seeds = network.addresses().stream().map(it -> "pekko://guarded@" + it).toList();
    for (int i = 0; i < PROCESSES; i++) {
      String name = "guarded-" + i;
      int port = Ports.free();
      Map<String, Object> own =
          Map.of(
              "pekko.cluster.seed-nodes",
              seeds,
              "mesh.data-dir",
              folder.resolve(name).toString(),
              "guarded.port",
              port);
      String settings =
          ConfigFactory.parseMap(own)
              .withFallback(network.settings(i))
              .root()
              .render(ConfigRenderOptions.concise());
      Path file = Files.writeString(folder.resolve(name + ".conf"), settings);
      processes.add(new Application("PekkoLeaseIT", name, Guarded.class.getName(), file, port));
    }
    processes.forEach(Application::start);
    processes.forEach(process -> process.awaitAnswer("/leases"));
  }

  @AfterEach
  void stop() {
    processes.forEach(Application::close);
    network.close();
  }

  @Test
  void theMajorityTakesOverTheLeasesOfAProcessThatIsCutOff() {
    awaitGuarded(processes, "entity", SHARD_LEASE);
    Application lost = awaitGuarded(processes, "singleton", SINGLETON_LEASE);
    List<Application> majority = processes.stream().filter(it -> it != lost).toList();

    network.isolate(processes.indexOf(lost));

    await("the resolver of the majority has its lease")
        .atMost(TestPeer.TIMEOUT)
        .until(() -> majority.stream().anyMatch(it -> reports(it, "/leases", RESOLVER_LEASE)));
    awaitGuarded(majority, "singleton", SINGLETON_LEASE);
    assertFalse(reports(lost, "/running", "singleton"), "there are two singletons");
    awaitGuarded(majority, "entity", SHARD_LEASE);
    assertFalse(reports(lost, "/running", "entity"), "there are two entities");
    lost.jvm().awaitExit(TestPeer.TIMEOUT); // its split brain resolver did not get the lease
  }

  /** Waits for the process that both runs an actor and holds its lease. */
  private static Application awaitGuarded(List<Application> among, String actor, String lease) {
    return await("the %s runs under its lease".formatted(actor))
        .atMost(TestPeer.TIMEOUT)
        .until(
            () ->
                among.stream()
                    .filter(it -> reports(it, "/running", actor) && reports(it, "/leases", lease))
                    .findAny(),
            Optional::isPresent)
        .orElseThrow();
  }

  private static boolean reports(Application process, String path, String text) {
    return process.get(path).orElse("").contains(text);
  }
}
