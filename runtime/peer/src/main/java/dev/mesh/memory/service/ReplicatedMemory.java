package dev.mesh.memory.service;

import dev.mesh.memory.Change;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.KeyValue;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.MemoryException;
import dev.mesh.memory.MemoryException.Code;
import dev.mesh.memory.MemoryUsage;
import dev.mesh.memory.MismatchException;
import dev.mesh.memory.Transaction;
import dev.mesh.memory.WriteOptions;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.machine.memory.MemoryAnswer;
import dev.mesh.persistence.machine.memory.MemoryAnswer.Status;
import dev.mesh.persistence.machine.memory.MemoryCommand;
import dev.mesh.persistence.machine.memory.MemoryCommand.Transact;
import dev.mesh.persistence.machine.memory.MemoryLimits;
import dev.mesh.persistence.machine.memory.MemoryQuery;
import dev.mesh.persistence.machine.memory.MemoryTotals;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/** One namespace: turns calls into commands and queries for its group. */
final class ReplicatedMemory implements Memory {
  private final MemoryService service;
  private final String namespace;

  /** Null until the first call has found the group, and so never when an answer has come. */
  private volatile GroupId group;

  ReplicatedMemory(MemoryService service, String namespace, GroupId group) {
    this.service = service;
    this.namespace = namespace;
    this.group = group;
  }

  MemoryService service() {
    return service;
  }

  @Override
  public String namespace() {
    return namespace;
  }

  @Override
  public CompletionStage<Long> write(String key, byte[] value, WriteOptions options) {
    return checked(() -> {
      service.checkName("key", key);
      if (value.length > service.settings().maxValueBytes()) {
        throw new MemoryException(
            Code.TOO_LARGE,
            "the value of '%s' has %d bytes, more than mesh.memory.max-value-bytes = %d"
                .formatted(key, value.length, service.settings().maxValueBytes()));
      }
      long expected = options.expected().orElse(MemoryCommand.ANY);
      MemoryCommand put =
          new MemoryCommand.Put(
              namespace,
              key,
              expected,
              Bytes.wrap(value.clone()),
              service.lifetime(options),
              service.settings().limits().forNamespace(namespace));
      return service
          .checkSessions(List.of(options))
          .thenCompose(alive -> propose(put.encode()))
          .thenApply(answer -> written(key, expected, answer));
    });
  }

  @Override
  public CompletionStage<Counter> add(String key, long delta) {
    return checked(() -> {
      service.checkName("key", key);
      return propose(
              new MemoryCommand.Add(namespace, key, delta, service.settings().limits()).encode())
          .thenApply(answer -> counter(key, delta, answer));
    });
  }

  private Counter counter(String key, long delta, MemoryAnswer answer) {
    if (answer.status() == Status.NO_COUNTER) {
      throw new MemoryException(
          Code.NO_COUNTER,
          "cannot add %d to '%s': the value and the sum must be whole numbers of 64 bits; put a number there first"
              .formatted(delta, key));
    }
    return new Counter(answer.detail(), written(key, MemoryCommand.ANY, answer));
  }

  @Override
  public CompletionStage<Map<String, Long>> commit(Transaction transaction) {
    return checked(() -> {
      Bytes command = command(transaction).encode();
      if (command.length() > service.settings().maxTransactionBytes()) {
        throw new MemoryException(
            Code.TOO_LARGE,
            "the transaction has %d bytes, more than mesh.memory.max-value-bytes = %d; divide it"
                .formatted(command.length(), service.settings().maxValueBytes()));
      }
      return service
          .checkSessions(transaction.puts().stream().map(Transaction.Put::options).toList())
          .thenCompose(alive -> propose(command))
          .thenApply(answer -> versions(transaction, answer));
    });
  }

  private Transact command(Transaction transaction) {
    transaction.comparisons().forEach(it -> service.checkName("key", it.key()));
    transaction.puts().forEach(it -> service.checkName("key", it.key()));
    transaction.deletions().forEach(key -> service.checkName("key", key));
    return new Transact(
        namespace,
        transaction.comparisons().stream()
            .map(it -> new Transact.Comparison(it.key(), it.version()))
            .toList(),
        transaction.deletions(),
        transaction.puts().stream()
            .map(it -> new Transact.Value(it.key(), it.value(), service.lifetime(it.options())))
            .toList(),
        service.settings().limits().forNamespace(namespace));
  }

  private Map<String, Long> versions(Transaction transaction, MemoryAnswer answer) {
    if (answer.status() == Status.MISMATCH) {
      Transaction.Comparison failed = transaction.comparisons().get((int) answer.detail());
      throw new MismatchException(failed.key(), failed.version(), answer.number());
    }
    List<String> keys = transaction.puts().stream().map(Transaction.Put::key).toList();
    long version = written(String.join("', '", keys), MemoryCommand.ANY, answer) - keys.size();
    Map<String, Long> versions = new LinkedHashMap<>();
    for (String key : keys) {
      versions.put(key, ++version);
    }
    return versions;
  }

  @Override
  public CompletionStage<Boolean> delete(String key) {
    return delete(key, Optional.empty());
  }

  @Override
  public CompletionStage<Boolean> delete(String key, long expected) {
    return delete(key, Optional.of(expected));
  }

  private CompletionStage<Boolean> delete(String key, Optional<Long> expected) {
    return checked(() -> {
      service.checkName("key", key);
      if (expected.filter(version -> version < 1).isPresent()) {
        throw new MemoryException(
            Code.INVALID, "version %d is less than 1; no entry has it".formatted(expected.get()));
      }
      long version = expected.orElse(MemoryCommand.ANY);
      return propose(new MemoryCommand.Delete(namespace, key, version).encode())
          .thenApply(answer -> done(key, version, answer).status() == Status.DONE);
    });
  }

  @Override
  public CompletionStage<Optional<KeyValue>> get(String key, Consistency consistency) {
    return checked(() -> {
      service.checkName("key", key);
      return ask(new MemoryQuery.Get(namespace, key), consistency)
          .thenApply(answer -> MemoryQuery.Found.decode(answer).entry().map(KeyValue::of));
    });
  }

  @Override
  public CompletionStage<Listing> list(Listing.Query query) {
    return checked(() -> {
      service.checkRange(query.prefix(), query.after());
      int bytes = MemorySettings.PAGE_BYTES;
      return ask(
              new MemoryQuery.Entries(
                  namespace, query.prefix(), query.after(), query.limit(), bytes),
              query.consistency())
          .thenApply(answer -> listing(MemoryQuery.Page.decode(answer)));
    });
  }

  private static Listing listing(MemoryQuery.Page page) {
    return new Listing(
        page.entries().stream()
            .map(found -> new Listing.Keyed(found.key(), KeyValue.of(found.entry())))
            .toList(),
        page.more());
  }

  @Override
  public CompletionStage<MemoryUsage> usage() {
    return checked(() ->
        ask(new MemoryQuery.Totals(), Consistency.STALE)
            .thenApply(answer -> usage(MemoryTotals.decode(answer))));
  }

  /** Lists the namespaces of this namespace's group. */
  CompletionStage<List<String>> namespaces(MemoryQuery.Namespaces query, Consistency consistency) {
    return checked(
        () -> ask(query, consistency).thenApply(answer -> new BinaryReader(answer).texts()));
  }

  private MemoryUsage usage(MemoryTotals totals) {
    MemoryLimits limits = service.settings().limits();
    return new MemoryUsage(
        group.value(), totals.keys(), limits.maxKeys(), totals.bytes(), limits.maxBytes());
  }

  @Override
  public Source<Change, NotUsed> watch(String prefix, Optional<Long> since) {
    service.checkRange(prefix, "");
    return service.limited(
        new Watch(
                service,
                query -> ask(query, Consistency.STALE),
                this::latestTotals,
                () -> service.idleWatches(group),
                namespace,
                prefix)
            .source(since));
  }

  private CompletionStage<Bytes> latestTotals() {
    ReplicatedLog log = service.log();
    return inGroup(() -> log.readIndex(group))
        .thenCompose(index -> log.query(group, index, new MemoryQuery.Totals().encode()));
  }

  /** Makes a call once {@link #group} is known. */
  private <T> CompletionStage<T> inGroup(Supplier<CompletionStage<T>> call) {
    if (group != null) {
      return call.get();
    }
    return service
        .placement()
        .find(namespace)
        .thenCompose(found -> {
          group = found;
          return call.get();
        });
  }

  private CompletionStage<MemoryAnswer> propose(Bytes command) {
    return inGroup(() -> service.log().propose(group, command))
        .thenApply(applied -> MemoryAnswer.decode(applied.answer()));
  }

  private CompletionStage<Bytes> ask(MemoryQuery query, Consistency consistency) {
    ReplicatedLog log = service.log();
    CompletionStage<Long> atLeast =
        consistency == Consistency.STALE
            ? inGroup(() -> CompletableFuture.completedStage(0L))
            : inGroup(() ->
                log.readIndex(group).exceptionallyCompose(ReplicatedMemory::suggestStaleRead));
    return atLeast.thenCompose(index -> log.query(group, index, query.encode()));
  }

  /**
   * Suggests a stale read if the call failed for lack of a majority. A stale read needs no
   * majority.
   */
  private static CompletionStage<Long> suggestStaleRead(Throwable failure) {
    RuntimeException known = MemoryException.of(failure);
    return CompletableFuture.failedStage(
        known instanceof MemoryException away && away.code() == Code.UNAVAILABLE
            ? new MemoryException(
                Code.UNAVAILABLE,
                away.getMessage()
                    + "; a stale read needs no majority (?consistency=stale, --stale)")
            : known);
  }

  private long written(String key, long expected, MemoryAnswer answer) {
    MemoryLimits limits = service.settings().limits();
    if (answer.status() == Status.TOO_MANY_KEYS) {
      throw full(key, answer.number() + " keys", "max-keys = " + limits.maxKeys());
    } else if (answer.status() == Status.TOO_MANY_BYTES) {
      throw full(key, answer.number() + " bytes", "max-bytes = " + limits.maxBytes());
    }
    return done(key, expected, answer).number();
  }

  private MemoryException full(String key, String held, String bound) {
    return new MemoryException(
        Code.FULL,
        ("'%s' does not fit: Raft group %d, which keeps the namespace '%s', holds %s, and the limit is"
                + " mesh.memory.%s; delete entries, give them a time to live, or raise the limit at"
                + " all peers")
            .formatted(key, group.value(), namespace, held, bound));
  }

  private static MemoryAnswer done(String key, long expected, MemoryAnswer answer) {
    if (answer.status() == Status.MISMATCH) {
      throw new MismatchException(key, expected, answer.number());
    }
    if (answer.status() == Status.DAMAGED) {
      throw new IllegalStateException(
          "the write of '%s' was damaged on its way to the Raft group; it has changed nothing, so try again"
              .formatted(key));
    }
    return answer;
  }

  /** Turns exceptions and failures of the log into a stage that fails with a MemoryException. */
  private static <T> CompletionStage<T> checked(Supplier<CompletionStage<T>> call) {
    CompletionStage<T> stage;
    try {
      stage = call.get();
    } catch (MemoryException refusal) {
      stage = CompletableFuture.failedStage(refusal);
    }
    return stage.exceptionallyCompose(
        failure -> CompletableFuture.failedStage(MemoryException.of(failure)));
  }
}
