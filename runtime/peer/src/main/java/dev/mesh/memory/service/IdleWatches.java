package dev.mesh.memory.service;

import dev.mesh.groups.calls.CommitSignals;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.persistence.machine.memory.MemoryQuery.ChangedKey;
import dev.mesh.persistence.machine.memory.MemoryQuery.KeysPage;
import dev.mesh.protocols.GroupId;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * The watches of one group that have seen all changes. After a commit, one read finds the changed
 * keys for all of these watches, and only the watches of those keys wake up. Thread-safe.
 */
final class IdleWatches {
  /** A watch that waits for a change of a key with its prefix. */
  private record Waiter(
      String namespace, String prefix, BooleanSupplier isOver, CompletableFuture<Long> woken) {}

  private final GroupId group;
  private final ReplicatedLog log;
  private final CommitSignals commits;
  private final OpenCalls calls;

  /** For each waiter, the last revision that was checked for changes of its keys. */
  private final Map<Waiter, Long> waiters = new HashMap<>();

  private boolean isReading;
  private boolean mustReadAgain;

  /** The signal that starts the next read; null before the first read. */
  private CompletionStage<Void> nextCommit;

  IdleWatches(GroupId group, ReplicatedLog log, CommitSignals commits, OpenCalls calls) {
    this.group = group;
    this.log = log;
    this.commits = commits;
    this.calls = calls;
  }

  /**
   * Waits until a key with a prefix has changed after the revision {@code since}, and returns the
   * revision from which the watch continues.
   *
   * @param isOver says whether the watch has ended
   */
  synchronized CompletionStage<Long> await(
      String namespace, String prefix, long since, BooleanSupplier isOver) {
    CompletableFuture<Long> woken = calls.open(MemoryService::watchEnded);
    waiters.put(new Waiter(namespace, prefix, isOver, woken), since);
    read();
    return woken;
  }

  /** Reads the keys that have changed. One read at a time is under way. */
  @SuppressWarnings("ReferenceEquality") // each commit has a stage of its own
  private synchronized void read() {
    mustReadAgain = isReading;
    if (!isReading && !waiters.isEmpty()) {
      isReading = true;
      CompletionStage<Void> commit = commits.next(group);
      if (commit != nextCommit) {
        nextCommit = commit;
        commit.thenRun(this::read);
      }
      long since = Collections.min(waiters.values());
      log.query(group, 0, new MemoryQuery.ChangedKeys(since, MemorySettings.PAGE_BYTES).encode())
          .whenComplete(
              (page, failure) -> onRead(since, Optional.ofNullable(page).map(KeysPage::decode)));
    }
  }

  private synchronized void onRead(long since, Optional<KeysPage> page) {
    isReading = false;
    wake(since, page.map(KeysPage::keys).orElse(List.of()));
    if (page.isEmpty()) {
      isReading = true; // no replica has answered, so the next read waits
      calls.runAfter(MemoryService.RETRY_INTERVAL, this::resume);
    } else if (mustReadAgain || page.get().more()) {
      read();
    }
  }

  private synchronized void resume() {
    isReading = false;
    read();
  }

  /**
   * Wakes the watches that these changes affect. For the other watches, advances the last checked
   * revision.
   */
  private void wake(long since, List<ChangedKey> keys) {
    for (Waiter waiter : List.copyOf(waiters.keySet())) {
      long seen = waiters.get(waiter);
      boolean isCovered = seen >= since && !keys.isEmpty(); // a new waiter may be further behind
      if (waiter.isOver().getAsBoolean() || (isCovered && concerns(keys, waiter, seen))) {
        waiters.remove(waiter);
        waiter.woken().complete(seen);
      } else if (isCovered) {
        waiters.put(waiter, Math.max(seen, keys.get(keys.size() - 1).revision()));
      }
    }
  }

  private static boolean concerns(List<ChangedKey> keys, Waiter waiter, long seen) {
    boolean hasMissedChanges = keys.get(0).revision() > seen + 1;
    return hasMissedChanges
        || keys.stream()
            .anyMatch(it ->
                it.revision() > seen
                    && it.namespace().equals(waiter.namespace())
                    && it.key().startsWith(waiter.prefix()));
  }
}
