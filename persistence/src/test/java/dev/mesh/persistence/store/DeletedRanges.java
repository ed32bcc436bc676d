package dev.mesh.persistence.store;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/** Records the range deletions that reach the engine of a store. Thread-safe. */
public final class DeletedRanges implements UnaryOperator<Store.Engine> {
  private final List<Batch.Change> ranges = new CopyOnWriteArrayList<>();

  @Override
  public Store.Engine apply(Store.Engine engine) {
    return (batches, sync) -> {
      batches.stream()
          .flatMap(batch -> batch.changes().stream())
          .filter(it -> it.kind == Batch.Kind.DELETE_RANGE && !Arrays.equals(it.key, it.more))
          .forEach(ranges::add);
      engine.write(batches, sync);
    };
  }

  public int count() {
    return ranges.size();
  }

  /** Returns the largest number of ranges that share a key. */
  public long depth() {
    return ranges.stream()
        .mapToLong(one -> ranges.stream().filter(other -> coversStart(other, one)).count())
        .max()
        .orElse(0);
  }

  private static boolean coversStart(Batch.Change range, Batch.Change other) {
    return range.keyspace == other.keyspace
        && Arrays.compareUnsigned(range.key, other.key) <= 0
        && Arrays.compareUnsigned(other.key, range.more) < 0;
  }
}
