package dev.mesh.multijvm.locks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.client.lock.SessionClock;
import dev.mesh.protocols.locks.SessionLease;
import dev.mesh.protocols.locks.SessionLease.Moment;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A program that takes one lock again and again over HTTP, and writes to a {@link FencedFile}:
 * {@code LockClient URLS FILE FIRST_PEER}. If a file named {@code stall} appears in the folder of
 * {@code FILE}, the next client that gets the lock deletes that file, stops renewing its session
 * until another client has written, and then writes with the lock that it has lost.
 */
final class LockClient {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final long TIMEOUT_MILLIS = 4_000;
  private static final int ANSWER_MILLIS = 1_500;
  private static final int WRITES_PER_LOCK = 3;

  private final List<String> peers;
  private final FencedFile file;
  private int peer;
  private String session;
  private SessionLease lease;

  private LockClient(List<String> peers, FencedFile file) {
    this.peers = peers;
    this.file = file;
  }

  public static void main(String[] args) throws IOException {
    LockClient client =
        new LockClient(List.of(args[0].split(",", -1)), new FencedFile(Path.of(args[1])));
    client.peer = Integer.parseInt(args[2]);
    while (true) {
      await().forever().until(client::openSession);
      while (client.isAlive()) {
        client.useLock();
        client.renew();
      }
    }
  }

  private boolean openSession() {
    lease = new SessionLease(TIMEOUT_MILLIS, SessionClock.now());
    Optional<JsonNode> opened =
        send("POST", "/v1/sessions", "{\"timeout\": \"%dms\"}".formatted(TIMEOUT_MILLIS));
    opened.ifPresent(it -> session = it.path("id").asText());
    return opened.isPresent();
  }

  private boolean isAlive() {
    return lease.isValid(SessionClock.now());
  }

  private void useLock() throws IOException {
    Optional<JsonNode> granted =
        send(
            "POST",
            "/v1/locks/store",
            "{\"session\": \"%s\", \"wait\": \"700ms\"}".formatted(session));
    if (granted.isEmpty()) {
      return;
    }
    long token = granted.get().path("token").asLong();
    if (Files.deleteIfExists(file.path().resolveSibling("stall"))) {
      await().forever().until(() -> file.greatestToken() > token);
    }
    for (int write = 0; write < WRITES_PER_LOCK; write++) {
      file.write(token, this::isAlive);
      renew();
    }
    // Wait for the acknowledgement, so that a late release cannot undo the next lock request.
    String release = "/v1/locks/store?session=%s&token=%d".formatted(session, token);
    await().forever().until(() -> !isAlive() || send("DELETE", release, "").isPresent());
  }

  private void renew() {
    Moment sentAt = SessionClock.now();
    if (isAlive()) {
      send("PUT", "/v1/sessions/" + session, "").ifPresent(renewed -> lease.renewed(sentAt));
    }
  }

  /**
   * Returns the answer if it is a success. Changes to the next peer if the current peer cannot
   * answer.
   */
  private Optional<JsonNode> send(String method, String path, String body) {
    try {
      HttpURLConnection http =
          (HttpURLConnection)
              URI.create(peers.get(peer % peers.size()) + path).toURL().openConnection();
      http.setConnectTimeout(ANSWER_MILLIS);
      http.setReadTimeout(ANSWER_MILLIS);
      http.setRequestMethod(method);
      http.setDoOutput(true);
      http.getOutputStream().write(body.getBytes(UTF_8));
      return http.getResponseCode() / 100 == 4
          ? Optional.empty()
          : Optional.of(JSON.readTree(http.getInputStream()));
    } catch (IOException e) {
      peer++;
      return Optional.empty();
    }
  }
}
