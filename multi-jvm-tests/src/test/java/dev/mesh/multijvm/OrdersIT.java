package dev.mesh.multijvm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Application;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs an application in three processes, kills one process and freezes another. The application's
 * tasks have durable steps.
 */
class OrdersIT {
  private static final int PROCESSES = 3;
  private static final int ORDERS = 1_000;
  private static final int STEPS = 5;
  private static final int SLOTS = 4;

  @TempDir Path folder;

  private final List<Integer> remoting =
      IntStream.range(0, PROCESSES).mapToObj(i -> Ports.free()).toList();
  private final List<Application> processes = new ArrayList<>();

  @BeforeEach
  void open() throws IOException {
    for (int i = 0; i < PROCESSES; i++) {
      String name = "orders-" + i;
      int port = Ports.free();
      Path file = folder.resolve(name + ".conf");
      Files.writeString(file, configuration(i, name, port), UTF_8);
      processes.add(
          new Application("OrdersIT", name, "dev.mesh.multijvm.orders.Orders", file, port));
    }
    processes.forEach(Application::start);
    processes.forEach(process -> process.awaitAnswer("/completed"));
  }

  private String configuration(int process, String name, int port) {
    String seeds =
        remoting.stream().map("\"127.0.0.1:%d\""::formatted).collect(Collectors.joining(", "));
    return """
    pekko.remote.artery.canonical.port = %d
    mesh { seeds = [%s], peer-name = "%s", data-dir = "%s" }
    orders { port = %d, journal = "%s", report = "every 1s" }
    """
        .formatted(
            remoting.get(process), seeds, name, folder.resolve(name), port, journal(process));
  }

  private Path journal(int process) {
    return folder.resolve("journal-" + process);
  }

  @AfterEach
  void close() {
    processes.forEach(Application::close);
  }

  @Test
  void noFinishedStepRunsAgain() {
    Application client = processes.get(0);
    post(client, "/orders/" + ORDERS);
    awaitSteps(ORDERS / 2);
    processes.get(2).close();
    awaitSteps(ORDERS);
    processes.get(2).start();
    processes.get(2).awaitAnswer("/completed");
    processes.get(1).jvm().signal("STOP");
    post(client, "/approvals/" + ORDERS / 2);
    awaitSteps(3 * ORDERS);
    processes.get(1).jvm().signal("CONT");
    post(client, "/approvals/" + ORDERS);
    await("all orders are completed")
        .atMost(TestPeer.TIMEOUT.multipliedBy(2))
        .until(() -> client.get("/completed"), Optional.of(Integer.toString(ORDERS))::equals);
    List<String> steps = steps();
    Map<String, Long> runs =
        steps.stream().collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
    assertEquals(ORDERS * STEPS, runs.size());
    int again = steps.size() - runs.size();
    // Steps that were in progress at the moment of a fault run again.
    assertTrue(again <= 2 * SLOTS, again + " steps have run again");

    int reports = reports().size();
    await("the schedule goes on").atMost(TestPeer.TIMEOUT).until(() -> reports().size() > reports);
  }

  /** Repeats a request until it succeeds. */
  private static void post(Application client, String path) {
    await(path).atMost(TestPeer.TIMEOUT).until(() -> client.post(path).isPresent());
  }

  private void awaitSteps(int count) {
    await(count + " steps have run").atMost(TestPeer.TIMEOUT).until(() -> steps().size() >= count);
  }

  /** Returns a line for each run of a step. */
  private List<String> steps() {
    return lines("order-");
  }

  /** Returns a line for each report. */
  private List<String> reports() {
    return lines("nightly:");
  }

  private List<String> lines(String prefix) {
    return IntStream.range(0, PROCESSES)
        .mapToObj(this::journal)
        .filter(Files::exists)
        .flatMap(file -> read(file).stream())
        .filter(line -> line.startsWith(prefix))
        .toList();
  }

  private static List<String> read(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
