package dev.mesh.memory;

import dev.mesh.memory.MemoryException.Code;
import dev.mesh.protocols.Bytes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Comparisons and writes in one namespace. {@link Memory#commit} makes all writes at once if all
 * comparisons hold, and none otherwise. Immutable: each method returns a larger transaction.
 */
public record Transaction(List<Comparison> comparisons, List<Put> puts, List<String> deletions) {
  /** The maximum number of comparisons, and the maximum number of writes. */
  public static final int MAX_SIZE = 128;

  /** The version that a key must have; {@link Memory#ABSENT} if the key must not exist. */
  public record Comparison(String key, long version) {}

  /** A new value. Only the time to live and the session in its options are used. */
  public record Put(String key, Bytes value, WriteOptions options) {}

  /**
   * @throws MemoryException if the transaction is too large, or writes a key twice
   */
  public Transaction {
    comparisons = List.copyOf(comparisons);
    puts = List.copyOf(puts);
    deletions = List.copyOf(deletions);
    List<String> written = Stream.concat(puts.stream().map(Put::key), deletions.stream()).toList();
    if (Math.max(comparisons.size(), written.size()) > MAX_SIZE) {
      throw new MemoryException(
          Code.TOO_LARGE,
          "a transaction has more than %d comparisons or writes; divide it".formatted(MAX_SIZE));
    }
    Set<String> seen = new HashSet<>();
    for (String key : written) {
      if (!seen.add(key)) {
        throw new MemoryException(
            Code.INVALID, "the transaction writes '%s' twice; keep one write".formatted(key));
      }
    }
  }

  public static Transaction empty() {
    return new Transaction(List.of(), List.of(), List.of());
  }

  /**
   * Requires that a key has the given version; {@link Memory#ABSENT} requires that it does not
   * exist.
   */
  public Transaction ifVersion(String key, long version) {
    return ifExpected(key, WriteOptions.ifVersion(version));
  }

  private Transaction ifExpected(String key, WriteOptions options) {
    return options.expected().isEmpty()
        ? this
        : new Transaction(
            plus(comparisons, new Comparison(key, options.expected().getAsLong())),
            puts,
            deletions);
  }

  public Transaction put(String key, byte[] value) {
    return put(key, value, WriteOptions.ALWAYS);
  }

  /**
   * Puts a copy of a value. If the options have an expected version, also adds a comparison for
   * that version.
   */
  public Transaction put(String key, byte[] value, WriteOptions options) {
    Put put = new Put(key, Bytes.wrap(value.clone()), options);
    return new Transaction(comparisons, plus(puts, put), deletions).ifExpected(key, options);
  }

  /** Deletes a key if it exists. */
  public Transaction delete(String key) {
    return new Transaction(comparisons, puts, plus(deletions, key));
  }

  private static <T> List<T> plus(List<T> items, T item) {
    return Stream.concat(items.stream(), Stream.of(item)).toList();
  }
}
