package dev.mesh.pbft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.Ports;
import dev.mesh.events.Offence;
import dev.mesh.groups.link.Parent;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.ClientTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Participants of pBFT in one JVM, with real sockets and stores, that replicate a counter. */
final class Participants implements AutoCloseable {
  static final String GROUP = "counter";

  private static final class Counter implements ClientTable.Machine {
    private long count;

    @Override
    public Bytes execute(PeerId client, Bytes command) {
      count++;
      return snapshot();
    }

    @Override
    public Bytes snapshot() {
      return Bytes.utf8(Long.toString(count));
    }

    @Override
    public void restore(Bytes snapshot) {
      count = Long.parseLong(snapshot.asUtf8());
    }
  }

  private record Running(ActorSystem<Void> system, PbftService service, PbftGroup counter) {}

  private final Path root;
  private final Map<String, Running> running = new ConcurrentHashMap<>();
  private final List<Offence> offences = new CopyOnWriteArrayList<>();

  Participants(Path root) {
    this.root = root;
  }

  /** Returns the name of a folder's participant: the folders a and a2 both belong to a. */
  private static String nameOf(String folder) {
    return folder.substring(0, 1);
  }

  /** Returns the lines for folders, with free ports. The participant z is a client. */
  String lines(String... folders) {
    StringBuilder lines = new StringBuilder();
    for (String folder : folders) {
      String address = nameOf(folder).equals("z") ? TrustList.CLIENT : "127.0.0.1:" + Ports.free();
      lines.append(TrustList.line(nameOf(folder), address, keyIn(folder))).append('\n');
    }
    return lines.toString();
  }

  Bytes keyIn(String folder) {
    return SigningKey.in(root.resolve(folder)).publicKey();
  }

  /** Starts participants with a list. Stops them first if they run. */
  void start(String list, String... folders) throws IOException {
    stop(folders);
    Path file = Files.writeString(root.resolve("list"), list);
    for (String folder : folders) {
      Config config =
          ConfigFactory.load(
              ConfigFactory.parseMap(
                  Map.of(
                      "pekko.actor.provider", "local",
                      "mesh.peer-name", nameOf(folder),
                      "mesh.data-dir", root.resolve(folder).toString(),
                      "mesh.replication.call-timeout", "60s",
                      "mesh.pbft.trust-list", file.toString())));
      PbftSettings settings = PbftSettings.of(config).orElseThrow();
      ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), folder, config);
      try {
        PbftService service =
            new PbftService(
                system,
                Parent.of(system),
                settings,
                StoreExtension.get(system).store(),
                System.currentTimeMillis(),
                offences::add);
        running.put(folder, new Running(system, service, service.join(GROUP, new Counter())));
      } catch (RuntimeException e) {
        terminate(system);
        throw e;
      }
    }
  }

  PbftService service(String folder) {
    return running.get(folder).service();
  }

  TrustChanges trust(String folder) {
    return service(folder).trust();
  }

  /** Adds one to the counter, and returns the sum. */
  long count(String folder) {
    return Long.parseLong(get(running.get(folder).counter().propose(Bytes.utf8("add"))).asUtf8());
  }

  /** Approves a list. A replica refuses until it has heard from a quorum. */
  void approve(String list, String... folders) {
    for (String folder : folders) {
      await()
          .ignoreExceptionsMatching(it -> it.getCause() instanceof IllegalStateException)
          .untilAsserted(() -> get(trust(folder).approve(list)));
    }
  }

  /** Waits until all running participants have finished the change to an epoch. */
  void awaitEpoch(long epoch) {
    for (String folder : running.keySet()) {
      await(folder).until(trust(folder)::status, it -> it.epoch() == epoch && it.isSettled());
    }
  }

  static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  void stop(String... folders) {
    for (String folder : folders) {
      Optional.ofNullable(running.remove(folder))
          .map(Running::system)
          .ifPresent(Participants::terminate);
    }
  }

  private static void terminate(ActorSystem<?> system) {
    system.terminate();
    get(system.getWhenTerminated());
  }

  /** Stops all participants, and checks that none has accused another. */
  @Override
  public void close() {
    stop(running.keySet().toArray(String[]::new));
    assertEquals(List.of(), offences);
  }
}
