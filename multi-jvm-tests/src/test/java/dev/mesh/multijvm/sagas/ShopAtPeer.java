package dev.mesh.multijvm.sagas;

import static dev.mesh.multijvm.sagas.BankServer.ADDRESS;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.Mesh;
import dev.mesh.client.RemoteMesh;
import dev.mesh.json.MeshJson;
import dev.mesh.testkit.MeshApplication;
import dev.mesh.testkit.sagas.Outside;
import dev.mesh.testkit.sagas.Shop;
import dev.mesh.testkit.sagas.Transfer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.awaitility.Awaitility;

/**
 * Handles the orders at a peer, which learns the bank's address from the shared memory. Peers of
 * the last release run it, too, so the shop uses only that release's API.
 */
public final class ShopAtPeer implements MeshApplication {
  static final Duration TICK = Duration.ofMillis(200);
  static final int KEPT_RUNS = 2;

  /** Has no pool, because the hour of faults counts the threads of a peer. */
  private static final HttpClient HTTP = HttpClient.newBuilder().executor(Runnable::run).build();

  private record Line(URI bank) implements Outside {
    @Override
    public void visit(Visit visit) throws Declined {
      post("/visit", visit);
    }

    @Override
    public void send(Transfer transfer) throws Declined {
      post("/transfer", transfer);
    }

    @Override
    public int rotation() {
      return ThreadLocalRandom.current().nextInt(3);
    }

    /** Ignores an interrupt, as the read of a socket does. */
    private void post(String path, Object body) throws Declined {
      HttpRequest request =
          HttpRequest.newBuilder(bank.resolve(path))
              .POST(HttpRequest.BodyPublishers.ofByteArray(MeshJson.write(body)))
              .build();
      if (HTTP.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join().statusCode()
          != 204) {
        throw new Declined("the bank has declined " + body);
      }
    }
  }

  /** Returns the shop for a worker outside the mesh. */
  static Shop shopOf(RemoteMesh mesh) {
    return awaitShop(() -> mesh.get(ADDRESS, ADDRESS).orElseThrow());
  }

  private static Shop awaitShop(Callable<byte[]> address) {
    byte[] url =
        Awaitility.await()
            .forever()
            .pollInSameThread()
            .dontCatchUncaughtExceptions()
            .ignoreExceptions()
            .until(address, any -> true);
    return new Shop(new Line(URI.create(new String(url, UTF_8))), TICK);
  }

  @Override
  public void start(Mesh mesh) {
    awaitShop(() ->
            mesh.memory(ADDRESS)
                .get(ADDRESS)
                .toCompletableFuture()
                .join()
                .orElseThrow()
                .value()
                .toArray())
        .handleAt(mesh.workflows(), KEPT_RUNS);
  }
}
