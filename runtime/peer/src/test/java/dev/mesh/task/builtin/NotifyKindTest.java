package dev.mesh.task.builtin;

import static dev.mesh.testing.Patience.SOON;
import static dev.mesh.testing.Patience.scaledSeconds;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.service.NotifySettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class NotifyKindTest {
  @Test
  void hangsUpOnAnAnswerThatStalls() {
    await("a call that connects before its time-out")
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(NotifyKindTest::assertHangsUp);
  }

  private static void assertHangsUp() throws Exception {
    NotifySettings settings = new NotifySettings(Set.of("127.0.0.1"), "a secret of some length");
    Duration limit = scaledSeconds(1);
    NotifyKind kind = new NotifyKind(null, settings, limit);
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      server.setSoTimeout((int) limit.toMillis());
      URI url = URI.create("http://127.0.0.1:" + server.getLocalPort() + "/ended");
      CompletableFuture<Integer> call = kind.post(url, new byte[1]).toCompletableFuture();
      try (Socket caller = server.accept()) {
        caller.setSoTimeout((int) SOON.toMillis());
        caller
            .getOutputStream()
            .write("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{".getBytes(US_ASCII));
        String request = new String(caller.getInputStream().readAllBytes(), US_ASCII);
        assertFalse(request.contains("h2c"), request);
      }
      String why = assertThrows(ExecutionException.class, call::get).getCause().getMessage();
      assertTrue(why.endsWith("/ended gave no whole answer in " + limit.toSeconds() + " s"), why);
    }
  }
}
