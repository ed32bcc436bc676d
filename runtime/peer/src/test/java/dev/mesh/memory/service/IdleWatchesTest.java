package dev.mesh.memory.service;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.groups.calls.CommitSignals;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.persistence.machine.memory.MemoryQuery.ChangedKey;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests which watches a commit wakes up. The test answers the queries itself. */
class IdleWatchesTest implements ReplicatedLog {
  private static final GroupId GROUP = new GroupId(1);

  private final ActorTestKit kit = ActorTestKit.create();
  private final CommitSignals commits = CommitSignals.get(kit.system());
  private final IdleWatches watches =
      new IdleWatches(GROUP, this, commits, OpenCalls.get(kit.system()));
  private final BlockingQueue<CompletableFuture<Bytes>> queries = new LinkedBlockingQueue<>();

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private CompletableFuture<Long> watch(String prefix, long since) {
    return watches.await("space", prefix, since, () -> false).toCompletableFuture();
  }

  private void answer(ChangedKey... keys) throws InterruptedException {
    commits.onReplicaChanged(GROUP);
    CompletableFuture<Bytes> query = queries.take();
    await().until(() -> query.getNumberOfDependents() > 0);
    query.complete(new MemoryQuery.KeysPage(List.of(keys), false).encode());
  }

  @Test
  void wakesOnlyTheWatchesOfAChangedKey() throws InterruptedException {
    CompletableFuture<Long> a = watch("a/", 5);
    CompletableFuture<Long> b = watch("b/", 5);

    answer(new ChangedKey(6, "space", "a/1"), new ChangedKey(7, "elsewhere", "b/1"));
    assertEquals(5, a.join());
    assertFalse(b.isDone());

    answer(new ChangedKey(8, "space", "b/1"));
    assertEquals(7, b.join(), "the watch skips the changes of others");
  }

  @Test
  void doesNotMoveANewWatchPastChangesThatWereNotRead() throws InterruptedException {
    CompletableFuture<Long> ahead = watch("a/", 5);
    CompletableFuture<Long> behind = watch("b/", 4);
    answer(new ChangedKey(6, "space", "c"));
    answer(new ChangedKey(5, "space", "b/1"), new ChangedKey(6, "space", "c"));
    assertEquals(4, behind.join());
    assertFalse(ahead.isDone());
  }

  @Test
  void wakesAWatchWhoseChangesWereDropped() throws InterruptedException {
    CompletableFuture<Long> late = watch("a/", 5);
    queries.take().completeExceptionally(new IllegalStateException("no replica answers"));
    answer(new ChangedKey(900, "space", "c"));
    assertEquals(5, late.join());
  }

  @Override
  public CompletionStage<Bytes> query(GroupId group, long atLeast, Bytes query) {
    CompletableFuture<Bytes> answer = new CompletableFuture<>();
    queries.add(answer);
    return answer;
  }

  @Override
  public CompletionStage<Applied> propose(GroupId group, Bytes command) {
    throw new AssertionError("a watch writes nothing");
  }

  @Override
  public CompletionStage<Long> readIndex(GroupId group) {
    throw new AssertionError("a watch needs no majority");
  }
}
