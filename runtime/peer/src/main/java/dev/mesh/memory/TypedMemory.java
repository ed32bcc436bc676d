package dev.mesh.memory;

import dev.mesh.callbacks.Callbacks;
import dev.mesh.client.MemoryUpdates;
import dev.mesh.failures.Failures;
import dev.mesh.json.JsonValues;
import dev.mesh.json.MeshJson;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;

/**
 * A namespace of the shared memory whose values are objects, written as JSON by {@link MeshJson}.
 *
 * <pre>{@code
 * record Limits(int users, int requests) {}
 * TypedMemory<Limits> limits = mesh.memory("limits", Limits.class);
 * limits.put("free", new Limits(5, 100))
 *     .thenCompose(version -> limits.get("free"))
 *     .thenAccept(found -> System.out.println(found.orElseThrow().value().users()));
 * }</pre>
 *
 * <p>It behaves like {@link Memory}, and {@link #bytes} gives access to the other methods.
 */
public final class TypedMemory<T> {
  private static final int MAX_TRIES = 100;

  private final Memory bytes;
  private final Class<T> type;
  private final boolean isInternal;

  public TypedMemory(Memory bytes, Class<T> type) {
    this(bytes, type, false);
  }

  private TypedMemory(Memory bytes, Class<T> type, boolean isInternal) {
    this.bytes = bytes;
    this.type = type;
    this.isInternal = isInternal;
  }

  /**
   * Returns a namespace of the mesh's own records, which an application's mapper must not touch.
   */
  @API(status = API.Status.INTERNAL)
  public static <T> TypedMemory<T> internal(Memory bytes, Class<T> type) {
    return new TypedMemory<>(bytes, type, true);
  }

  /** A value and the version of its key. */
  public record Versioned<T>(T value, long version) {}

  /** Returns the same namespace with values that are bytes. */
  public Memory bytes() {
    return bytes;
  }

  /** Puts a value and returns its version. */
  public CompletionStage<Long> put(String key, T value) {
    return bytes.put(key, write(value));
  }

  /** Puts a value if the key has the version {@code expected}, see {@link Memory#compareAndSet}. */
  public CompletionStage<Long> compareAndSet(String key, long expected, T value) {
    return bytes.compareAndSet(key, expected, write(value));
  }

  /**
   * Returns the value under a key, by a linearizable read. The stage fails with {@link
   * IllegalArgumentException} if the value is not valid JSON for the type {@code T}.
   */
  public CompletionStage<Optional<Versioned<T>>> get(String key) {
    return bytes.get(key).thenApply(found -> found.map(this::parse));
  }

  private Versioned<T> parse(KeyValue entry) {
    T value =
        isInternal
            ? JsonValues.read(entry.value(), type)
            : MeshJson.read(entry.value().toArray(), type);
    return new Versioned<>(value, entry.version());
  }

  private byte[] write(T value) {
    return isInternal ? JsonValues.write(value).toArray() : MeshJson.write(value);
  }

  private byte[] writeOver(Optional<KeyValue> old, T value) {
    return isInternal || old.isEmpty()
        ? write(value)
        : MemoryUpdates.writeOver(old.get().value().toArray(), type, value);
  }

  /**
   * Changes a value by compare-and-set, and returns the new value. If another writer was faster,
   * {@code change} runs again; after {@value #MAX_TRIES} tries the stage fails with {@code
   * TOO_MUCH}. Stored fields that {@code T} does not know are kept, because newer code may need
   * them.
   *
   * @param absent the value that a missing key stands for; if {@code change} returns this value,
   *     the key is deleted
   */
  public CompletionStage<T> update(String key, T absent, UnaryOperator<T> change) {
    return update(key, absent, change, 1);
  }

  private CompletionStage<T> update(String key, T absent, UnaryOperator<T> change, int tries) {
    return bytes
        .get(key)
        .thenCompose(found -> Callbacks.SHARED.supply(() -> change(key, found, absent, change)))
        .thenCompose(written -> written)
        .exceptionallyCompose(failure -> {
          if (!(Failures.unwrap(failure) instanceof MismatchException)) {
            return CompletableFuture.failedStage(failure);
          }
          if (tries == MAX_TRIES) {
            throw new MemoryException(
                MemoryException.Code.TOO_MUCH,
                "too many others change '%s' at the same time; try again".formatted(key));
          }
          return update(key, absent, change, tries + 1);
        });
  }

  private CompletionStage<T> change(
      String key, Optional<KeyValue> found, T absent, UnaryOperator<T> change) {
    Versioned<T> old = found.map(this::parse).orElse(new Versioned<>(absent, Memory.ABSENT));
    T next = change.apply(old.value());
    if (next.equals(old.value())) {
      return CompletableFuture.completedStage(next);
    }
    CompletionStage<?> written =
        next.equals(absent)
            ? bytes.delete(key, old.version())
            : bytes.compareAndSet(key, old.version(), writeOver(found, next));
    return written.thenApply(done -> next);
  }

  /** Deletes a key, and returns whether it existed. */
  public CompletionStage<Boolean> delete(String key) {
    return bytes.delete(key);
  }
}
