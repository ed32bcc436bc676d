package dev.mesh.lock.service;

import dev.mesh.lock.Lease;
import dev.mesh.lock.LockException;
import dev.mesh.protocols.locks.LockCommand;
import dev.mesh.protocols.locks.Permits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The locks that one {@link KeptSession} holds or waits for. Re-entrant requests for the same lock
 * share one grant, which is released when its last lease is closed. Thread-safe; callers' code
 * never runs while this object is locked.
 */
final class HeldLocks {
  /** The lock that a request asks for. */
  record Wanted(String name, Permits permits, boolean isReentrant) {}

  /** A lock that the mesh has granted, and the number of its open leases. */
  private static final class Grant {
    final Wanted wanted;
    final long token;
    int leases;

    Grant(Wanted wanted, long token) {
      this.wanted = wanted;
      this.token = token;
    }
  }

  private final LockService service;
  private final KeptSession session;
  private final Map<Wanted, Grant> reentrant = new HashMap<>();
  private final IdentityHashMap<CompletableFuture<Lease>, Wanted> requests =
      new IdentityHashMap<>();
  private final Set<OpenLease> leases = new HashSet<>();

  HeldLocks(LockService service, KeptSession session) {
    this.service = service;
    this.session = session;
  }

  /** Asks for a lock. The request is withdrawn if {@code answer} completes before the grant. */
  void acquire(Wanted wanted, Duration wait, CompletableFuture<Lease> answer) {
    synchronized (this) {
      requests.put(answer, wanted);
    }
    CompletionStage<Lease> answered = answer;
    answered.whenComplete((lease, failure) -> forget(answer));
    reenter(wanted).ifPresent(lease -> deliver(lease, answer));
    if (!session.isAlive()) {
      answer.completeExceptionally(LockException.noSession(session.id()));
    }
    if (!answer.isDone()) {
      CompletionStage<Long> request =
          service.acquire(session.id(), wanted.name(), wanted.permits(), wait, false);
      request.whenComplete((token, failure) -> {
        if (failure == null) {
          granted(new Grant(wanted, token), answer);
        } else {
          answer.completeExceptionally(failure);
        }
      });
      answered.whenComplete((lease, failure) -> takeBack(request.toCompletableFuture()));
    }
  }

  private static void takeBack(CompletableFuture<Long> request) {
    if (!request.isDone()) {
      request.cancel(false);
    }
  }

  private synchronized void forget(CompletableFuture<Lease> answer) {
    requests.remove(answer);
  }

  private synchronized Optional<Lease> reenter(Wanted wanted) {
    return Optional.ofNullable(reentrant.get(wanted)).map(this::lease);
  }

  /** Answers a request, and the re-entrant requests that wait behind it for the same lock. */
  @SuppressWarnings("UndefinedEquals") // a future is equal only to itself
  private void granted(Grant grant, CompletableFuture<Lease> answer) {
    Map<CompletableFuture<Lease>, Lease> answers = new LinkedHashMap<>();
    synchronized (this) {
      answers.put(answer, lease(grant));
      if (grant.wanted.isReentrant() && reentrant.putIfAbsent(grant.wanted, grant) == null) {
        requests.forEach((other, wanted) -> {
          if (wanted.equals(grant.wanted)) {
            answers.computeIfAbsent(other, any -> lease(grant));
          }
        });
      }
    }
    answers.forEach((caller, lease) -> deliver(lease, caller));
  }

  private Lease lease(Grant grant) {
    OpenLease lease = new OpenLease(grant);
    grant.leases++;
    leases.add(lease);
    return lease;
  }

  private void deliver(Lease lease, CompletableFuture<Lease> answer) {
    if (!session.isAlive()) {
      answer.completeExceptionally(LockException.noSession(session.id()));
    }
    if (!answer.complete(lease)) {
      lease.close();
    }
  }

  /** Tells all holders and waiters that the session has ended. */
  void loseAll() {
    List<CompletableFuture<Lease>> waiting;
    synchronized (this) {
      leases.forEach(OpenLease::lose);
      leases.clear();
      reentrant.clear();
      waiting = List.copyOf(requests.keySet());
    }
    waiting.forEach(answer -> answer.completeExceptionally(LockException.noSession(session.id())));
  }

  /** Closes a lease, and returns whether it was the last one of its grant. */
  private synchronized boolean closeLease(OpenLease lease) {
    boolean wasLast = leases.remove(lease) && --lease.grant.leases == 0;
    if (wasLast) {
      reentrant.remove(lease.grant.wanted, lease.grant);
    }
    return wasLast;
  }

  private final class OpenLease implements Lease {
    private final Grant grant;
    private final List<Runnable> onLost = new ArrayList<>(0);
    private boolean isLost;
    private volatile boolean isClosed;

    OpenLease(Grant grant) {
      this.grant = grant;
    }

    @Override
    public long token() {
      return grant.token;
    }

    @Override
    public boolean isHeld() {
      return !isClosed && session.isAlive();
    }

    @Override
    public synchronized void onLost(Runnable action) {
      if (isLost) {
        session.onEnded(action);
      } else {
        onLost.add(action);
      }
    }

    synchronized void lose() {
      isLost = true;
      onLost.forEach(session::onEnded);
      onLost.clear();
    }

    @Override
    public CompletionStage<Void> release() {
      isClosed = true;
      return closeLease(this)
          ? service.proposeWithRetries(
              new LockCommand.Release(session.id(), grant.wanted.name(), grant.token))
          : CompletableFuture.completedStage(null);
    }
  }
}
