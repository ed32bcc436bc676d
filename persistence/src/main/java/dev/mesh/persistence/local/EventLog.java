package dev.mesh.persistence.local;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.Store.Durability;
import dev.mesh.persistence.store.StoreException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The stored events of persistent actors, numbered from 1 for each actor. An actor's highest
 * sequence number is kept even after its events are deleted. An append must continue after the
 * highest number, so a second writer with the same persistence id can neither overwrite an event
 * nor leave a gap. Thread-safe.
 */
public final class EventLog {
  private static final byte EVENT = 'E';
  private static final byte HIGHEST = 'H';
  private static final byte DELETED_TO = 'D';
  private static final int VERSION = 1;

  /**
   * The maximum number of actors whose highest sequence number is cached. For other actors, the
   * number is read from disk.
   */
  private static final int KNOWN_ACTORS = 10_000;

  /**
   * Events that are stored atomically.
   *
   * @param first sequence number of the first event
   * @param last sequence number of the last event
   * @param records the events; empty if they were rejected, which still uses up their sequence
   *     numbers
   */
  record Run(long first, long last, List<byte[]> records) {}

  /** Receives the events of a replay, in order. */
  @FunctionalInterface
  interface Replay {
    void event(long number, byte[] key, byte[] record);
  }

  private static final class Numbers {
    long highest; // number of the last event that is stored or being written
    long used; // like highest, but rejected events count, too
    long deletedTo; // end of the latest deletion, which may still be under way
    int writing; // writes under way
  }

  private final Store store;
  private final Map<String, Numbers> known =
      new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Numbers> eldest) {
          return size() > KNOWN_ACTORS && eldest.getValue().writing == 0;
        }
      };

  private EventLog(Store store) {
    this.store = store;
  }

  /**
   * Returns the event log of {@code store}. All actor systems that use this store get the same
   * instance.
   */
  static EventLog of(Store store) {
    return store.shared(EventLog.class, EventLog::new);
  }

  /**
   * Stores the events of all {@code runs} atomically. The stage completes once they are synced, and
   * fails with {@link StoreException} if their sequence numbers do not directly follow the actor's
   * last sequence number.
   */
  CompletionStage<Void> append(String id, List<Run> runs) {
    Numbers numbers = numbers(id);
    synchronized (known) {
      long highest = numbers.highest;
      long used = numbers.used;
      Batch batch = new Batch();
      for (Run run : runs) {
        if (run.first <= highest || run.first > used + 1) {
          return CompletableFuture.failedStage(misnumbered(id, run, highest));
        }
        used = Math.max(used, run.last);
        for (int i = 0; i < run.records.size(); i++) {
          highest = run.first + i;
          batch.put(Keyspace.EVENTS, ActorKeys.of(EVENT, id, highest), run.records.get(i));
        }
      }
      numbers.used = used;
      if (batch.isEmpty()) {
        return CompletableFuture.completedStage(null);
      }
      batch.put(Keyspace.EVENTS, ActorKeys.of(HIGHEST, id), sealed(highest));
      numbers.writing++;
      numbers.highest = highest;
      return store
          .write(batch, Durability.SYNCED)
          .whenComplete((written, failure) -> settle(numbers));
    }
  }

  private void settle(Numbers numbers) {
    synchronized (known) {
      numbers.writing--;
    }
  }

  private StoreException misnumbered(String id, Run run, long highest) {
    return new StoreException(
        "event %d of '%s' does not follow its last event, %d, in %s: another actor writes under this id; stop one of the two"
            .formatted(run.first, id, highest, store.folder()));
  }

  /**
   * Returns an actor's highest sequence number, 0 if it has none. Waits for writes under way,
   * because a restarted actor must not use the numbers that its predecessor is still writing.
   */
  CompletionStage<Long> highest(String id) {
    synchronized (known) {
      Numbers numbers = known.get(id);
      if (numbers == null || numbers.writing == 0) {
        return CompletableFuture.completedStage(read(HIGHEST, id));
      }
    }
    return store.write(new Batch(), Durability.ORDERED).thenApply(done -> read(HIGHEST, id));
  }

  /**
   * Passes the events with sequence numbers in {@code [from, to]} to {@code replay}, in order.
   * Stops after {@code max} events. Blocks.
   */
  void replay(String id, long from, long to, long max, Replay replay) {
    long first = Math.max(from, read(DELETED_TO, id) + 1); // skips the tombstones
    if (max < 1 || first > to) {
      return;
    }
    long[] left = {max};
    store.scan(
        Keyspace.EVENTS,
        ActorKeys.of(EVENT, id, first),
        ActorKeys.of(EVENT, id, to + 1),
        (key, record) -> {
          replay.event(ActorKeys.number(key), key, record);
          return --left[0] > 0;
        });
  }

  /**
   * Deletes all events up to {@code number}. Their sequence numbers are not reused. A deletion
   * begins where the previous one has ended, so that no two overlap.
   */
  CompletionStage<Void> deleteTo(String id, long number) {
    Numbers numbers = numbers(id);
    long stored = read(DELETED_TO, id);
    synchronized (known) {
      long from = Math.max(stored, numbers.deletedTo) + 1;
      long to = Math.min(number, numbers.highest);
      Batch batch = new Batch(); // if empty, it waits for the deletions under way
      if (from <= to) {
        batch.deleteNumbered(Keyspace.EVENTS, from, to + 1, it -> ActorKeys.of(EVENT, id, it));
        batch.put(Keyspace.EVENTS, ActorKeys.of(DELETED_TO, id), sealed(to));
        numbers.deletedTo = to;
      }
      numbers.writing++;
      return store
          .write(batch, Durability.SYNCED)
          .whenComplete((written, failure) -> settle(numbers));
    }
  }

  private Numbers numbers(String id) {
    synchronized (known) {
      Numbers numbers = known.get(id);
      if (numbers != null) {
        return numbers;
      }
    }
    Numbers read = new Numbers(); // read outside the lock, so as not to block the writer thread
    read.highest = read(HIGHEST, id);
    read.used = read.highest;
    synchronized (known) {
      Numbers earlier = known.putIfAbsent(id, read);
      return earlier == null ? read : earlier;
    }
  }

  /** Returns an actor's stored number of this kind, 0 if it has none. */
  private long read(byte kind, String id) {
    byte[] key = ActorKeys.of(kind, id);
    byte[] record = store.get(Keyspace.EVENTS, key);
    return record == null
        ? 0
        : Records.open(record, VERSION, store, Keyspace.EVENTS, key).getLong();
  }

  private static byte[] sealed(long number) {
    ByteBuffer record = Records.begin(Long.BYTES).putLong(number);
    return Records.seal(VERSION, record);
  }
}
