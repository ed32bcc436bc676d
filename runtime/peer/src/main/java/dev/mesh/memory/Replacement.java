package dev.mesh.memory;

import dev.mesh.failures.Failures;
import dev.mesh.memory.MemoryException.Code;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One call of {@link Memory#replace}: a compare-and-set that is repeated with the latest version.
 */
final class Replacement {
  private static final int MAX_ATTEMPTS = 20;

  private final Memory memory;
  private final String key;
  private final byte[] value;
  private final WriteOptions options;

  Replacement(Memory memory, String key, byte[] value, WriteOptions options) {
    this.memory = memory;
    this.key = key;
    this.value = value;
    this.options = options;
  }

  CompletionStage<Optional<Long>> run() {
    if (options.expected().isPresent()) {
      return CompletableFuture.failedStage(
          new MemoryException(
              Code.INVALID,
              "replace accepts any version of '%s', but the options expect version %d; use write"
                  .formatted(key, options.expected().getAsLong())));
    }
    return memory
        .get(key)
        .thenCompose(found -> attempt(found.map(KeyValue::version).orElse(Memory.ABSENT), 1));
  }

  private CompletionStage<Optional<Long>> attempt(long version, int number) {
    if (version == Memory.ABSENT) {
      return CompletableFuture.completedStage(Optional.empty());
    } else if (number > MAX_ATTEMPTS) {
      throw new MemoryException(
          Code.TOO_MUCH,
          "others keep changing the key '%s'; nothing was written; try again".formatted(key));
    }
    return memory
        .write(
            key,
            value,
            new WriteOptions(OptionalLong.of(version), options.ttl(), options.session()))
        .thenApply(Optional::of)
        .exceptionallyCompose(failure ->
            Failures.unwrap(failure) instanceof MismatchException mismatch
                ? attempt(mismatch.current(), number + 1)
                : CompletableFuture.failedStage(failure));
  }
}
