package dev.mesh.remote;

import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMemory;
import dev.mesh.client.RemoteMemory.Entry;
import dev.mesh.client.RemoteMemory.Options;
import dev.mesh.failures.Failures;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.KeyValue;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryException;
import dev.mesh.memory.Transaction;
import dev.mesh.memory.TypedMemory;
import dev.mesh.memory.WriteOptions;
import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;

/** One way into a namespace, so that {@link MemoryCases} can hold all ways to one contract. */
interface MemoryDoor {
  /** The value of the typed calls. */
  record Tally(int count) {}

  long write(String key, byte[] value, Options options);

  Optional<Long> replace(String key, byte[] value);

  RemoteMemory.Counter add(String key, long delta);

  Map<String, Long> commit(Map<String, Long> versions, Map<String, Bytes> puts, List<String> gone);

  boolean delete(String key, Optional<Long> expected);

  Optional<Entry> get(String key, boolean isStale);

  RemoteMemory.Listing list(String prefix, String after, int limit);

  List<String> keys(String prefix);

  Tally update(String key, UnaryOperator<Tally> change);

  /** Passes on the kind, the key and the value of each change, until the result is closed. */
  AutoCloseable watch(Listener listener);

  /** The listener of a watch. */
  interface Listener {
    void changed(String kind, String key, Optional<Bytes> value);
  }

  /** Returns the code of a failure at any door, as HTTP writes it. */
  static String codeOf(RuntimeException failure) {
    if (failure instanceof ClientException it) {
      return it.code().orElse(it.reason().name().toLowerCase(Locale.ROOT));
    } else if (Failures.unwrap(failure) instanceof MemoryException it) {
      return it.code().name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
    throw failure;
  }

  /** The client's memory. */
  record Remote(RemoteMemory memory) implements MemoryDoor {
    @Override
    public long write(String key, byte[] value, Options options) {
      return memory.write(key, value, options);
    }

    @Override
    public Optional<Long> replace(String key, byte[] value) {
      return memory.replace(key, value, Options.ALWAYS);
    }

    @Override
    public RemoteMemory.Counter add(String key, long delta) {
      return memory.add(key, delta);
    }

    @Override
    public Map<String, Long> commit(
        Map<String, Long> versions, Map<String, Bytes> puts, List<String> gone) {
      RemoteMemory.Transaction all = RemoteMemory.Transaction.empty();
      for (Map.Entry<String, Long> it : versions.entrySet()) {
        all = all.ifVersion(it.getKey(), it.getValue());
      }
      for (Map.Entry<String, Bytes> it : puts.entrySet()) {
        all = all.put(it.getKey(), it.getValue().toArray());
      }
      for (String key : gone) {
        all = all.delete(key);
      }
      return memory.commit(all);
    }

    @Override
    public boolean delete(String key, Optional<Long> expected) {
      return expected.isPresent() ? memory.delete(key, expected.get()) : memory.delete(key);
    }

    @Override
    public Optional<Entry> get(String key, boolean isStale) {
      return (isStale ? memory.stale() : memory).get(key);
    }

    @Override
    public RemoteMemory.Listing list(String prefix, String after, int limit) {
      return memory.list(prefix, after, limit);
    }

    @Override
    public List<String> keys(String prefix) {
      return memory.entries(prefix).map(Entry::key).toList();
    }

    @Override
    public Tally update(String key, UnaryOperator<Tally> change) {
      return memory.update(key, Tally.class, new Tally(0), change);
    }

    @Override
    public AutoCloseable watch(Listener to) {
      return memory.watch(
          "", it -> to.changed(it.kind().name(), it.key(), it.entry().map(entry -> entry.value())));
    }
  }

  /** A peer's own memory. */
  record Embedded(Memory memory, ActorSystem<?> system) implements MemoryDoor {
    private static <T> T join(CompletionStage<T> stage) {
      return stage.toCompletableFuture().join();
    }

    private static Entry entry(String key, KeyValue it) {
      return new Entry(key, it.version(), it.expires(), it.session(), it.value());
    }

    @Override
    public long write(String key, byte[] value, Options options) {
      OptionalLong expected = options.expected().map(OptionalLong::of).orElse(OptionalLong.empty());
      return join(
          memory.write(key, value, new WriteOptions(expected, options.ttl(), options.session())));
    }

    @Override
    public Optional<Long> replace(String key, byte[] value) {
      return join(memory.replace(key, value, WriteOptions.ALWAYS));
    }

    @Override
    public RemoteMemory.Counter add(String key, long delta) {
      Memory.Counter sum = join(memory.add(key, delta));
      return new RemoteMemory.Counter(sum.version(), sum.value());
    }

    @Override
    public Map<String, Long> commit(
        Map<String, Long> versions, Map<String, Bytes> puts, List<String> gone) {
      Transaction all = Transaction.empty();
      for (Map.Entry<String, Long> it : versions.entrySet()) {
        all = all.ifVersion(it.getKey(), it.getValue());
      }
      for (Map.Entry<String, Bytes> it : puts.entrySet()) {
        all = all.put(it.getKey(), it.getValue().toArray());
      }
      for (String key : gone) {
        all = all.delete(key);
      }
      return join(memory.commit(all));
    }

    @Override
    public boolean delete(String key, Optional<Long> expected) {
      return join(expected.isPresent() ? memory.delete(key, expected.get()) : memory.delete(key));
    }

    @Override
    public Optional<Entry> get(String key, boolean isStale) {
      Consistency consistency = isStale ? Consistency.STALE : Consistency.LINEARIZABLE;
      return join(memory.get(key, consistency)).map(it -> entry(key, it));
    }

    @Override
    public RemoteMemory.Listing list(String prefix, String after, int limit) {
      Listing page =
          join(memory.list(new Listing.Query(prefix, after, limit, Consistency.LINEARIZABLE)));
      List<Entry> entries = page.entries().stream().map(it -> entry(it.key(), it.entry())).toList();
      return new RemoteMemory.Listing(
          entries,
          entries.stream().map(Entry::key).reduce((one, next) -> next).filter(last -> page.more()));
    }

    @Override
    public List<String> keys(String prefix) {
      return join(memory.listAll(prefix, Consistency.LINEARIZABLE)).stream()
          .map(Listing.Keyed::key)
          .toList();
    }

    @Override
    public Tally update(String key, UnaryOperator<Tally> change) {
      return join(new TypedMemory<>(memory, Tally.class).update(key, new Tally(0), change));
    }

    @Override
    public AutoCloseable watch(Listener to) {
      return memory
              .watch("")
              .viaMat(KillSwitches.single(), Keep.right())
              .to(
                  Sink.foreach(it ->
                      to.changed(it.kind().name(), it.key(), it.entry().map(KeyValue::value))))
              .run(system)
          ::shutdown;
    }
  }
}
