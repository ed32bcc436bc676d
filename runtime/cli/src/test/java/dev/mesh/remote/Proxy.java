package dev.mesh.remote;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;

/** Offers a peer below the path {@code /mesh}. Records the requests, and can lose answers. */
final class Proxy implements AutoCloseable {
  private static final String PREFIX = "/mesh";

  /** The path and the body of each request. */
  final List<String> requests = new CopyOnWriteArrayList<>();

  /** Says by the body of an answer whether the connection breaks in its place. */
  volatile Predicate<String> loses = answer -> false;

  /** Says by the body of a request whether the proxy itself answers with 403. */
  volatile Predicate<String> forbids = request -> false;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;
  private final String peer;

  Proxy(String peer) throws IOException {
    this.peer = peer;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext(PREFIX, this::forward);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + PREFIX;
  }

  private void forward(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().toString().substring(PREFIX.length());
    byte[] body = exchange.getRequestBody().readAllBytes();
    requests.add(path + " " + new String(body, StandardCharsets.UTF_8));
    if (forbids.test(new String(body, StandardCharsets.UTF_8))) {
      exchange.sendResponseHeaders(403, -1);
      exchange.close();
      return;
    }
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(peer + path))
            .header("Content-Type", exchange.getRequestHeaders().getFirst("Content-Type"))
            .method(exchange.getRequestMethod(), HttpRequest.BodyPublishers.ofByteArray(body))
            .build();
    try (exchange) {
      HttpResponse<byte[]> answer = http.send(request, HttpResponse.BodyHandlers.ofByteArray());
      if (!loses.test(new String(answer.body(), StandardCharsets.UTF_8))) {
        exchange.sendResponseHeaders(answer.statusCode(), answer.body().length);
        exchange.getResponseBody().write(answer.body());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Breaks all connections, and accepts no more. */
  void fail() {
    server.stop(0);
    threads.shutdownNow();
  }

  @Override
  public void close() {
    fail();
  }
}
