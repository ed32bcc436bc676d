package dev.mesh.memory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * One namespace of the memory that all peers share.
 *
 * <pre>{@code
 * Memory config = mesh.memory("config");
 * config.put("colour", "blue".getBytes(UTF_8))
 *     .thenCompose(version -> config.compareAndSet("colour", version, "red".getBytes(UTF_8)));
 * }</pre>
 *
 * <p>Writes are linearizable, and so are reads, unless the caller asks for {@link
 * Consistency#STALE}. A write is acknowledged when it is on disk at a majority.
 *
 * <p>Every write gives its key a greater version, even if the key was deleted before; {@link
 * #compareAndSet} compares versions. An entry with a time to live expires by the time that a
 * majority of the peers agrees on. The entry stays visible until the leader of the namespace's
 * group removes it, about a second later.
 *
 * <p>A key has 1 to 1024 bytes in UTF-8. {@code mesh.memory} limits the size of values and the
 * contents of each group: a write that would exceed a group's limit fails with {@link
 * MemoryException.Code#FULL}, while deletions always succeed. Thread-safe; nothing here blocks.
 * Stages fail with {@link MemoryException}, which says why, and whether the outcome is known.
 */
public interface Memory {

  /** The maximum number of entries that {@link #list} returns at once. */
  int MAX_LIST = 1000;

  /** The version that {@link #compareAndSet} expects for a key that does not exist. */
  long ABSENT = 0;

  String namespace();

  /** Puts a value and returns its version. */
  default CompletionStage<Long> put(String key, byte[] value) {
    return write(key, value, WriteOptions.ALWAYS);
  }

  /** Puts a value that expires after {@code ttl}, 1 ms to 1000 years, and returns its version. */
  default CompletionStage<Long> put(String key, byte[] value, Duration ttl) {
    return write(key, value, WriteOptions.ALWAYS.expiringIn(ttl));
  }

  /**
   * Puts a value if the key has the version {@code expected}, and returns the new version. {@link
   * #ABSENT} means that the key must not exist. Fails with {@link MismatchException} if the version
   * does not match.
   */
  default CompletionStage<Long> compareAndSet(String key, long expected, byte[] value) {
    return write(key, value, WriteOptions.ifVersion(expected));
  }

  /** Puts a copy of a value if the options allow it, and returns its version. */
  CompletionStage<Long> write(String key, byte[] value, WriteOptions options);

  /**
   * @deprecated use {@link #write(String, byte[], WriteOptions)}
   */
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  default CompletionStage<Long> write(String key, byte[] value, Write how) {
    return write(key, value, new WriteOptions(how.expected(), how.ttl(), Optional.empty()));
  }

  /**
   * Replaces the value of a key that exists, whatever its version is. Returns the new version;
   * empty if the key does not exist. Fails with {@link MemoryException.Code#TOO_MUCH} if others
   * change the key during each of 20 attempts.
   *
   * @param options the lifetime of the value; must expect no version
   */
  default CompletionStage<Optional<Long>> replace(String key, byte[] value, WriteOptions options) {
    return new Replacement(this, key, value.clone(), options).run();
  }

  /**
   * Makes all writes of a transaction at once, and returns the version of each new value by its
   * key. If a comparison does not hold, nothing changes, and the stage fails with {@link
   * MismatchException}. The size limit for all keys and values together is about the same as the
   * limit for a single value.
   */
  CompletionStage<Map<String, Long>> commit(Transaction transaction);

  /** The value of a counter, and the version of its key. */
  record Counter(long value, long version) {}

  /**
   * Adds to a counter, and returns the sum. A counter is a value in decimal digits, and a missing
   * key counts as 0. The entry keeps its time to live and its session.
   */
  CompletionStage<Counter> add(String key, long delta);

  /** Returns the value under a key, by a linearizable read. */
  default CompletionStage<Optional<KeyValue>> get(String key) {
    return get(key, Consistency.LINEARIZABLE);
  }

  CompletionStage<Optional<KeyValue>> get(String key, Consistency consistency);

  /** Deletes a key, and returns whether it existed. */
  CompletionStage<Boolean> delete(String key);

  /**
   * Deletes a key if it has the version {@code expected}. Fails with {@link MismatchException} if
   * the key has another version or does not exist.
   */
  CompletionStage<Boolean> delete(String key, long expected);

  /** Returns entries whose keys have a prefix, ordered by the UTF-8 bytes of the keys. */
  CompletionStage<Listing> list(Listing.Query query);

  /**
   * Returns all entries with a prefix, by reading all pages. Use this method only for a small
   * number of entries.
   */
  default CompletionStage<List<Listing.Keyed>> listAll(String prefix, Consistency consistency) {
    return listRest(prefix, consistency, new ArrayList<>());
  }

  private CompletionStage<List<Listing.Keyed>> listRest(
      String prefix, Consistency consistency, List<Listing.Keyed> found) {
    String after = found.isEmpty() ? "" : found.get(found.size() - 1).key();
    return list(new Listing.Query(prefix, after, MAX_LIST, consistency))
        .thenCompose(page ->
            found.addAll(page.entries()) && page.more()
                ? listRest(prefix, consistency, found)
                : CompletableFuture.completedStage(found));
  }

  /** Returns how full the namespace's group is, according to the nearest replica. */
  CompletionStage<MemoryUsage> usage();

  /**
   * Returns the changes of keys with a prefix, as long as the source runs: first a {@link
   * Change.Kind#PUT} for each existing entry, then {@link Change.Kind#READY}, then later changes.
   * Changes arrive in order. A change may be skipped if a later one has replaced it, but the latest
   * state of every key always arrives. A watch that has missed changes starts again, see {@link
   * Change.Kind#RESTART}.
   *
   * <p>A commit wakes the watch up; an idle watch costs no processor time. While no replica
   * answers, the source waits.
   *
   * @param since the revision after which to resume; empty to begin with the existing entries
   */
  Source<Change, NotUsed> watch(String prefix, Optional<Long> since);

  /** Returns the changes of keys with a prefix, beginning with the existing entries. */
  default Source<Change, NotUsed> watch(String prefix) {
    return watch(prefix, Optional.empty());
  }
}
