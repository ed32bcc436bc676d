package dev.mesh.multijvm.sagas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.json.MeshJson;
import dev.mesh.testkit.TestPeer;
import dev.mesh.testkit.sagas.Bank;
import dev.mesh.testkit.sagas.Outside;
import dev.mesh.testkit.sagas.Shop;
import dev.mesh.testkit.sagas.Transfer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** Serves a bank for each order. It declines some transfers, and lets others outlast a time-out. */
public final class BankServer implements AutoCloseable {
  /** The namespace and the key of the server's address in the shared memory. */
  static final String ADDRESS = "bank";

  private final Set<String> spared = ConcurrentHashMap.newKeySet();
  private final Map<String, Bank> banks = new ConcurrentHashMap<>();
  private final AtomicInteger underWay = new AtomicInteger();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;
  private final Random random;

  /** Starts the server, and tells the shops of a mesh its address. */
  public BankServer(RemoteMesh mesh, long seed) throws IOException {
    random = new Random(seed);
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/visit", this::visit);
    server.createContext("/transfer", this::transfer);
    server.setExecutor(threads);
    server.start();
    byte[] url = ("http://127.0.0.1:" + server.getAddress().getPort()).getBytes(UTF_8);
    await("the mesh has the bank's address")
        .atMost(TestPeer.TIMEOUT)
        .ignoreException(ClientException.class)
        .until(() -> mesh.put(ADDRESS, ADDRESS, url) > 0);
  }

  /** Neither declines nor delays the transfers of an order. */
  void spare(String order) {
    spared.add(order);
  }

  Bank bankOf(String name) {
    return banks.computeIfAbsent(Shop.rootOf(name), any -> new Bank());
  }

  int transfersUnderWay() {
    return underWay.get();
  }

  private void visit(HttpExchange call) throws IOException {
    try (call) {
      Outside.Visit visit =
          MeshJson.read(call.getRequestBody().readAllBytes(), Outside.Visit.class);
      bankOf(visit.order()).note(visit);
      call.sendResponseHeaders(204, -1);
    }
  }

  private void transfer(HttpExchange call) throws IOException {
    underWay.incrementAndGet();
    try (call) {
      Transfer transfer = MeshJson.read(call.getRequestBody().readAllBytes(), Transfer.class);
      Bank bank = bankOf(transfer.origin().scope());
      bank.expect(transfer);
      boolean isSpared = spared.contains(Shop.rootOf(transfer.origin().scope()));
      Thread.sleep(ShopAtPeer.TICK.toMillis() * (isSpared || random.nextInt(8) > 0 ? 1 : 8));
      boolean isAccepted = isSpared || random.nextInt(12) > 0;
      call.sendResponseHeaders(isAccepted && bank.apply(transfer) ? 204 : 409, -1);
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    } finally {
      underWay.decrementAndGet();
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
