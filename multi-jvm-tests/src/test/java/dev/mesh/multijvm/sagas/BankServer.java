package dev.mesh.multijvm.sagas;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mesh.json.MeshJson;
import dev.mesh.testkit.sagas.Bank;
import dev.mesh.testkit.sagas.Outside;
import dev.mesh.testkit.sagas.Shop;
import dev.mesh.testkit.sagas.Transfer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** Serves a bank for each order. It declines some transfers, and lets others outlast a time-out. */
final class BankServer implements AutoCloseable {
  private final Map<String, Bank> banks = new ConcurrentHashMap<>();
  private final AtomicInteger underWay = new AtomicInteger();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;
  private final Random random;

  BankServer(long seed) throws IOException {
    random = new Random(seed);
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/visit", this::visit);
    server.createContext("/transfer", this::transfer);
    server.setExecutor(threads);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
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
      Thread.sleep(ShopAtPeer.TICK.toMillis() * (random.nextInt(8) == 0 ? 8 : 1));
      call.sendResponseHeaders(random.nextInt(12) > 0 && bank.apply(transfer) ? 204 : 409, -1);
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
