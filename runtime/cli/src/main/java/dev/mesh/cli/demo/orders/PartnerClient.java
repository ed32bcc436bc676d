package dev.mesh.cli.demo.orders;

import dev.mesh.json.MeshJson;
import dev.mesh.task.PermanentFailure;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/**
 * Calls a {@link Partner} over HTTP. Each call is safe to repeat with the same key.
 *
 * @param caller the name of this peer
 */
public record PartnerClient(HttpClient http, URI url, String caller) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  void book(String key, String order, int amount) throws IOException, InterruptedException {
    byte[] booking = MeshJson.write(new Booking(order, amount, caller));
    send(request(key).PUT(HttpRequest.BodyPublishers.ofByteArray(booking)));
  }

  void cancel(String key) throws IOException, InterruptedException {
    send(request(key).DELETE());
  }

  private HttpRequest.Builder request(String key) {
    return HttpRequest.newBuilder(url.resolve(key)).timeout(TIMEOUT);
  }

  private void send(HttpRequest.Builder request) throws IOException, InterruptedException {
    int status = http.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
    if (status == HttpURLConnection.HTTP_PAYMENT_REQUIRED) {
      throw new PermanentFailure("the card was declined");
    } else if (status != HttpURLConnection.HTTP_NO_CONTENT) {
      throw new IOException("%s has answered %d".formatted(url, status)); // the step is retried
    }
  }
}
