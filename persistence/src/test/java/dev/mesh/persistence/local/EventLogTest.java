package dev.mesh.persistence.local;

import static dev.mesh.persistence.store.StoreFixtures.settings;
import static dev.mesh.persistence.store.StoreFixtures.utf8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EventLogTest {
  @TempDir Path temp;

  private static CompletableFuture<Void> append(Store store, String id, long number, int bytes) {
    EventLog.Run run = new EventLog.Run(number, number, List.of(new byte[bytes]));
    return EventLog.of(store).append(id, List.of(run)).toCompletableFuture();
  }

  private static CompletableFuture<Long> highest(Store store, String id) {
    return EventLog.of(store).highest(id).toCompletableFuture();
  }

  @Test
  void theHighestNumberWaitsForWritesUnderWay() {
    Semaphore permits = new Semaphore(1); // lets a new store write its format version
    AtomicBoolean writing = new AtomicBoolean();
    Store store =
        Store.open(
            temp,
            settings(),
            real ->
                (batches, sync) -> {
                  writing.set(true);
                  permits.acquireUninterruptibly();
                  real.write(batches, sync);
                });
    try (store) {
      writing.set(false);
      CompletableFuture<Void> first = append(store, "a", 1, 10);
      await().untilTrue(writing);
      CompletableFuture<Long> highest = highest(store, "a");
      assertFalse(highest.isDone());
      assertEquals(0, highest(store, "b").join());
      permits.release(10);
      first.join();
      assertEquals(1, highest.join());
    }
  }

  @Test
  void readsTheNumbersOfUncachedActorsFromDisk() {
    try (Store store = Store.open(temp, settings())) {
      List<CompletableFuture<Void>> writes = new ArrayList<>();
      for (int i = 0; i < 11_000; i++) {
        writes.add(append(store, "actor-" + i, 1, 10));
      }
      writes.forEach(CompletableFuture::join);
      append(store, "actor-0", 2, 10).join();
      CompletableFuture<Void> again = append(store, "actor-1", 1, 10);
      assertThrows(CompletionException.class, again::join);
    }
  }

  @Test
  void refusesADamagedRecord() {
    try (Store store = Store.open(temp, settings())) {
      byte[] damaged = Records.seal(1, utf8("event"));
      damaged[6] ^= 1;
      store.writeNow(new Batch().put(Keyspace.EVENTS, ActorKeys.of((byte) 'H', "a"), damaged));
      assertThrows(StoreException.class, () -> EventLog.of(store).highest("a"));
    }
  }

  @Test
  void refusesAnIdThatIsTooLong() {
    try (Store store = Store.open(temp, settings())) {
      String id = "x".repeat(ActorKeys.MAX_ID + 1);
      assertThrows(StoreException.class, () -> append(store, id, 1, 1));
    }
  }
}
