package dev.mesh.lock.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.Durations;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.locks.LockAnswer;
import dev.mesh.protocols.locks.LockAnswer.Outcome;
import dev.mesh.protocols.locks.LockCommand;
import dev.mesh.protocols.locks.Permits;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A pending request for a lock. The request ends when the lock is granted or the wait times out.
 */
final class LockRequest {

  /**
   * Names a request.
   *
   * @param number the request's number, unique within the session
   */
  record Id(String session, String lock, long number) {}

  private final LockService service;
  private final Id id;
  private final boolean joins;
  private final long deadlineNanos;
  private final OpenCalls.Call<Long> granted;

  /**
   * @param joins see {@link LockCommand.Acquire}
   * @param granted the future to complete with the fencing token
   */
  LockRequest(
      LockService service, Id id, boolean joins, Duration wait, OpenCalls.Call<Long> granted) {
    this.service = service;
    this.id = id;
    this.joins = joins;
    this.deadlineNanos = System.nanoTime() + wait.toNanos();
    this.granted = granted;
  }

  void send(Permits permits, Duration wait) {
    LockCommand command =
        new LockCommand.Acquire(
            id.session(),
            id.lock(),
            id.number(),
            permits,
            !wait.isZero(),
            joins,
            MeshClock.get(service.system()).millis());
    follow(service.propose(command, wait, granted::isDone));
  }

  private void follow(CompletionStage<LockAnswer> next) {
    next.whenComplete((answer, failure) -> {
      if (failure != null) {
        granted.completeExceptionally(Failures.unwrap(failure));
      } else if (!granted.isDone()) {
        answered(answer);
      }
    });
  }

  private void answered(LockAnswer answer) {
    if (answer.outcome() == Outcome.GRANTED) {
      granted.complete(answer.token());
    } else if (answer.outcome() != Outcome.WAITING) {
      granted.completeExceptionally(LockService.failure(answer, id.session(), id.lock()));
    } else {
      Duration rest = Duration.ofNanos(deadlineNanos - System.nanoTime());
      follow(
          rest.isNegative() || rest.isZero()
              ? service.stopWaiting(id, joins)
              : service.after(
                  Durations.min(rest, service.pollInterval()),
                  () ->
                      granted.isDone()
                          ? CompletableFuture.completedStage(answer)
                          : service.outcomeOf(id, joins).exceptionally(failure -> answer)));
    }
  }

  /**
   * Cancels a failed request, because the lock may have been granted without the caller's
   * knowledge.
   */
  void ended(Throwable failure) {
    if (!joins && failure != null && !LockService.isHeldByOthers(failure)) {
      service.proposeWithRetries(new LockCommand.Cancel(id.session(), id.lock(), id.number()));
    }
  }
}
