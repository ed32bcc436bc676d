package dev.mesh.cli.bench;

import static dev.mesh.cli.client.CliException.checkRange;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import dev.mesh.cli.bench.load.BenchServer;
import dev.mesh.cli.bench.load.NoHttpOption;
import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.groups.link.Parent;
import dev.mesh.pbft.PbftService;
import dev.mesh.pbft.PbftSettings;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.statemachine.Replicated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mesh bench pbft}: measures a counter with four replicas. Each replica runs on a full peer
 * in a separate process. The benchmark process is the client, and signs each request with its own
 * key.
 */
@Command(
    name = "pbft",
    description =
        "Measure the signed requests per second of a pBFT group with four peers on this machine.")
public final class BenchPbftCommand implements Callable<Integer> {
  private static final int REPLICAS = 4;
  private static final int KILLS = 5;
  private static final String CLIENT = "bench-client";

  @Spec private CommandSpec spec;
  @Mixin private BenchOptions options;
  @Mixin NoHttpOption noHttp;

  @Option(
      names = "--failover",
      description =
          "Instead measure the time from a kill -9 of the primary to the next commit (median of"
              + " 5).")
  private boolean failover;

  @Override
  public Integer call() throws IOException {
    options.check(spec);
    checkRange(spec, "--payload", options.payload, 1, Limits.MAX_COMMAND_BYTES);
    Path folder = Folders.createTemporary("bench");
    Path list = folder.resolve("trust-list");
    Config shared = ConfigFactory.parseMap(Map.of("mesh.pbft.trust-list", list.toString()));
    String settings = "mesh " + shared.getObject("mesh").render(ConfigRenderOptions.concise());
    try (BenchMesh mesh =
        new BenchMesh(
            new BenchMesh.Peers(folder, REPLICAS, ""), false, settings, "--protocol=PBFT")) {
      Files.write(list, trustList(mesh.peers()));
      mesh.start();
      IntStream.range(0, REPLICAS).forEach(mesh::awaitPort);
      Config own =
          ConfigFactory.parseMap(
              Map.of("mesh.peer-name", CLIENT, "mesh.data-dir", folder.resolve(CLIENT).toString()));
      ActorSystem<Void> system =
          ActorSystem.create(
              Behaviors.empty(), CLIENT, ConfigFactory.load(own.withFallback(shared)));
      try {
        return run(mesh, system);
      } finally {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
      }
    }
  }

  private static List<String> trustList(LocalMesh peers) {
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < peers.size(); i++) {
      lines.add(
          TrustList.line(
              peers.name(i),
              "127.0.0.1:" + Ports.free(),
              SigningKey.in(peers.dataFolder(i)).publicKey()));
    }
    lines.add(
        TrustList.line(
            CLIENT, TrustList.CLIENT, SigningKey.in(peers.folder().resolve(CLIENT)).publicKey()));
    return lines;
  }

  private int run(BenchMesh mesh, ActorSystem<?> system) {
    Console console = Console.of(spec);
    PbftSettings settings = PbftSettings.of(system.settings().config()).orElseThrow();
    Store store = StoreExtension.get(system).store();
    PbftService client =
        new PbftService(
            system,
            Parent.of(system),
            settings,
            store,
            System.currentTimeMillis(),
            it -> console.report("mesh: " + it.detail()));
    Replicated counter =
        client.replicate(BenchCounter.GROUP, new BenchCounter()).toCompletableFuture().join();
    BenchServer server =
        new BenchServer(
            counter.loop(),
            body -> counter.propose(body).thenApply(BenchCounter::read),
            () -> store.stats().syncs());
    if (failover) {
      mesh.warmUp(List.of(server.port()), options.outstanding, options);
      List<Long> millis =
          IntStream.range(0, KILLS).mapToObj(kill -> killPrimary(mesh, counter)).toList();
      print(millis, settings.viewChangeTimeout(), console);
      return ExitCode.DONE;
    }
    String durability = "each request signed, checked at every replica, and on disk at 3 of 4";
    BenchReport report = new BenchReport(console, "pbft", false, options, durability);
    SteadyRun.Outcome outcome = mesh.measure(List.of(server.port()), report);
    report.print(outcome);
    return outcome.exitCode();
  }

  private static long killPrimary(BenchMesh mesh, Replicated counter) {
    int primary = mesh.awaitServingPeer();
    long startNanos = System.nanoTime();
    mesh.peers().kill(primary);
    counter.propose(Bytes.EMPTY).toCompletableFuture().join();
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    mesh.restart(primary);
    // The restarted replica catches up while the group orders these requests.
    IntStream.range(0, 1000)
        .forEach(any -> counter.propose(Bytes.EMPTY).toCompletableFuture().join());
    return millis;
  }

  private void print(List<Long> millis, Duration timeout, Console console) {
    long median = millis.stream().sorted().toList().get(KILLS / 2);
    if (options.json) {
      ObjectNode json =
          Console.MAPPER.createObjectNode().put("bench", "pbft-failover").put("medianMs", median);
      millis.forEach(json.putArray("ms")::add);
      console.print(json.put("viewChangeTimeoutMs", timeout.toMillis()));
    } else {
      console.print(
          "pbft failover: kill -9 of the primary to the next commit, median of %d: %d ms  %s  (view-change time-out %d ms)"
              .formatted(KILLS, median, millis, timeout.toMillis()));
    }
  }
}
