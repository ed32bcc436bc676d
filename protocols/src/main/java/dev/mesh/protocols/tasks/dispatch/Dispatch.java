package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.bids.Markets;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.WorkerId;

/**
 * The parts of a desk that bring tasks and workers together.
 *
 * <ul>
 *   <li>which worker gets a task: {@link TaskQueue}, which asks the {@link Markets};
 *   <li>the requests of programs outside the mesh: {@link Claims};
 *   <li>which worker has cached a history: {@link WorkerCaches}, {@link Reservations};
 *   <li>several tasks of a key in one commit: {@link KeyBatches};
 *   <li>what follows a run: {@link Results}; when a run has taken too long: {@link
 *       AttemptTimeouts};
 *   <li>the signals that come while a handler ends: {@link LastWaits};
 *   <li>what happens to a dead worker's tasks: {@link Awards};
 *   <li>the tasks that wait for a fix: {@link FixPolicy}, {@link FixTries};
 *   <li>deadlines, and tasks behind a failed one: {@link Chores}.
 * </ul>
 */
public record Dispatch(
    Markets markets,
    TaskQueue queue,
    Claims claims,
    Awards awards,
    Results results,
    AttemptTimeouts timeouts,
    FixTries fixTries,
    Chores chores) {

  public static Dispatch open(Books books, HashPlacement ring, RandomSource random) {
    Markets markets = new Markets(books, ring);
    FixTries fixTries = new FixTries(books);
    WorkerCaches caches = new WorkerCaches(books.state());
    books
        .state()
        .listenToTasks((before, after) -> {
          caches.changed(before, after);
          fixTries.changed(before, after);
          if (before.record().stop().isEmpty()
              && after.flatMap(it -> it.record().stop()).isPresent()) {
            markets.learning().stopped(before.id());
          }
          if (after.isEmpty() || !after.get().record().isHeld()) {
            markets.programs().release(before.id());
          }
        });
    KeyBatches batches = new KeyBatches(books);
    AttemptTimeouts timeouts = new AttemptTimeouts(books, markets);
    Claims claims = new Claims(books, markets, caches, batches);
    TaskQueue queue = new TaskQueue(books, markets, claims, caches, batches, timeouts);
    Awards awards = new Awards(books, queue, markets, timeouts);
    Results results = new Results(books, markets, queue, batches, random);
    return new Dispatch(
        markets,
        queue,
        claims,
        awards,
        results,
        timeouts,
        fixTries,
        new Chores(books, awards, claims));
  }

  /** Stops the runs whose time is over, and those whose parents were stopped. */
  public void stopOverdue(long now) {
    timeouts.tick(now, this::fail);
    chores.tick();
  }

  private void fail(WorkerId holder, Result failure) {
    results.write(
        failure,
        verdict ->
            markets.peers().find(holder).ifPresent(it -> it.revoke(failure.id(), failure.token())));
  }
}
