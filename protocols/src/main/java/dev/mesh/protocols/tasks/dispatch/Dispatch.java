package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.WorkerId;

/**
 * The parts of a desk that bring tasks and workers together.
 *
 * <ul>
 *   <li>which worker gets a task: {@link WaitingTasks}, or {@link Claims} for programs outside the
 *       mesh;
 *   <li>which worker has cached a history: {@link WorkerCaches}, {@link Reservations};
 *   <li>several tasks of a key in one commit: {@link KeyBatches};
 *   <li>what follows a run: {@link Results}; when a run has taken too long: {@link
 *       AttemptTimeouts};
 *   <li>what happens to a dead worker's tasks: {@link Awards};
 *   <li>deadlines, and tasks behind a failed one: {@link Chores}.
 * </ul>
 */
public record Dispatch(
    WorkerAccounts workers,
    TaskQueue queue,
    Claims claims,
    Awards awards,
    Results results,
    AttemptTimeouts timeouts,
    Chores chores) {

  public static Dispatch open(Books books, HashPlacement ring, RandomSource random) {
    WorkerAccounts workers = new WorkerAccounts(ring);
    KeyBatches batches = new KeyBatches(books);
    AttemptTimeouts timeouts = new AttemptTimeouts(books);
    TaskQueue queue = new TaskQueue(books, workers, batches, timeouts);
    Claims claims = new Claims(books, queue, workers);
    Awards awards = new Awards(books, queue, workers, timeouts);
    Results results = new Results(books, workers, queue.caches(), batches, claims, random);
    return new Dispatch(
        workers, queue, claims, awards, results, timeouts, new Chores(books, awards, claims));
  }

  /** Awards the tasks that are due to the workers that have room. */
  public void assign(long now) {
    claims.assignAheadOfPeers();
    queue.assign();
    claims.assign(now);
  }

  /** Stops the runs whose time is over, and those whose parents were stopped. */
  public void stopOverdue(long now) {
    timeouts.tick(now, this::fail);
    chores.tick();
  }

  private void fail(WorkerId holder, Result failure) {
    results.write(
        failure,
        verdict -> workers.find(holder).ifPresent(it -> it.revoke(failure.id(), failure.token())));
  }
}
