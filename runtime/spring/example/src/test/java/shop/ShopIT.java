package shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs three instances of the fat jar. Their logs are in the folder {@code target}. */
class ShopIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<Instance> instances = new ArrayList<>();

  @TempDir Path folder;

  @AfterEach
  void killInstances() throws InterruptedException {
    for (Instance instance : instances) {
      instance.process().destroyForcibly().waitFor();
    }
  }

  @Test
  void aStoppedInstanceFinishesItsRequestAndItsJob() throws Exception {
    startThree();
    Path pause = Files.createFile(folder.resolve("pause"));
    awaitAnswer(
        "placed", instances.get(0).webPort(), "/orders/first", "{\"item\":\"books\",\"count\":2}");
    await(() -> logged("Packing books") > 0);
    Instance packer = instanceThatLogged("Packing books");
    Instance other = instances.get((instances.indexOf(packer) + 1) % 3);

    orderWhileStopping(packer);
    await(() -> packer.logged("Running CoordinatedShutdown") > 0);
    Files.delete(pause);
    assertTrue(packer.process().waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS));

    awaitAnswer("paid", other.webPort(), "/orders/first/payment", "");
    awaitAnswer("paid", other.webPort(), "/orders/second/payment", "");
    awaitAnswer("shipped 2 books", other.meshPort(), "/v1/tasks/first", null);
    awaitAnswer("shipped 3 pens", other.meshPort(), "/v1/tasks/second", null);
    assertEquals(1, logged("Packing books"));
    await(() -> logged("Counting the stock") > 0);
    awaitAnswer("jvm_memory_used_bytes", other.meshPort(), "/metrics", null);
    awaitAnswer("/v1/tasks", other.meshPort(), "/v1/openapi.json", null);
  }

  private void startThree() throws IOException {
    List<Integer> ports = List.of(Instance.freePort(), Instance.freePort(), Instance.freePort());
    for (int port : ports) {
      instances.add(
          Instance.start(
              folder,
              "shop-" + instances.size(),
              "--mesh.expect=3",
              "--mesh.seeds=127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d".formatted(ports.toArray()),
              "--pekko.remote.artery.canonical.port=" + port,
              "--shop.stocktake=every 2s"));
    }
    for (Instance instance : instances) {
      patiently()
          .failFast("see " + instance.logFile(), () -> !instance.process().isAlive())
          .until(
              () -> call(instance.webPort(), "/actuator/health/readiness", null),
              body -> body.contains("\"mesh\":{\"status\":\"UP\"}"));
    }
  }

  /** Sends the head of a request, then TERM, and the body once the web server is draining. */
  private void orderWhileStopping(Instance instance) throws IOException {
    String body = "{\"item\":\"pens\",\"count\":3}";
    String head =
        """
        POST /orders/second HTTP/1.1\r
        Host: localhost\r
        Content-Type: application/json\r
        Content-Length: %d\r
        Expect: 100-continue\r
        \r
        """
            .formatted(body.length());
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), instance.webPort())) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      var answer = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      socket.getOutputStream().write(head.getBytes(UTF_8));
      assertEquals("HTTP/1.1 100", answer.readLine().strip());
      assertEquals("", answer.readLine());
      instance.process().destroy();
      await(() -> instance.logged("Commencing graceful shutdown") > 0);
      socket.getOutputStream().write(body.getBytes(UTF_8));
      assertEquals("HTTP/1.1 200", answer.readLine().strip());
    }
  }

  private Instance instanceThatLogged(String text) throws IOException {
    for (Instance instance : instances) {
      if (instance.logged(text) > 0) {
        return instance;
      }
    }
    throw new AssertionError("no instance has logged " + text);
  }

  private long logged(String text) throws IOException {
    long count = 0;
    for (Instance instance : instances) {
      count += instance.logged(text);
    }
    return count;
  }

  private void awaitAnswer(String expected, int port, String path, String json) {
    patiently().until(() -> call(port, path, json), body -> body.contains(expected));
  }

  /** Posts {@code json}, or sends a GET if it is null. Returns the body, or the failure. */
  private String call(int port, String path, String json) throws InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).timeout(TIMEOUT);
    if (json != null) {
      request.header("Content-Type", "application/json").POST(BodyPublishers.ofString(json));
    }
    try {
      return http.send(request.build(), BodyHandlers.ofString()).body();
    } catch (IOException e) {
      return e.toString();
    }
  }

  private static void await(Callable<Boolean> condition) {
    patiently().until(condition);
  }

  private static ConditionFactory patiently() {
    return Awaitility.await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(200));
  }
}
