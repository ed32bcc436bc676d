package dev.mesh.cli.coordination;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import dev.mesh.lock.SessionClock;
import dev.mesh.persistence.Durations;
import dev.mesh.protocols.locks.SessionLease;
import java.time.Duration;
import java.util.Optional;

/**
 * A session under which a command holds locks. The session is opened over HTTP and renewed by a
 * background thread. Thread-safe.
 */
final class ClientSession implements AutoCloseable {
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(3);

  private final MeshClient client;
  private final String id;
  private final Duration timeout;
  private final SessionLease lease;
  private final Thread renewals = new Thread(this::keepAlive, "mesh-session");

  /** Whether a peer has refused a renewal, for example because somebody has closed the session. */
  private volatile boolean isRefused;

  private ClientSession(ClientOptions mesh, JsonNode opened, SessionLease.Moment sentAt) {
    this.id = opened.path("id").asText();
    this.timeout = Duration.parse(opened.path("timeout").asText());
    this.lease = new SessionLease(timeout.toMillis(), sentAt);
    // Use a short time-out, so that the lease does not expire while waiting for a frozen peer.
    this.client = mesh.client(Duration.ZERO, Durations.min(timeout.dividedBy(4), ANSWER_TIMEOUT));
  }

  /**
   * Opens a session.
   *
   * @param timeout the session's time-out; if empty, the peer's {@code mesh.locks.session-timeout}
   */
  static ClientSession open(ClientOptions mesh, String owner, Optional<Duration> timeout) {
    ObjectNode wanted = Console.MAPPER.createObjectNode().put("owner", owner);
    timeout.ifPresent(it -> wanted.put("timeout", it.toString()));
    MeshClient client = mesh.client(RETRY_TIMEOUT, ANSWER_TIMEOUT);
    SessionLease.Moment sentAt = SessionClock.now();
    ClientSession session =
        new ClientSession(mesh, client.post("/v1/sessions", () -> wanted, ANSWER_TIMEOUT), sentAt);
    session.renew(client); // opening the session may have taken most of its lease
    session.renewals.setDaemon(true);
    session.renewals.start();
    return session;
  }

  private void keepAlive() {
    while (isAlive() && !Thread.currentThread().isInterrupted()) {
      try {
        Pause.millis(lease.renewalIntervalMillis());
        renew(client);
      } catch (ClientException | CliException e) {
        isRefused =
            ExitCode.of(e) == ExitCode.FAILED; // after other failures, the next peer may answer
      }
    }
  }

  private void renew(MeshClient through) {
    SessionLease.Moment sentAt = SessionClock.now();
    through.put(path(), Console.MAPPER.createObjectNode());
    lease.renewed(sentAt);
  }

  private String path() {
    return "/v1/sessions/" + Urls.encode(id);
  }

  String id() {
    return id;
  }

  Duration timeout() {
    return timeout;
  }

  /**
   * Returns how long the session is guaranteed to live without another renewal; 0 or less if it may
   * have ended.
   */
  long remainingMillis() {
    return isRefused ? 0 : lease.remainingMillis(SessionClock.now());
  }

  boolean isAlive() {
    return remainingMillis() > 0;
  }

  @Override
  public void close() {
    renewals.interrupt();
    try {
      client.delete(path());
    } catch (ClientException e) {
      // the session ends by itself
    }
  }
}
