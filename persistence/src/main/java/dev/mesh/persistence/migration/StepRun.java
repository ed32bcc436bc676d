package dev.mesh.persistence.migration;

import dev.mesh.persistence.migration.Position.Row;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one step on one store. Each batch of changes is written together with the {@link Position}
 * after it, so a killed run continues exactly where its last batch has ended. Not thread-safe.
 */
final class StepRun {
  /** A batch ends after this number of rows, or with the row that takes it to this size. */
  static final int BATCH_ROWS = 10_000;

  static final int BATCH_BYTES = 4 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(Migrations.class);
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Store store;
  private final Step step;
  private long rows;
  private long reportedNanos = System.nanoTime();

  /** The first row that the current batch has no room for; null if the batch has all the rest. */
  private byte[] leftKey;

  StepRun(Store store, Step step) {
    this.store = store;
    this.step = step;
  }

  /** Runs the step, or the rest of it if the store is at a position within the step. Blocks. */
  void runFrom(Position stored) {
    long beganNanos = System.nanoTime();
    boolean hasBegun = stored.format() == step.format();
    LOG.info(
        "{} {} from format {} to {}",
        hasBegun ? "Continuing the migration of" : "Migrating",
        store.folder(),
        step.format() - 1,
        step.format());
    Position position = hasBegun ? stored : write(new Batch(), Position.before(step, 0));
    while (position.next().isPresent()) {
      position = rewriteBatch(position.next().get());
    }
    LOG.info(
        "Migrated {} to format {}: {} rows in {} ms; older builds refuse it from now on",
        store.folder(),
        step.format(),
        rows,
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos));
  }

  private Position rewriteBatch(Row first) {
    Rewrite rewrite = step.rewrites().get(first.rewrite());
    Batch changes = new Batch();
    long maxRows = rows + BATCH_ROWS;
    leftKey = null;
    store.scan(
        rewrite.keyspace(),
        first.key().toArray(),
        rewrite.to().toArray(),
        (key, record) -> {
          if (rows == maxRows || changes.bytes() >= BATCH_BYTES) {
            leftKey = key;
            return false;
          }
          rewrite.rule().apply(store, key, record, changes);
          rows++;
          return true;
        });
    Position after =
        leftKey == null
            ? Position.before(step, first.rewrite() + 1)
            : new Position(
                step.format(), Optional.of(new Row(first.rewrite(), Bytes.wrap(leftKey))));
    write(changes, after);
    if (leftKey == null || System.nanoTime() - reportedNanos >= REPORT_NANOS) {
      report(first.rewrite(), leftKey == null);
    }
    return after;
  }

  private Position write(Batch changes, Position after) {
    store.writeNow(after.addTo(changes));
    return after;
  }

  private void report(int rewrite, boolean isDone) {
    reportedNanos = System.nanoTime();
    LOG.info(
        "Migrating to format {}: pass {} of {} ({}) is {}; {} rows so far",
        step.format(),
        rewrite + 1,
        step.rewrites().size(),
        step.rewrites().get(rewrite).purpose(),
        isDone ? "done" : "running",
        rows);
  }
}
