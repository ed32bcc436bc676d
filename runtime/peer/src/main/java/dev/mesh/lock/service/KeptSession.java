package dev.mesh.lock.service;

import dev.mesh.callbacks.Callbacks;
import dev.mesh.callbacks.Lane;
import dev.mesh.client.lock.SessionClock;
import dev.mesh.lock.Election;
import dev.mesh.lock.LockFactory;
import dev.mesh.lock.MeshLock;
import dev.mesh.lock.Session;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.locks.LockAnswer;
import dev.mesh.protocols.locks.LockCommand;
import dev.mesh.protocols.locks.SessionLease;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A session that this peer renews. It ends as soon as its {@link SessionLease} has run out, which
 * is before the mesh gives the session's locks to others. Thread-safe.
 */
public final class KeptSession implements Session {
  private final LockService service;
  private final String id;
  private final SessionLease lease;
  private final OpenCalls calls;
  private final LockFactory locks;
  private final HeldLocks held;

  /** Completes when the session ends, and fails when the peer stops. */
  private final CompletableFuture<Void> ended;

  private volatile boolean isShared;

  private KeptSession(LockService service, String id, SessionLease lease) {
    this.service = service;
    this.id = id;
    this.lease = lease;
    this.calls = OpenCalls.get(service.system());
    this.ended = calls.open(LockService::unanswered);
    this.locks = new SessionLocks(service, () -> CompletableFuture.completedStage(this), true);
    this.held = new HeldLocks(service, this);
  }

  /** Begins to renew a session that was just opened. */
  static KeptSession start(LockService service, String id, SessionLease lease) {
    KeptSession session = new KeptSession(service, id, lease);
    session.onEnded(session.held::loseAll, Lane.serial()); // never behind a blocked action
    session.scheduleRenewal();
    return session;
  }

  /** Sets a timer for the next renewal, or for the end of the lease if that comes first. */
  private void scheduleRenewal() {
    long pauseMillis =
        Math.min(lease.renewalIntervalMillis(), lease.remainingMillis(SessionClock.now()));
    calls.runAfter(
        Duration.ofMillis(pauseMillis),
        () -> {
          if (isAlive()) {
            renew();
            scheduleRenewal();
          }
        });
  }

  private void renew() {
    SessionLease.Moment sentAt = SessionClock.now();
    service
        .propose(new LockCommand.Renew(id), Duration.ofMillis(lease.renewalIntervalMillis()))
        .thenAccept(answer -> {
          if (answer.outcome() == LockAnswer.Outcome.DONE) {
            lease.renewed(sentAt);
          } else {
            ended.complete(null);
          }
        });
  }

  /** Stops renewing the session, because a program outside the mesh renews it from now on. */
  public void handOver() {
    ended.complete(null);
  }

  /** Makes {@link #close} do nothing, because all code at this peer shares the session. */
  KeptSession shared() {
    isShared = true;
    return this;
  }

  HeldLocks held() {
    return held;
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public boolean isAlive() {
    if (!lease.isValid(SessionClock.now())) {
      ended.complete(null);
    }
    return !ended.isDone();
  }

  @Override
  public void onEnded(Runnable action) {
    onEnded(action, Callbacks.LEASES);
  }

  private void onEnded(Runnable action, Lane lane) {
    ended.minimalCompletionStage().whenComplete((done, failure) -> lane.execute(action));
  }

  @Override
  public void close() {
    if (!isShared && ended.complete(null)) {
      service.proposeWithRetries(new LockCommand.Close(id));
    }
  }

  @Override
  public MeshLock lock(String name) {
    return locks.lock(name);
  }

  @Override
  public MeshLock sharedLock(String name) {
    return locks.sharedLock(name);
  }

  @Override
  public MeshLock semaphore(String name, int permits) {
    return locks.semaphore(name, permits);
  }

  @Override
  public Election election(String name) {
    return locks.election(name);
  }
}
