package dev.mesh.cli.demo.orders;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingInt;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mesh.json.MeshJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A bank or a warehouse outside the mesh: an HTTP server that keeps books of its own. {@code PUT
 * /KEY} makes a booking, once for each key. {@code DELETE /KEY} cancels it, even before it has
 * arrived. Thread-safe.
 */
public final class Partner implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final int THREADS = 4;

  private final Predicate<Booking> isDeclined;
  private final Consumer<Booking> beforeAnswer;
  private final HttpServer server;
  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
  private final Map<String, Booking> bookings = new HashMap<>();
  private final Set<String> cancelledKeys = new HashSet<>();
  private final List<Booking> repeats = new ArrayList<>();

  /**
   * Starts the server on a free port.
   *
   * @param beforeAnswer runs after each new booking, and before its caller gets the answer
   */
  public Partner(Predicate<Booking> isDeclined, Consumer<Booking> beforeAnswer) {
    this.isDeclined = isDeclined;
    this.beforeAnswer = beforeAnswer;
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getAllByName(HOST)[0], 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start a partner of the shop at " + HOST, e);
    }
    server.createContext("/", this::answer);
    server.setExecutor(threads);
    server.start();
  }

  public URI url() {
    return URI.create("http://" + HOST + ":" + server.getAddress().getPort() + "/");
  }

  /** Returns the sum of each order's bookings, without the cancelled ones. */
  public Map<String, Integer> standing() {
    return sums(false);
  }

  /** Returns the sum of each order's cancelled bookings. */
  public Map<String, Integer> cancelled() {
    return sums(true);
  }

  /** Returns the requests that have booked nothing, because their key was known. */
  public synchronized List<Booking> repeats() {
    return List.copyOf(repeats);
  }

  private synchronized Map<String, Integer> sums(boolean ofCancelled) {
    return bookings.entrySet().stream()
        .filter(it -> cancelledKeys.contains(it.getKey()) == ofCancelled)
        .map(Map.Entry::getValue)
        .collect(groupingBy(Booking::order, summingInt(Booking::amount)));
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      String key = exchange.getRequestURI().getPath();
      int status =
          switch (exchange.getRequestMethod()) {
            case "PUT" ->
                book(key, MeshJson.read(exchange.getRequestBody().readAllBytes(), Booking.class));
            case "DELETE" -> cancel(key);
            default -> HttpURLConnection.HTTP_BAD_METHOD;
          };
      exchange.sendResponseHeaders(status, -1);
    }
  }

  private int book(String key, Booking booking) {
    if (isDeclined.test(booking)) {
      return HttpURLConnection.HTTP_PAYMENT_REQUIRED;
    }
    if (addIfNew(key, booking)) {
      beforeAnswer.accept(booking);
    }
    return HttpURLConnection.HTTP_NO_CONTENT;
  }

  private synchronized boolean addIfNew(String key, Booking booking) {
    boolean isNew = bookings.putIfAbsent(key, booking) == null;
    if (!isNew) {
      repeats.add(booking);
    }
    return isNew;
  }

  private synchronized int cancel(String key) {
    cancelledKeys.add(key);
    return HttpURLConnection.HTTP_NO_CONTENT;
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
