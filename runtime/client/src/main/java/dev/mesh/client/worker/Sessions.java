package dev.mesh.client.worker;

import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.lock.RemoteSession;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The sessions under which the kinds of a worker hold their tasks. Thread-safe.
 *
 * <p>A claim without an answer may have got tasks, or may still get some. So its session is
 * retired: no further claim uses the session, and it is closed when its last claim and its last run
 * have ended. The mesh then takes back whatever else the session holds.
 */
final class Sessions {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());

  private final MeshClient client;
  private final String owner;
  private final Duration timeout;
  private final Supplier<List<RemoteRun>> unreported;

  /** Held while a session is opened. */
  private final Object opening = new Object();

  private volatile Optional<ClientException> failedOpening = Optional.empty();

  // Guarded by this object.
  private Optional<RemoteSession> current = Optional.empty();
  private final Map<Claimer, RemoteSession> claims = new HashMap<>();
  private boolean isClosed;

  /** For each retired session, the kinds of which it may hold a task without a run. */
  private final Map<RemoteSession, Set<String>> retired = new HashMap<>();

  Sessions(
      MeshClient client, String worker, Duration timeout, Supplier<List<RemoteRun>> unreported) {
    this.client = client;
    this.owner = "worker " + worker;
    this.timeout = timeout;
    this.unreported = unreported;
  }

  /**
   * Returns the session for a claim, and keeps it open until {@link #release}. Claims that wait for
   * the same opening share its failure.
   */
  RemoteSession acquire(Claimer claimer) {
    Optional<ClientException> earlier = failedOpening;
    synchronized (opening) {
      if (!failedOpening.equals(earlier)) {
        throw failedOpening.orElseThrow();
      }
      return useCurrent(claimer).orElseGet(() -> open(claimer));
    }
  }

  private synchronized Optional<RemoteSession> useCurrent(Claimer claimer) {
    retireIf(it -> !it.isAlive(), Set.of());
    current.ifPresent(it -> claims.put(claimer, it));
    return current;
  }

  private RemoteSession open(Claimer claimer) {
    try {
      RemoteSession session = RemoteSession.open(client, owner, Optional.of(timeout));
      synchronized (this) {
        current = Optional.of(session);
        claims.put(claimer, session);
      }
      session.onLost(() -> stopRunsOf(session));
      session.onLost(() -> claimersOf(session).forEach(Claimer::cutShort));
      return session;
    } catch (ClientException e) {
      failedOpening = Optional.of(e);
      throw e;
    }
  }

  /** Notes that a claim has ended, and that its tasks have their runs. */
  void release(Claimer claimer) {
    synchronized (this) {
      claims.remove(claimer);
      if (!isClosed) {
        return;
      }
    }
    closeAll(); // the opening has outlasted the worker
  }

  /** Retires the session of a claim that may have got tasks of these kinds. */
  synchronized void retireThatOf(Claimer claimer, Set<String> kinds) {
    retireIf(it -> it.equals(claims.get(claimer)), kinds);
  }

  /** Retires the sessions that may hold tasks of these kinds without a run. */
  synchronized void retireIf(Predicate<RemoteSession> isDoubted, Set<String> kinds) {
    if (current.filter(isDoubted).isPresent()) {
      retired.put(current.orElseThrow(), new HashSet<>());
      current = Optional.empty();
    }
    retired.forEach((session, doubted) -> {
      if (isDoubted.test(session)) {
        doubted.addAll(kinds);
      }
    });
  }

  private void stopRunsOf(RemoteSession session) {
    List<RemoteRun> runs = runsOf(session);
    LOG.log(Level.WARNING, "{0} has lost its session, and stops {1} handlers", owner, runs.size());
    runs.forEach(RemoteRun::stop);
  }

  private List<RemoteRun> runsOf(RemoteSession session) {
    return unreported.get().stream().filter(it -> it.session().equals(session)).toList();
  }

  private synchronized List<Claimer> claimersOf(RemoteSession session) {
    return claims.keySet().stream().filter(it -> claims.get(it).equals(session)).toList();
  }

  /** Returns whether a claim or a run needs the session. */
  synchronized boolean isInUse(RemoteSession session) {
    return claims.containsValue(session) || !runsOf(session).isEmpty();
  }

  /** Returns the living sessions that may hold a task of these kinds without a run. */
  synchronized List<RemoteSession> doubtedFor(Set<String> kinds) {
    return retired.keySet().stream()
        .filter(it -> it.isAlive() && kinds.stream().anyMatch(retired.get(it)::contains))
        .toList();
  }

  private synchronized List<RemoteSession> retired() {
    return List.copyOf(retired.keySet());
  }

  /** Closes the retired sessions that nothing needs. */
  void closeUnused() {
    for (RemoteSession session : retired()) {
      if (!isInUse(session)) {
        session.close();
        synchronized (this) {
          retired.remove(session);
        }
      }
    }
  }

  void closeAll() {
    synchronized (this) {
      isClosed = true;
      retireIf(any -> true, Set.of());
    }
    retired().forEach(RemoteSession::close);
  }
}
