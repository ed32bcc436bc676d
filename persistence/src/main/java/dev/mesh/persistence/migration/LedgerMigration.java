package dev.mesh.persistence.migration;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.ended.Page;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Rows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.IdHash;
import dev.mesh.protocols.tasks.state.LedgerImport;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the rows of a ledger of data format 4 into today's rows, when the ledger is opened. It is
 * no {@link Rewrite}, because the new rows (counts, queues, indexes) depend on each other.
 *
 * <p>Each write deletes the old rows that it replaces, and the old counters go last. So a migration
 * that was killed goes on with the rows that are left.
 */
public final class LedgerMigration {
  private static final Logger LOG = LoggerFactory.getLogger(Migrations.class);

  private static final Key COUNTERS = Key.wrap(new byte[] {1});

  /** By page: its last end, its size, and its ids. */
  private static final Key HASHES = Key.wrap(new byte[] {2});

  /** By page: the records of its tasks, with those of the failed ones. */
  private static final byte RECORDS = 3;

  private static final Key OPEN = Key.wrap(new byte[] {4});
  private static final Key GROUPS = Key.wrap(new byte[] {5});

  private final Rows rows;
  private final EndedTasks ended;
  private final LedgerImport ledger;
  private final List<Key> replaced = new ArrayList<>();

  private LedgerMigration(Rows rows, LedgerState state, Consumer<List<Key>> checkpoint) {
    this.rows = rows;
    this.ended = state.ended();
    this.ledger =
        new LedgerImport(
            state,
            () -> {
              checkpoint.accept(replaced);
              replaced.clear();
            });
  }

  /**
   * Migrates a ledger if it has old rows. Blocks.
   *
   * @param state the state of the new rows, which is empty unless a migration has begun
   * @param checkpoint stores the state and deletes the given rows in one write, and waits for it
   */
  public static void run(Rows rows, LedgerState state, Consumer<List<Key>> checkpoint) {
    rows.get(COUNTERS)
        .ifPresent(it -> new LedgerMigration(rows, state, checkpoint).run(new BinaryReader(it)));
  }

  private void run(BinaryReader counters) {
    LOG.info("Migrating the task ledger from data format 4");
    long order = counters.i64();
    long token = counters.i64();
    long time = counters.i64();
    int firstKept = counters.i32();
    int firstKnown = counters.i32();
    int currentPage = counters.i32();
    if (rows.get(Table.COUNTERS.key()).isEmpty()) {
      ledger.begin(order, token, time, counters.texts());
      ended.beginAt(firstKept, firstKnown);
    }
    replaceAll(
        GROUPS,
        (key, value) ->
            ledger.addGroup(
                key.endingAfter(GROUPS, 0), TaskGroup.readFrom(new BinaryReader(value))));
    replaceAll(HASHES, (key, value) -> addPage(key.partsAfter(HASHES).i32(), value, currentPage));
    replaceAll(OPEN, (key, value) -> ledger.addOpen(TaskRecord.fromBytes(value)));
    replaced.add(COUNTERS);
    ledger.store();
  }

  private void replaceAll(Key table, BiConsumer<Key, Bytes> replace) {
    rows.scan(
        table,
        table.end(),
        false,
        (key, value) -> {
          replace.accept(key, value);
          replaced.add(key);
          ledger.storeIfDue();
          return true;
        });
  }

  private void addPage(int page, Bytes row, int currentPage) {
    if (page != ended.number()) {
      throw new IllegalStateException(
          "the task ledger lacks page %s of its ended tasks".formatted(ended.number()));
    }
    BinaryReader in = new BinaryReader(row);
    long lastEnd = in.i64();
    in.i64();
    Key records = Key.wrap(new BinaryWriter(8).u8(RECORDS).i32(page).done().toArray());
    if (ended.isKept(page)) {
      Page.inHeap(rows.get(records).orElseThrow())
          .tasks()
          .forEach(it -> ledger.addEnded(it, lastEnd));
    } else {
      for (BinaryReader ids = new BinaryReader(in.bytes()); ids.hasMore(); ) {
        ended.addId(new IdHash(ids.i64(), ids.i64()), ids.flag(), lastEnd);
      }
    }
    replaced.add(records);
    if (page < currentPage) {
      ended.endPage(page);
    }
  }
}
