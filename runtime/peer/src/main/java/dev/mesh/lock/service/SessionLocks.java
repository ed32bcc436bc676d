package dev.mesh.lock.service;

import dev.mesh.failures.Failures;
import dev.mesh.lock.Election;
import dev.mesh.lock.Lease;
import dev.mesh.lock.LockFactory;
import dev.mesh.lock.MeshLock;
import dev.mesh.persistence.Durations;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.locks.Permits;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The locks, semaphores and elections of a session.
 *
 * @param session returns the session for each request
 * @param isReentrant whether a request shares a lock that the session holds, or competes for it
 */
record SessionLocks(
    LockService service, Supplier<CompletionStage<KeptSession>> session, boolean isReentrant)
    implements LockFactory {
  static final Duration LONGEST_WAIT = Duration.ofDays(3_650);

  @Override
  public MeshLock lock(String name) {
    return new NamedLock(name, Permits.EXCLUSIVE);
  }

  @Override
  public MeshLock sharedLock(String name) {
    return new NamedLock(name, Permits.ONE_READER);
  }

  @Override
  public MeshLock semaphore(String name, int permits) {
    return new NamedLock(name, Permits.oneOf(permits));
  }

  @Override
  public Election election(String name) {
    return new LockElection(service, lock("election/" + LockService.checkName(name)));
  }

  private final class NamedLock implements MeshLock {
    private final HeldLocks.Wanted wanted;
    private final OpenCalls calls = OpenCalls.get(service.system());

    NamedLock(String name, Permits permits) {
      this.wanted = new HeldLocks.Wanted(LockService.checkName(name), permits, isReentrant);
    }

    @Override
    public String name() {
      return wanted.name();
    }

    @Override
    public CompletionStage<Lease> acquire(Duration wait) {
      Duration bounded = wait.isNegative() ? Duration.ZERO : Durations.min(wait, LONGEST_WAIT);
      CompletableFuture<Lease> answer = calls.open(LockService::unanswered);
      TakenLocks.record(name(), answer);
      session
          .get()
          .whenComplete((opened, failure) -> {
            if (failure == null) {
              opened.held().acquire(wanted, bounded, answer);
            } else {
              answer.completeExceptionally(Failures.unwrap(failure));
            }
          });
      return answer;
    }

    @Override
    public CompletionStage<Optional<Lease>> tryAcquire(Duration wait) {
      CompletableFuture<Optional<Lease>> answer = calls.open(LockService::unanswered);
      CompletionStage<Lease> request = acquire(wait);
      request.whenComplete((lease, failure) -> {
        if (failure != null && !LockService.isHeldByOthers(failure)) {
          answer.completeExceptionally(failure);
        } else if (!answer.complete(Optional.ofNullable(lease)) && lease != null) {
          lease.close();
        }
      });
      answer
          .minimalCompletionStage()
          .whenComplete((lease, failure) -> request.toCompletableFuture().cancel(false));
      return answer;
    }
  }
}
