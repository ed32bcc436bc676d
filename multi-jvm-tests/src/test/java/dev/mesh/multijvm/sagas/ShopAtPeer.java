package dev.mesh.multijvm.sagas;

import dev.mesh.Mesh;
import dev.mesh.json.MeshJson;
import dev.mesh.testkit.MeshApplication;
import dev.mesh.testkit.sagas.Outside;
import dev.mesh.testkit.sagas.Shop;
import dev.mesh.testkit.sagas.Transfer;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.awaitility.Awaitility;

/** Handles the orders at a peer, which learns the bank's address from the result of a task. */
public final class ShopAtPeer implements MeshApplication {
  static final Duration TICK = Duration.ofMillis(200);
  static final Kind<String, String> ECHO = Kind.of("echo", String.class, String.class);
  static final String ADDRESS = "bank-address";

  private record Line(HttpClient http, URI bank) implements Outside {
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
      if (http.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join().statusCode()
          != 204) {
        throw new Declined("the bank has declined " + body);
      }
    }
  }

  static void handleAt(Workflows workflows, String bankUrl) {
    new Shop(new Line(HttpClient.newHttpClient(), URI.create(bankUrl)), TICK)
        .handleAt(workflows, 2);
  }

  @Override
  public void start(Mesh mesh) {
    Workflows workflows = mesh.workflows();
    handleAt(
        workflows,
        Awaitility.await()
            .forever()
            .ignoreExceptions()
            .until(() -> workflows.task(ECHO, ADDRESS).result(), any -> true));
  }
}
