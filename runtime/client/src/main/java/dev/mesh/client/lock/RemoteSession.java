package dev.mesh.client.lock;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Reply;
import dev.mesh.client.Urls;
import dev.mesh.protocols.locks.SessionLease;
import dev.mesh.wire.LockJson;
import dev.mesh.wire.Wire;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apiguardian.api.API;

/**
 * A session that is opened over HTTP. One thread renews it. Another thread watches its lease, so
 * that a frozen peer does not delay the notice of a loss. A lost session stays lost. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class RemoteSession implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(RemoteSession.class.getName());
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(3);

  /** The longest time between two checks of the lease, which also notice a suspended machine. */
  private static final long CHECK_MILLIS = 100;

  private final MeshClient client;
  private final String id;
  private final Duration timeout;
  private final SessionLease lease;
  private final AtomicBoolean isClosed = new AtomicBoolean();

  /** Opens when the session is lost or closed. */
  private final CountDownLatch over = new CountDownLatch(1);

  private final CompletableFuture<Void> lost = new CompletableFuture<>();

  private RemoteSession(MeshClient client, LockJson.Session opened, SessionLease.Moment sentAt) {
    this.id = opened.id();
    this.timeout = opened.timeout();
    this.lease = new SessionLease(timeout.toMillis(), sentAt);
    // The lease must not run out while a renewal waits for a frozen peer.
    this.client =
        client.withTimeouts(
            Duration.ZERO, Collections.min(List.of(timeout.dividedBy(4), ANSWER_TIMEOUT)));
  }

  /**
   * Opens a session.
   *
   * @param timeout if empty, the peer's {@code mesh.locks.session-timeout}
   */
  public static RemoteSession open(MeshClient client, String owner, Optional<Duration> timeout) {
    MeshClient patient = client.withTimeouts(RETRY_TIMEOUT, ANSWER_TIMEOUT);
    SessionLease.Moment sentAt = SessionClock.now();
    JsonNode opened = patient.post("/v1/sessions", Wire.write(new LockJson.Open(owner, timeout)));
    RemoteSession session =
        new RemoteSession(client, Reply.of(opened, LockJson.Session.class).value(), sentAt);
    if (session.remainingMillis() < session.timeout.toMillis() * 3 / 4) {
      session.renew(patient);
    }
    start("mesh-session-renewals", session::keepAlive);
    start("mesh-session-lease", session::watchLease);
    return session;
  }

  private static void start(String name, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    thread.start();
  }

  private void keepAlive() {
    while (!isOverWithin(lease.renewalIntervalMillis())) {
      try {
        renew(client);
      } catch (ClientException e) {
        if (e.reason() == ClientException.Reason.NOT_FOUND) {
          over.countDown();
        }
      }
    }
  }

  private void renew(MeshClient through) {
    SessionLease.Moment sentAt = SessionClock.now();
    through.put(path(), JsonNodeFactory.instance.objectNode());
    lease.renewed(sentAt);
  }

  private void watchLease() {
    while (!isOverWithin(Math.min(remainingMillis(), CHECK_MILLIS))) {
      if (!isAlive()) {
        break;
      }
    }
    if (!isClosed.get()) {
      lost.complete(null);
    }
  }

  private boolean isOverWithin(long millis) {
    try {
      return over.await(millis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      over.countDown();
      return true;
    }
  }

  private String path() {
    return "/v1/sessions/" + Urls.encode(id);
  }

  public String id() {
    return id;
  }

  public Duration timeout() {
    return timeout;
  }

  /** Returns how long the session is sure to live without a renewal; 0 if it may have ended. */
  public long remainingMillis() {
    return over.getCount() == 0 ? 0 : Math.max(0, lease.remainingMillis(SessionClock.now()));
  }

  /** Returns whether the session is sure to be alive. Once false, the result stays false. */
  public boolean isAlive() {
    if (remainingMillis() == 0) {
      over.countDown();
    }
    return over.getCount() > 0;
  }

  /** Runs the action once if the session is lost before it is closed. */
  public void onLost(Runnable action) {
    lost.thenRun(action)
        .exceptionally(failure -> {
          LOG.log(Level.ERROR, "an action for a lost session has failed", failure);
          return null;
        });
  }

  /** Ends the session. If no peer answers, the session ends after its time-out. */
  @Override
  public void close() {
    if (isClosed.getAndSet(true)) {
      return;
    }
    over.countDown();
    boolean wasInterrupted = Thread.interrupted(); // a stopped handler still releases its locks
    try {
      client.delete(path());
    } catch (ClientException e) {
      LOG.log(Level.DEBUG, "a session is left to its time-out: {0}", e.getMessage());
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
