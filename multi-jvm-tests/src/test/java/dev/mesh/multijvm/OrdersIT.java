package dev.mesh.multijvm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.Ports;
import dev.mesh.client.RemoteMesh;
import dev.mesh.multijvm.orders.Books;
import dev.mesh.multijvm.orders.Books.Entry;
import dev.mesh.multijvm.orders.Order;
import dev.mesh.multijvm.support.Application;
import dev.mesh.multijvm.support.Languages;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.PeerLogs;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs 1,000 orders with compensation at three embedded peers, and at workers in Java, Python and
 * TypeScript. Meanwhile one peer is frozen, each peer is killed, and all workers are killed twice.
 * Exact kinds need Python 3.10.
 */
@Tag("long")
@Timeout(600)
class OrdersIT {
  private static final String TEST = "OrdersIT";
  private static final int PEERS = 3;
  private static final int ORDERS = 1_000;
  private static final int CLIENTS = 8;

  /**
   * The peers and the Java worker share the kind "order", but the worker gets only what the peers
   * leave, so it also has a kind of its own. No language replays a failure that another has stored.
   */
  private static final List<String> KINDS =
      List.of("order", "order", "order", "java-order", "python-order", "typescript-order");

  /** Each of 9 faults may catch 4 steps at work. As many more may lose their awards or sessions. */
  private static final int MAX_REPEATED = 2 * 9 * 4;

  private static final Duration PATIENCE = TestPeer.TIMEOUT.multipliedBy(2);

  /** How an order must end, and its effects. */
  private enum Fate {
    SHIPPED("reserve", "charge", "ship"),
    DECLINED("reserve", "decline", "release"),
    CANCELLED("reserve", "charge", "refund", "release");

    private final String effects;

    Fate(String... effects) {
      this.effects = String.join(" ", effects);
    }

    static Fate of(int order) {
      return order % 7 == 0 ? DECLINED : order % 5 == 0 ? CANCELLED : SHIPPED;
    }
  }

  @TempDir Path folder;

  private final List<Integer> remoting = Stream.generate(Ports::free).limit(PEERS).toList();
  private final List<String> urls = new ArrayList<>();
  private final List<Application> peers = new ArrayList<>();
  private final List<ChildJvm> javaWorkers = new ArrayList<>();
  private final List<Process> scripts = new ArrayList<>();
  private final ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);
  private Books books;
  private RemoteMesh mesh;
  private boolean isExact;

  @BeforeEach
  void open() throws Exception {
    Languages.assumePython();
    Languages.linkTypeScript(folder);
    Files.copy(Path.of("src/test/resources/orders.mjs"), folder.resolve("orders.mjs"));
    books = new Books(folder.resolve("books"));
    for (int i = 0; i < PEERS; i++) {
      String name = "orders-" + i;
      int port = Ports.free();
      Path file = folder.resolve(name + ".conf");
      Files.writeString(file, configuration(i, name, port), UTF_8);
      peers.add(new Application(TEST, name, "dev.mesh.multijvm.orders.Orders", file, port));
      urls.add("http://127.0.0.1:" + port);
    }
    mesh = RemoteMesh.at(urls.toArray(String[]::new));
    peers.forEach(Application::start);
    peers.forEach(peer -> peer.awaitAnswer("/v1/ready"));
    startWorkers();
  }

  private String configuration(int peer, String name, int port) {
    String seeds =
        remoting.stream().map("\"127.0.0.1:%d\""::formatted).collect(Collectors.joining(", "));
    return """
    pekko.remote.artery.canonical.port = %d
    mesh { seeds = [%s], peer-name = "%s", data-dir = "%s", http.port = %d }
    orders { books = "%s", report = "every 1s" }
    """
        .formatted(remoting.get(peer), seeds, name, folder.resolve(name), port, books.file());
  }

  private void startWorkers() throws IOException {
    List<String> arguments =
        Stream.concat(Stream.of(books.file().toString()), urls.stream()).toList();
    int number = javaWorkers.size();
    javaWorkers.add(
        PeerProcess.startApplication(
            TEST, "java-" + number, "dev.mesh.multijvm.orders.OrderWorker", arguments));
    startScript("python-" + number, arguments, "python3", "-B", "src/test/resources/orders.py");
    startScript("typescript-" + number, arguments, "node", folder.resolve("orders.mjs").toString());
  }

  private void startScript(String name, List<String> arguments, String... command)
      throws IOException {
    ProcessBuilder script = new ProcessBuilder(command);
    script.command().addAll(arguments);
    script.environment().put("PYTHONPATH", Languages.PYTHON.toString());
    File log = PeerLogs.of(TEST, name).toFile();
    scripts.add(script.redirectErrorStream(true).redirectOutput(log).start());
  }

  private void killWorkers() {
    scripts.forEach(Process::destroyForcibly);
    javaWorkers.forEach(ChildJvm::close);
  }

  @AfterEach
  void close() {
    clients.shutdownNow();
    killWorkers();
    peers.forEach(Application::close);
  }

  @Test
  void theBooksBalance() throws Exception {
    runOrders();
  }

  @Test
  void theBooksBalanceWithExactKinds() throws Exception {
    Languages.assumeExactPython();
    isExact = true;
    runOrders();
  }

  private void runOrders() throws Exception {
    List<Future<?>> calls = forOrders(0, ORDERS, this::submit);
    awaitEntries(ORDERS / 2, it -> true);
    awaitEntries(10, it -> it.worker().equals("java"));
    awaitEntries(10, it -> it.worker().equals("python"));
    awaitEntries(10, it -> it.worker().equals("typescript"));
    killAndRestart(peers.get(2));
    finish(calls);
    awaitEntries(ORDERS, it -> Set.of("charge", "decline").contains(it.effect()));

    peers.get(1).jvm().signal("STOP");
    finish(forOrders(0, ORDERS / 4, this::decide));
    finish(forOrders(0, ORDERS / 4, this::checkEnd));
    peers.get(1).jvm().signal("CONT");
    peers.get(1).awaitAnswer("/v1/health");
    restart(peers.get(1)); // its actor system was removed from the cluster meanwhile

    calls = forOrders(ORDERS / 4, ORDERS, this::decide);
    awaitEntries(ORDERS / 4, it -> it.effect().equals("ship"));
    killAndRestart(peers.get(0));
    finish(calls);
    finish(forOrders(0, ORDERS, this::checkEnd));
    checkBooks();

    Predicate<Entry> isReport = it -> it.effect().equals("report");
    awaitEntries(effects(isReport).size() + 1, isReport); // the schedule goes on
  }

  private void killAndRestart(Application peer) throws IOException {
    killWorkers();
    startWorkers();
    restart(peer);
  }

  private static void restart(Application peer) {
    peer.close();
    peer.start();
    peer.awaitAnswer("/v1/ready");
  }

  // ---- the clients

  private List<Future<?>> forOrders(int from, int to, IntConsumer call) {
    return IntStream.range(from, to)
        .<Future<?>>mapToObj(i -> clients.submit(() -> call.accept(i)))
        .toList();
  }

  private static void finish(List<Future<?>> calls) throws Exception {
    for (Future<?> call : calls) {
      call.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private static String id(int order) {
    return "order-" + order;
  }

  private static int cents(int order) {
    return 500 + order;
  }

  private void submit(int order) {
    Order payload = new Order(1 + order % 4, cents(order), Fate.of(order) != Fate.DECLINED);
    String kind = (isExact ? "exact-" : "") + KINDS.get(order % KINDS.size());
    mesh.submit(Task.of(kind, payload).id(id(order)).retries(10));
  }

  private void decide(int order) {
    if (Fate.of(order) == Fate.SHIPPED) {
      mesh.signal(id(order), "approved", "true".getBytes(UTF_8));
    } else if (Fate.of(order) == Fate.CANCELLED) {
      mesh.cancel(id(order));
    }
  }

  private void checkEnd(int order) {
    TaskView task = mesh.await(id(order), PATIENCE);
    String end =
        task.result().map(it -> it.asUtf8().replace("\"", "")).orElse(task.status().text());
    assertEquals(Fate.of(order).name().toLowerCase(Locale.ROOT), end, task::toString);
    if (Fate.of(order) == Fate.CANCELLED && !isExact) {
      TaskView cleanup = mesh.await(id(order) + ":cleanup", PATIENCE);
      assertEquals(TaskStatus.COMPLETED, cleanup.status(), cleanup::toString);
    }
  }

  // ---- the books

  /** Returns the matching effects in the order of the books, each once. */
  private List<Entry> effects(Predicate<Entry> filter) throws IOException {
    Set<String> seen = new HashSet<>();
    return books.read().stream()
        .filter(filter)
        .filter(it -> seen.add(it.task() + " " + it.effect()))
        .toList();
  }

  private void awaitEntries(int count, Predicate<Entry> filter) {
    await("entries in the books")
        .atMost(PATIENCE)
        .until(() -> effects(filter).size(), it -> it >= count);
  }

  private void checkBooks() throws IOException {
    Predicate<Entry> isOfOrder = it -> it.task().startsWith("order-");
    List<Entry> effects = effects(isOfOrder);
    Map<String, String> byOrder =
        effects.stream()
            .collect(
                Collectors.groupingBy(
                    Entry::task, Collectors.mapping(Entry::effect, Collectors.joining(" "))));
    for (int order = 0; order < ORDERS; order++) {
      assertEquals(Fate.of(order).effects, byOrder.get(id(order)), id(order));
    }

    Map<String, Integer> sums =
        effects.stream().collect(Collectors.toMap(Entry::effect, Entry::amount, Integer::sum));
    int earned =
        IntStream.range(0, ORDERS)
            .filter(it -> Fate.of(it) == Fate.SHIPPED)
            .map(OrdersIT::cents)
            .sum();
    assertEquals(earned, sums.get("charge") - sums.get("refund"), "cents");
    assertEquals(sums.get("reserve"), sums.get("ship") + sums.get("release"), "items");

    long repeated = books.read().stream().filter(isOfOrder).count() - effects.size();
    Map<String, Long> byWorker =
        effects.stream().collect(Collectors.groupingBy(Entry::worker, Collectors.counting()));
    System.out.printf("%d effects by %s; %d were repeated%n", effects.size(), byWorker, repeated);
    assertEquals(Set.of("embedded", "java", "python", "typescript"), byWorker.keySet());
    assertTrue(repeated <= MAX_REPEATED, repeated + " steps have run again");
  }
}
