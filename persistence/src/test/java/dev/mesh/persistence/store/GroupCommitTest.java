package dev.mesh.persistence.store;

import static dev.mesh.persistence.store.StoreFixtures.settings;
import static dev.mesh.persistence.store.StoreFixtures.utf8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.store.Store.Durability;
import dev.mesh.persistence.store.Store.Engine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Tests group commit, its bounds and its failures, on a disk whose speed and health the test
 * controls. The time-out ends a failed test whose store would wait for its disk for ever.
 */
class GroupCommitTest {
  @TempDir Path temp;

  /** Does one write for each permit, and fails on demand. */
  private static final class Disk implements Engine {
    final Engine real;
    final Semaphore permits = new Semaphore(1); // lets a new store write its format version
    final List<Boolean> syncs = new ArrayList<>();
    final AtomicInteger entered = new AtomicInteger();
    volatile boolean lacksSpace;
    volatile boolean failBefore;
    volatile boolean failAfter;
    volatile Error error; // null while all is well

    Disk(Engine real) {
      this.real = real;
    }

    @Override
    public void write(List<Batch> batches, boolean sync) throws RocksDBException {
      entered.incrementAndGet();
      permits.acquireUninterruptibly();
      if (lacksSpace) {
        throw new RocksDBException(
            "While appending to file: No space left on device",
            new Status(Status.Code.IOError, Status.SubCode.NoSpace, ""));
      }
      if (failBefore) {
        throw new RocksDBException("Input/output error");
      }
      if (error != null) {
        throw error;
      }
      real.write(batches, sync);
      syncs.add(sync);
      if (failAfter) {
        throw new RocksDBException("fdatasync: Input/output error");
      }
    }
  }

  private Disk disk;

  private Store open(StoreSettings settings) {
    return Store.open(
        temp,
        settings,
        engine -> {
          disk = new Disk(engine);
          return disk;
        });
  }

  private static CompletableFuture<Void> write(Store store, String key, Durability durability) {
    return store
        .write(new Batch().put(Keyspace.EVENTS, utf8(key), utf8("value")), durability)
        .toCompletableFuture();
  }

  /** Occupies the writer thread, so that later writes gather in the queue. */
  private CompletableFuture<Void> occupy(Store store) {
    int before = disk.entered.get();
    CompletableFuture<Void> first = write(store, "first", Durability.SYNCED);
    await().until(() -> disk.entered.get() > before);
    return first;
  }

  @Test
  void syncsOnceForAllWaitingWrites() {
    try (Store store = open(settings())) {
      CompletableFuture<Void> first = occupy(store);
      List<CompletableFuture<Void>> rest = new ArrayList<>();
      for (int i = 0; i < 500; i++) {
        rest.add(write(store, "k" + i, i % 2 == 0 ? Durability.SYNCED : Durability.ORDERED));
      }
      long before = store.stats().syncs();
      disk.permits.release(2);
      first.join();
      rest.forEach(CompletableFuture::join);
      await().until(() -> store.stats().waitingBytes() == 0);
      assertEquals(before + 2, store.stats().syncs());
      assertEquals(502, store.stats().writes());
    }
  }

  @Test
  void writesOnTheGivenExecutor() {
    Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    try (Store store = open(settings())) {
      store.writeOn(Optional.of(tasks::add));
      CompletableFuture<Void> first = write(store, "a", Durability.SYNCED);
      CompletableFuture<Void> second = write(store, "b", Durability.SYNCED);
      // The store's thread may have to finish its first write before it schedules this task.
      await("one task for both writes").until(() -> tasks.size() == 1);
      long before = store.stats().syncs();
      disk.permits.release(1);
      tasks.remove().run();
      assertTrue(first.isDone() && second.isDone(), "the thread that ran the task wrote both");
      assertEquals(before + 1, store.stats().syncs());
      assertTrue(tasks.isEmpty());
    }
  }

  @Test
  void aLargeWriteDoesNotOccupyTheGivenExecutor() {
    Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    try (Store store = open(settings())) {
      store.writeOn(Optional.of(tasks::add));
      disk.permits.release(1);
      write(store, "a".repeat(GroupCommit.LARGE_WRITE_BYTES), Durability.SYNCED).join();
      assertTrue(tasks.isEmpty());
    }
  }

  @Test
  void writesOnItsOwnThreadOnceTheExecutorHasEnded() {
    try (Store store = open(settings())) {
      store.writeOn(
          Optional.of(task -> {
            throw new RejectedExecutionException("ended");
          }));
      disk.permits.release(1);
      write(store, "a", Durability.SYNCED).join();
      assertNotNull(store.get(Keyspace.EVENTS, utf8("a")));
    }
  }

  @Test
  void closingWritesWhatTheExecutorHasNotRun() {
    CompletableFuture<Void> left;
    try (Store store = open(settings())) {
      store.writeOn(
          Optional.of(task -> {})); // like an event loop that stops before it runs the task
      left = write(store, "a", Durability.SYNCED);
      disk.permits.release(1);
    }
    left.join();
  }

  @Test
  void doesNotSyncIfAllWritesAreOnlyOrdered() {
    try (Store store = open(settings())) {
      long before = store.stats().syncs();
      disk.permits.release(1);
      write(store, "a", Durability.ORDERED).join();
      assertEquals(before, store.stats().syncs());
      assertEquals(List.of(true, false), disk.syncs);
    }
  }

  @Test
  void acceptsEveryWriteButRefusesNewWorkBeforeTheQueueIsFull() {
    StoreSettings small = new StoreSettings(1 << 20, 1 << 20, 1 << 20, 4000);
    try (Store store = open(small)) {
      CompletableFuture<Void> first = occupy(store);
      assertEquals(Optional.empty(), store.busyReason());
      CompletableFuture<Void> second = writeLarge(store);
      assertTrue(store.busyReason().orElseThrow().contains("4000"), store.busyReason().toString());
      assertTrue(store.whenRoom().toCompletableFuture().isDone(), "accepted work continues");
      CompletableFuture<Void> third = writeLarge(store);
      CompletableFuture<Void> room = store.whenRoom().toCompletableFuture();
      assertFalse(room.isDone());
      disk.permits.release(10);
      room.join();
      assertEquals(Optional.empty(), store.busyReason());
      CompletableFuture.allOf(first, second, third).join();
    }
  }

  private static CompletableFuture<Void> writeLarge(Store store) {
    return store
        .write(new Batch().put(Keyspace.EVENTS, utf8("large"), new byte[2000]), Durability.SYNCED)
        .toCompletableFuture();
  }

  @Test
  void retriesWritesOnceAFullDiskHasSpace() {
    try (Store store = open(settings())) {
      disk.lacksSpace = true;
      disk.permits.release(1000);
      CompletableFuture<Void> first = write(store, "a", Durability.SYNCED);
      await().until(() -> disk.entered.get() > 2);
      CompletableFuture<Void> second = write(store, "a", Durability.SYNCED);
      assertFalse(first.isDone());
      disk.lacksSpace = false;
      CompletableFuture.allOf(first, second).join();
      assertEquals(Optional.empty(), store.failure());
    }
  }

  @Test
  void closingOnAFullDiskFailsWaitingWrites() {
    CompletableFuture<Void> waiting;
    try (Store store = open(settings())) {
      disk.lacksSpace = true;
      disk.permits.release(1000);
      waiting = write(store, "a", Durability.SYNCED);
      await().until(() -> disk.entered.get() > 1);
    }
    assertThrows(CompletionException.class, waiting::join);
  }

  @Test
  void refusesAllWritesAfterAFailure() {
    try (Store store = open(settings())) {
      disk.failBefore = true;
      disk.permits.release(10);
      CompletableFuture<Void> failed = write(store, "a", Durability.SYNCED);
      String message = assertThrows(CompletionException.class, failed::join).getMessage();
      assertTrue(message.contains("Input/output error"), message);
      disk.failBefore = false; // the store must not trust the disk again
      CompletableFuture<Void> later = write(store, "b", Durability.SYNCED);
      assertThrows(CompletionException.class, later::join);
      assertTrue(store.failure().isPresent());
      assertNull(store.get(Keyspace.EVENTS, utf8("b")));
    }
  }

  @Test
  void acknowledgesNothingAfterAFailedSync() {
    try (Store store = open(settings())) {
      CompletableFuture<Void> first = occupy(store);
      CompletableFuture<Void> behind = write(store, "behind", Durability.SYNCED);
      disk.failAfter = true;
      disk.permits.release(10);
      assertThrows(CompletionException.class, first::join);
      assertThrows(CompletionException.class, behind::join);
      assertNull(store.get(Keyspace.EVENTS, utf8("behind")));
    }
  }

  @Test
  void continuesAfterACallbackHasThrown() {
    try (Store store = open(settings())) {
      disk.permits.release(10);
      Batch batch = new Batch().put(Keyspace.EVENTS, utf8("a"), utf8("1"));
      store.write(
          batch,
          Durability.SYNCED,
          failure -> {
            throw new IllegalStateException("on purpose");
          });
      write(store, "b", Durability.SYNCED).join();
      store.write(
          batch,
          Durability.SYNCED,
          failure -> {
            throw new AssertionError("on purpose");
          });
      write(store, "c", Durability.SYNCED).join();
      write(store, "d", Durability.SYNCED).join();
    }
  }

  @Test
  void refusesAllWritesAfterAnErrorOfTheEngine() {
    try (Store store = open(settings())) {
      disk.error = new OutOfMemoryError("on purpose");
      disk.permits.release(10);
      assertThrows(CompletionException.class, write(store, "a", Durability.SYNCED)::join);
      assertThrows(CompletionException.class, write(store, "b", Durability.SYNCED)::join);
    }
  }
}
