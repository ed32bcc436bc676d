package dev.mesh.client.lock;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.ClientException;
import dev.mesh.client.ClientException.Reason;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.Reply;
import dev.mesh.client.Urls;
import dev.mesh.wire.LockJson;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apiguardian.api.API;

/**
 * A lock of the mesh. Waiters get it in the order of their requests.
 *
 * <pre>{@code
 * RemoteLock lock = RemoteLock.exclusive(RemoteMesh.at("http://127.0.0.1:7070"), "report");
 * try (RemoteLease lease = lock.acquire(Duration.ofSeconds(30))) {
 *   System.out.println("my token is " + lease.token());
 * }
 * }</pre>
 *
 * <p>Each lease has a session of its own. So the lock is not re-entrant, and two threads exclude
 * each other. Calls block, and fail with {@link ClientException}. Immutable.
 */
public final class RemoteLock {
  private static final Duration LONGEST_REQUEST = Duration.ofSeconds(30);

  /**
   * A request is replaced while it still waits, so that the session keeps its place in the line.
   */
  private static final Duration ASK_AGAIN_AFTER = Duration.ofSeconds(4);

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final String HELD = "held";

  private final MeshClient client;
  private final String name;
  private final LockJson.Share share;
  private final String owner;
  private final Optional<Duration> timeout;

  private RemoteLock(
      MeshClient client,
      String name,
      LockJson.Share share,
      String owner,
      Optional<Duration> timeout) {
    this.client = client;
    this.name = name;
    this.share = share;
    this.owner = owner;
    this.timeout = timeout;
  }

  /** Returns a lock with one holder. A name has 1 to 200 characters of {@code [A-Za-z0-9._:/-]}. */
  public static RemoteLock exclusive(RemoteMesh mesh, String name) {
    return of(mesh, name, LockJson.Share.of(LockJson.Mode.EXCLUSIVE));
  }

  /** Returns the readers' side of the {@linkplain #exclusive exclusive} lock with this name. */
  public static RemoteLock shared(RemoteMesh mesh, String name) {
    return of(mesh, name, LockJson.Share.of(LockJson.Mode.SHARED));
  }

  /** Returns a lock with several holders. All of its users must give the same number. */
  public static RemoteLock semaphore(RemoteMesh mesh, String name, int permits) {
    return of(mesh, name, LockJson.Share.oneOf(permits));
  }

  private static RemoteLock of(RemoteMesh mesh, String name, LockJson.Share share) {
    String owner = "process " + ProcessHandle.current().pid();
    return new RemoteLock(mesh.client(), name, share, owner, Optional.empty());
  }

  /** Returns a copy whose holder has this name in {@code mesh locks}. */
  public RemoteLock owner(String value) {
    return new RemoteLock(client, name, share, value, timeout);
  }

  /**
   * Returns a copy whose leases outlive a dead holder for this long: 2 s to 10 minutes. The default
   * is the peer's {@code mesh.locks.session-timeout}.
   */
  public RemoteLock timeout(Duration value) {
    return new RemoteLock(client, name, share, owner, Optional.of(value));
  }

  /** Waits for the lock. Fails with {@code TIMED_OUT} if others still hold it after the wait. */
  public RemoteLease acquire(Duration wait) {
    return tryAcquire(wait)
        .orElseThrow(() ->
            new ClientException(
                Reason.TIMED_OUT,
                "others still hold lock '%s' after %s; try again later".formatted(name, wait)));
  }

  /**
   * Waits for the lock; empty if others still hold it after the wait. An interrupt ends the wait.
   */
  public Optional<RemoteLease> tryAcquire(Duration wait) {
    RemoteSession session = RemoteSession.open(client, owner, timeout);
    Optional<RemoteLease> lease = Optional.empty();
    try {
      lease =
          ClientException.unless(HELD, () -> awaitToken(session, wait))
              .map(token -> new RemoteLease(name, token, session));
      return lease;
    } finally {
      if (lease.isEmpty()) {
        session.close(); // also withdraws the requests that still wait
      }
    }
  }

  /**
   * Waits for the lock under a session, and returns the fencing token. Fails with the code {@code
   * held} if others still hold the lock after the wait.
   */
  @API(status = API.Status.INTERNAL)
  public long awaitToken(RemoteSession session, Duration wait) {
    MeshClient asking = client.withTimeouts(Duration.ZERO, ASK_AGAIN_AFTER).withOwnChoiceOfPeer();
    long startNanos = System.nanoTime();
    while (true) {
      boolean isLast = nextWait(wait, startNanos).isZero();
      try {
        JsonNode grant =
            asking.post(
                path(name), () -> request(session, nextWait(wait, startNanos)), Duration.ZERO);
        checkAlive(session);
        return Reply.of(grant, LockJson.Grant.class).value().token();
      } catch (ClientException e) {
        boolean isHeld = e.code().equals(Optional.of(HELD));
        if (isHeld ? nextWait(wait, startNanos).isZero() : (isLast || !e.isTemporary())) {
          throw e;
        }
        checkAlive(session);
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  private ObjectNode request(RemoteSession session, Duration wait) {
    return Wire.write(new LockJson.Acquire(Optional.of(session.id()), share, wait));
  }

  private static Duration nextWait(Duration wait, long startNanos) {
    Duration rest = wait.minusNanos(System.nanoTime() - startNanos).truncatedTo(ChronoUnit.MILLIS);
    return rest.isNegative() ? Duration.ZERO : Collections.min(List.of(rest, LONGEST_REQUEST));
  }

  private void checkAlive(RemoteSession session) {
    if (!session.isAlive()) {
      throw new ClientException(
          Reason.UNAVAILABLE,
          "the session has ended while it waited for lock '%s'; try again".formatted(name));
    }
  }

  /** Returns the holders and waiters of all locks in use. */
  @API(status = API.Status.INTERNAL)
  public static List<Reply<LockJson.Lock>> list(MeshClient client) {
    return Reply.each(client.get("/v1/locks"), LockJson.Lock.class);
  }

  List<LockJson.Holder> holders() {
    return Reply.of(client.get(path(name)), LockJson.Lock.class).value().holders();
  }

  private static String path(String name) {
    return "/v1/locks/" + Urls.encode(name);
  }
}
