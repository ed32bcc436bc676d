package dev.mesh.memory.service;

import dev.mesh.lock.Locks;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.memory.MemoryAnswer;
import dev.mesh.persistence.machine.memory.MemoryCommand;
import dev.mesh.persistence.machine.memory.MemoryCommand.Due;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.persistence.machine.memory.StampedEntry;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.clock.MeshTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Removes the entries of one group that have expired, or whose session has ended. If two peers
 * sweep the same group, the second one finds nothing to remove.
 *
 * @param appliedIndex the sweep sees all commands up to this index
 */
record Sweep(ReplicatedLog log, Locks sessions, GroupId group, long appliedIndex) {
  private static final int SESSIONS_PER_PAGE = 1_000;
  private static final int MAX_FOUND = 100_000;

  /**
   * Removes the entries, and returns whether any remaining entry may expire or lose its session
   * before {@code horizonMillis}.
   */
  CompletionStage<Boolean> run(long nowMillis, long horizonMillis) {
    return dropExpired(nowMillis, horizonMillis).thenCombine(dropOrphans(""), Boolean::logicalOr);
  }

  private CompletionStage<Boolean> dropExpired(long nowMillis, long horizonMillis) {
    MemoryQuery expired = new MemoryQuery.Expired(nowMillis, MemorySettings.MAX_EXPIRED);
    return list(new MemoryQuery.Expired(horizonMillis, 1))
        .thenCompose(soon ->
            soon.isEmpty()
                ? CompletableFuture.completedStage(false)
                : dropAll(expired, due -> new MemoryCommand.Expire(nowMillis, due))
                    .thenApply(done -> true));
  }

  /**
   * Removes the entries of ended sessions. Checks only sessions whose ids are greater than {@code
   * after}, and returns whether there were any sessions to check.
   */
  private CompletionStage<Boolean> dropOrphans(String after) {
    return log.query(
            group, appliedIndex, new MemoryQuery.Sessions(after, SESSIONS_PER_PAGE).encode())
        .thenApply(answer -> new BinaryReader(answer).texts())
        .thenCompose(page ->
            page.isEmpty()
                ? CompletableFuture.completedStage(false)
                : sessions
                    .endedAmong(page)
                    .thenCompose(this::dropBoundTo)
                    .thenCompose(done -> dropOrphans(page.get(page.size() - 1)))
                    .thenApply(more -> true));
  }

  private CompletionStage<Void> dropBoundTo(Set<String> ended) {
    List<String> ids = List.copyOf(ended);
    return dropAll(
        new MemoryQuery.BoundTo(ids, MemorySettings.MAX_EXPIRED),
        due -> new MemoryCommand.DropOrphans(ids, due));
  }

  /** Lists up to {@value #MAX_FOUND} entries whose time to live begins in the future. */
  CompletionStage<List<StampedEntry>> findFutureEntries(long nowMillis) {
    return findStamped(nowMillis + MeshTime.TOLERANCE_MILLIS + 1, new ArrayList<>());
  }

  private CompletionStage<List<StampedEntry>> findStamped(
      long fromMillis, List<StampedEntry> found) {
    Optional<StampedEntry> last =
        found.isEmpty() ? Optional.empty() : Optional.of(found.get(found.size() - 1));
    MemoryQuery page = new MemoryQuery.Stamped(fromMillis, last, MemorySettings.MAX_EXPIRED);
    return log.query(group, appliedIndex, page.encode())
        .thenComposeAsync(
            answer ->
                found.addAll(StampedEntry.decodeAll(answer)) && found.size() < MAX_FOUND
                    ? findStamped(fromMillis, found)
                    : CompletableFuture.completedStage(found),
            Thread::startVirtualThread);
  }

  /** Removes entries that {@link FutureEntries} has timed, page by page. */
  CompletionStage<?> dropOutlived(List<StampedEntry> entries) {
    return Stages.inLots(
        entries, MemorySettings.MAX_EXPIRED, page -> drop(new MemoryCommand.ExpireOutlived(page)));
  }

  /** Removes the entries that a query lists, page by page. */
  private CompletionStage<Void> dropAll(
      MemoryQuery query, Function<List<Due>, MemoryCommand> removal) {
    return list(query)
        .thenCompose(
            due -> due.isEmpty() ? CompletableFuture.completedStage(0L) : drop(removal.apply(due)))
        .thenCompose(dropped ->
            dropped == MemorySettings.MAX_EXPIRED
                ? dropAll(query, removal)
                : CompletableFuture.completedStage(null));
  }

  private CompletionStage<Long> drop(MemoryCommand removal) {
    return log.propose(group, removal.encode())
        .thenApply(applied -> MemoryAnswer.decode(applied.answer()).number());
  }

  private CompletionStage<List<Due>> list(MemoryQuery query) {
    return log.query(group, appliedIndex, query.encode())
        .thenApply(page -> MemoryQuery.DuePage.decode(page).due());
  }
}
