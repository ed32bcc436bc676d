package dev.mesh.client.worker;

import dev.mesh.client.MeshClient;
import dev.mesh.client.lock.RemoteSession;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The sessions under which a worker holds its tasks. Thread-safe.
 *
 * <p>A claim without an answer may have got tasks, or may still get some. So its session is
 * retired: no further claim uses the session, and it is closed when its last run has ended. The
 * mesh then takes back whatever else the session holds.
 */
final class Sessions {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());

  private final MeshClient client;
  private final String owner;
  private final Duration timeout;
  private final Slots slots;
  private final List<RemoteSession> retired = new CopyOnWriteArrayList<>();
  private volatile Optional<RemoteSession> current = Optional.empty();

  Sessions(MeshClient client, String worker, Duration timeout, Slots slots) {
    this.client = client;
    this.owner = "worker " + worker;
    this.timeout = timeout;
    this.slots = slots;
  }

  /** Returns the session for the next claim. Only the claiming thread calls this method. */
  RemoteSession forClaim(Runnable onLost) {
    if (current.filter(it -> !it.isAlive() || slots.isDoubted(it)).isPresent()) {
      retire();
    }
    if (current.isEmpty()) {
      RemoteSession session = RemoteSession.open(client, owner, Optional.of(timeout));
      session.onLost(() -> stopRunsOf(session));
      session.onLost(onLost);
      current = Optional.of(session);
    }
    return current.orElseThrow();
  }

  /** Retires the current session. Only the claiming thread calls this method. */
  void retire() {
    current.ifPresent(retired::add);
    current = Optional.empty();
  }

  private void stopRunsOf(RemoteSession session) {
    List<RemoteRun> runs = runsOf(session);
    LOG.log(Level.WARNING, "{0} has lost its session, and stops {1} handlers", owner, runs.size());
    runs.forEach(RemoteRun::stop);
  }

  List<RemoteRun> runsOf(RemoteSession session) {
    return slots.unreported().stream().filter(it -> it.session().equals(session)).toList();
  }

  List<RemoteSession> retired() {
    return retired;
  }

  /** Closes the retired sessions that no run needs. */
  void closeUnused() {
    for (RemoteSession session : List.copyOf(retired)) {
      if (runsOf(session).isEmpty()) {
        session.close();
        retired.remove(session);
      }
    }
  }

  void closeAll() {
    current.ifPresent(RemoteSession::close);
    retired.forEach(RemoteSession::close);
  }
}
