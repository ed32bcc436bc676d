package dev.mesh.memory.service;

import dev.mesh.failures.Failures;
import dev.mesh.groups.calls.Watches;
import dev.mesh.memory.Change;
import dev.mesh.memory.Change.Kind;
import dev.mesh.memory.KeyValue;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.machine.memory.MemoryChange;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.persistence.machine.memory.MemoryTotals;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * A watch of one prefix: lists the existing entries, then reads later changes whenever {@link
 * IdleWatches} wakes it up. It asks for the changes since the listing's first page, so that it also
 * gets those made during the listing. Immutable; the stream holds the watch's position.
 *
 * @param replica answers queries without a majority; it holds only committed changes
 * @param latestTotals reads the {@link MemoryTotals} with a majority
 * @param idle is called only after a query has been answered
 */
record Watch(
    MemoryService service,
    Function<MemoryQuery, CompletionStage<Bytes>> replica,
    Supplier<CompletionStage<Bytes>> latestTotals,
    Supplier<IdleWatches> idle,
    String namespace,
    String prefix) {

  /** The position of a watch. */
  private sealed interface Position {}

  /**
   * The watch lists the entries after a key.
   *
   * @param from the revision from which to follow changes; empty before the first page
   */
  private record Listing(String after, Optional<Long> from) implements Position {}

  /** The watch checks that the group has reached the revision that its caller gave. */
  private record Resuming(long since) implements Position {}

  /**
   * The watch follows the changes after a revision.
   *
   * @param idle whether the last query found no more changes
   */
  private record Following(long since, boolean idle) implements Position {}

  /** The changes to emit, and the position after them. */
  private record Step(Position next, List<Change> changes) {}

  Source<Change, NotUsed> source(Optional<Long> since) {
    Position start = since.<Position>map(Resuming::new).orElse(new Listing("", Optional.empty()));
    return Watches.follow(new Step(start, List.of()), (last, isOver) -> step(last.next(), isOver))
        .mapConcat(Step::changes);
  }

  private CompletionStage<Step> step(Position position, BooleanSupplier isOver) {
    CompletionStage<Step> step;
    if (position instanceof Listing listing) {
      step = list(listing);
    } else if (position instanceof Resuming resuming) {
      step = resume(resuming.since());
    } else {
      step = follow((Following) position, isOver);
    }
    return step.exceptionallyCompose(failure -> waitForReplica(position, failure));
  }

  /** Keeps the watch at its current position while no replica answers. */
  private CompletionStage<Step> waitForReplica(Position position, Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    return cause instanceof ReplicatedLogException
        ? stay(position)
        : CompletableFuture.failedStage(cause);
  }

  /**
   * Starts again if the group has never reached a revision: that revision is of another mesh, or of
   * a state that was lost. Only a majority can tell this from a replica that lags behind.
   */
  private CompletionStage<Step> resume(long since) {
    Step resumed = new Step(new Following(since, false), List.of());
    return replica
        .apply(new MemoryQuery.Totals())
        .thenCompose(near ->
            hasReached(near, since) ? CompletableFuture.completedStage(near) : latestTotals.get())
        .thenApply(totals -> hasReached(totals, since) ? resumed : restart());
  }

  private static boolean hasReached(Bytes totals, long revision) {
    return MemoryTotals.decode(totals).revision() >= revision;
  }

  private static Step restart() {
    Change restart = new Change(Kind.RESTART, "", Optional.empty(), Optional.empty());
    return new Step(new Listing("", Optional.empty()), List.of(restart));
  }

  private CompletionStage<Step> list(Listing listing) {
    return replica
        .apply(
            new MemoryQuery.Entries(
                namespace, prefix, listing.after(), Memory.MAX_LIST, MemorySettings.PAGE_BYTES))
        .thenCompose(answer -> listed(listing, MemoryQuery.Page.decode(answer)));
  }

  /**
   * Accepts a page, unless it comes from a replica that lags behind the revision of the first page.
   */
  private CompletionStage<Step> listed(Listing listing, MemoryQuery.Page page) {
    return page.revision() < listing.from().orElse(0L)
        ? stay(listing)
        : CompletableFuture.completedStage(next(listing, page));
  }

  private CompletionStage<Step> stay(Position position) {
    return service.afterPause(
        () -> CompletableFuture.completedStage(new Step(position, List.of())));
  }

  private static Step next(Listing listing, MemoryQuery.Page page) {
    long from = listing.from().orElse(page.revision());
    List<Change> changes = new ArrayList<>();
    for (MemoryQuery.Keyed found : page.entries()) {
      changes.add(
          new Change(
              Kind.PUT, found.key(), Optional.empty(), Optional.of(KeyValue.of(found.entry()))));
    }
    if (page.more()) {
      String last = page.entries().get(page.entries().size() - 1).key();
      return new Step(new Listing(last, Optional.of(from)), changes);
    }
    changes.add(new Change(Kind.READY, "", Optional.of(from), Optional.empty()));
    return new Step(new Following(from, false), changes);
  }

  private CompletionStage<Step> follow(Following following, BooleanSupplier isOver) {
    if (following.idle()) {
      return idle.get()
          .await(namespace, prefix, following.since(), isOver)
          .thenApply(since -> new Step(new Following(since, false), List.of()));
    }
    MemoryQuery query =
        new MemoryQuery.Changes(namespace, prefix, following.since(), MemorySettings.PAGE_BYTES);
    return replica.apply(query).thenApply(page -> followed(MemoryQuery.ChangesPage.decode(page)));
  }

  private static Step followed(MemoryQuery.ChangesPage page) {
    if (page.behind()) {
      return restart();
    }
    return new Step(
        new Following(page.upTo(), !page.more()),
        page.changes().stream().map(Watch::change).toList());
  }

  private static Change change(MemoryChange change) {
    Kind kind =
        switch (change.kind()) {
          case PUT -> Kind.PUT;
          case DELETE -> Kind.DELETE;
          case EXPIRE -> Kind.EXPIRE;
        };
    return new Change(
        kind, change.key(), Optional.of(change.revision()), change.entry().map(KeyValue::of));
  }
}
