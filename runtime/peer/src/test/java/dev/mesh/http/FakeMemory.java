package dev.mesh.http;

import dev.mesh.memory.Change;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.KeyValue;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryException;
import dev.mesh.memory.MemoryUsage;
import dev.mesh.memory.MismatchException;
import dev.mesh.memory.Transaction;
import dev.mesh.memory.WriteOptions;
import dev.mesh.protocols.Bytes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * A namespace of the shared memory, held in a map. Its clock always says 1970. A watch reports the
 * current entries and then nothing more.
 */
public final class FakeMemory implements Memory {
  private final String namespace;
  private final TreeMap<String, KeyValue> entries = new TreeMap<>();
  private long revision;
  private volatile Optional<CountDownLatch> heldReads = Optional.empty();
  private int lists;
  private Optional<MemoryException> refusal = Optional.empty();

  public FakeMemory(String namespace) {
    this.namespace = namespace;
  }

  synchronized Set<String> keys() {
    return Set.copyOf(entries.keySet());
  }

  /** Returns how many pages were listed. */
  public synchronized int lists() {
    return lists;
  }

  /** Makes all following calls fail. */
  public synchronized void refuse(MemoryException why) {
    refusal = Optional.of(why);
  }

  @Override
  public String namespace() {
    return namespace;
  }

  @Override
  public CompletionStage<Long> write(String key, byte[] value, WriteOptions how) {
    return done(() -> {
      check(key, how.expected().orElse(current(key)));
      revision++;
      Optional<Instant> expires = how.ttl().map(Instant.EPOCH::plus);
      entries.put(key, new KeyValue(Bytes.wrap(value), revision, expires, how.session()));
      return revision;
    });
  }

  /** Makes reads of keys never complete. Returns a latch that opens when so many have started. */
  public CountDownLatch holdReads(int count) {
    heldReads = Optional.of(new CountDownLatch(count));
    return heldReads.orElseThrow();
  }

  @Override
  public CompletionStage<Optional<KeyValue>> get(String key, Consistency consistency) {
    if (heldReads.isPresent()) {
      heldReads.get().countDown();
      return new CompletableFuture<>();
    }
    return done(() -> Optional.ofNullable(entries.get(key)));
  }

  @Override
  public CompletionStage<Boolean> delete(String key) {
    return done(() -> entries.remove(key) != null);
  }

  @Override
  public CompletionStage<Boolean> delete(String key, long expected) {
    return done(() -> {
      check(key, expected);
      return entries.remove(key) != null;
    });
  }

  @Override
  public CompletionStage<Map<String, Long>> commit(Transaction transaction) {
    throw new AssertionError("test transactions with a real peer");
  }

  @Override
  public CompletionStage<Counter> add(String key, long delta) {
    throw new AssertionError("test counters with a real peer");
  }

  private long current(String key) {
    return entries.containsKey(key) ? entries.get(key).version() : ABSENT;
  }

  private void check(String key, long expected) {
    if (current(key) != expected) {
      throw new MismatchException(key, expected, current(key));
    }
  }

  @Override
  public CompletionStage<Listing> list(Listing.Query query) {
    return done(() -> {
      lists++;
      List<Listing.Keyed> found =
          entries.tailMap(query.after(), false).entrySet().stream()
              .filter(entry -> entry.getKey().startsWith(query.prefix()))
              .map(entry -> new Listing.Keyed(entry.getKey(), entry.getValue()))
              .toList();
      int size = Math.min(found.size(), query.limit());
      return new Listing(found.subList(0, size), size < found.size());
    });
  }

  @Override
  public CompletionStage<MemoryUsage> usage() {
    return done(() -> new MemoryUsage(3, entries.size(), 10, revision, 1000));
  }

  @Override
  public synchronized Source<Change, NotUsed> watch(String prefix, Optional<Long> since) {
    List<Change> changes = new ArrayList<>();
    entries.forEach((key, entry) -> {
      if (key.startsWith(prefix) && entry.version() > since.orElse(0L)) {
        changes.add(
            new Change(Change.Kind.PUT, key, since.map(x -> entry.version()), Optional.of(entry)));
      }
    });
    changes.add(new Change(Change.Kind.READY, "", Optional.of(revision), Optional.empty()));
    return Source.from(changes).concat(Source.maybe());
  }

  private synchronized <T> CompletionStage<T> done(Supplier<T> call) {
    try {
      refusal.ifPresent(why -> {
        throw why;
      });
      return CompletableFuture.completedStage(call.get());
    } catch (MemoryException e) {
      return CompletableFuture.failedStage(e);
    }
  }
}
