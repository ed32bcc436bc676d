package dev.mesh.multijvm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Application;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs an application with its own replicated state machine. Clients propose commands at three
 * processes while the leader is killed, another process joins, and the leader leaves.
 */
@Tag("long")
class TallyIT {
  private static final int FOUNDERS = 3;
  private static final int PROCESSES = 4;

  /** The number of commands that each client completes between two faults or changes. */
  private static final int COMMANDS = 50;

  private static final long PAUSE_MILLIS = 5;

  @TempDir Path folder;

  private final List<Integer> remoting =
      IntStream.range(0, PROCESSES).mapToObj(i -> Ports.free()).toList();
  private final List<Application> processes = new ArrayList<>();
  private final List<TallyClient> clients = new ArrayList<>();
  private final ScheduledExecutorService load = Executors.newScheduledThreadPool(FOUNDERS);
  private final List<Future<?>> running = new ArrayList<>();

  @BeforeEach
  void prepare() throws IOException {
    for (int i = 0; i < PROCESSES; i++) {
      String name = "tally-" + i;
      int port = Ports.free();
      Path file = folder.resolve(name + ".conf");
      Files.writeString(file, configuration(i, name, port), UTF_8);
      processes.add(new Application("TallyIT", name, "dev.mesh.multijvm.tally.Tally", file, port));
    }
  }

  private String configuration(int process, String name, int port) {
    String seeds =
        remoting.stream().map("\"127.0.0.1:%d\""::formatted).collect(Collectors.joining(", "));
    return """
    pekko.remote.artery.canonical.port = %d
    mesh { seeds = [%s], expect = %d, peer-name = "%s", data-dir = "%s" }
    tally.port = %d
    """
        .formatted(
            remoting.get(process),
            seeds,
            process < FOUNDERS ? FOUNDERS : 0,
            name,
            folder.resolve(name),
            port);
  }

  @AfterEach
  void end() {
    load.shutdownNow();
    processes.forEach(Application::close);
  }

  @Test
  void appliesAcknowledgedCommandsOnceWhileLeadersFailAndReplicasMove() throws Exception {
    List<Application> founders = processes.subList(0, FOUNDERS);
    founders.forEach(Application::start);
    founders.forEach(founder -> founder.awaitAnswer("/self"));
    for (Application founder : founders) {
      TallyClient client = new TallyClient(founder.name(), founder);
      clients.add(client);
      running.add(
          load.scheduleWithFixedDelay(client::propose, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS));
    }
    awaitProgress(clients);

    Application killed = leader(founders);
    killed.close();
    awaitProgress(without(killed));
    killed.start();
    awaitProgress(clients);

    Application joining = processes.get(FOUNDERS);
    joining.start();
    joining.awaitAnswer("/self");
    Application leaving = leader(processes);
    leaving.post("/leave");
    leaving.jvm().awaitExit(TestPeer.TIMEOUT);
    awaitProgress(without(leaving));

    load.shutdown();
    assertTrue(load.awaitTermination(TestPeer.TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    assertTrue(running.stream().allMatch(Future::isCancelled), "a client has failed");
    List<Application> rest = new ArrayList<>(processes);
    rest.remove(leaving);
    assertVoters(rest);
    for (TallyClient client : clients) {
      rest.forEach(process -> client.check(answer(process, "/counts/" + client.name())));
    }
    assertSameStateAtAll(rest);
  }

  private List<TallyClient> without(Application process) {
    return clients.stream().filter(client -> !client.name().equals(process.name())).toList();
  }

  /** Waits until some more commands of each of these clients are acknowledged. */
  private static void awaitProgress(List<TallyClient> clients) {
    for (TallyClient client : clients) {
      int wanted = client.acknowledged() + COMMANDS;
      await("the next commands of " + client.name() + " are acknowledged")
          .atMost(TestPeer.TIMEOUT)
          .until(() -> client.acknowledged() >= wanted);
    }
  }

  /**
   * Returns the process that leads the group, as reported by any process that has a replica. Once
   * another process has joined, not every process has a replica.
   */
  private static Application leader(List<Application> among) {
    return await("there is a leader")
        .atMost(TestPeer.TIMEOUT)
        .until(
            () -> {
              Set<String> leaders =
                  among.stream()
                      .flatMap(process -> process.get("/leader").stream())
                      .collect(Collectors.toSet());
              return among.stream()
                  .filter(process -> process.get("/self").filter(leaders::contains).isPresent())
                  .findFirst();
            },
            Optional::isPresent)
        .orElseThrow();
  }

  private static String answer(Application process, String question) {
    return await(process.name() + " answers " + question)
        .atMost(TestPeer.TIMEOUT)
        .until(() -> process.get(question), Optional::isPresent)
        .orElseThrow();
  }

  /** Waits until exactly these processes are the voters of the group. */
  private static void assertVoters(List<Application> holders) {
    Set<String> ids =
        holders.stream().map(holder -> answer(holder, "/self")).collect(Collectors.toSet());
    for (Application holder : holders) {
      await("the voters are " + ids)
          .atMost(TestPeer.TIMEOUT)
          .untilAsserted(() -> assertEquals(ids, Set.of(answer(holder, "/voters").split(" "))));
    }
  }

  /**
   * Waits until the replicas of all processes have the same state, including the replica that was
   * created from a snapshot.
   */
  private void assertSameStateAtAll(List<Application> holders) {
    for (TallyClient client : clients) {
      String counts = answer(holders.get(0), "/counts/" + client.name());
      for (Application holder : holders) {
        await(holder.name() + " has all commands of " + client.name())
            .atMost(TestPeer.TIMEOUT)
            .untilAsserted(() -> assertEquals(counts, answer(holder, "/stale/" + client.name())));
      }
    }
  }
}
