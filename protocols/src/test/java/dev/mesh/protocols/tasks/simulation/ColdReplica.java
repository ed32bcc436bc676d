package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.rows.Rows;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A replica that starts from its disk before each entry, and writes a checkpoint after it. So all
 * that an entry touches is read and written, and can be counted from outside.
 */
final class ColdReplica implements Rows {
  /** Fewer bytes of padding in a row may be parts of numbers. */
  private static final int LEAST_PADDING = 8;

  private static final int MAX_TAGS = 16;

  private final World world;
  private final MemoryRows disk;
  private long rows;
  private long bytes;

  // Of all tasks so far.
  private int largestTask;
  private int longestHistory;

  ColdReplica(World world, MemoryRows disk) {
    this.world = world;
    this.disk = disk;
  }

  /** Checks that only the last change of an entry passes the size, and by a bounded amount. */
  static void checkSize(World world, LedgerLog.Entry entry) {
    int full = world.scenario.bounds().entryBytes();
    int size = entry.bytes().length();
    world.coverage.addIf(size > full, Coverage.Situation.FULL_ENTRY);
    int piece = world.values.hasSeveralPieces() ? LargeValue.PIECE_BYTES : 0;
    int task = TaskChecks.MAX_TASK_BYTES + (world.scenario.has(Feature.HEADERS) ? 8_192 : 0);
    assertTrue(
        size <= full + Math.max(full, 2 * task) + piece, () -> "an entry has " + size + " bytes");
  }

  NavigableMap<Key, Bytes> rows() {
    return disk.rows;
  }

  /**
   * @param after a replica that has applied the entry
   */
  void apply(LedgerLog.Entry entry, LedgerState after) {
    LedgerState state = new LedgerState(this, world.scenario.bounds());
    rows = 0;
    bytes = 0;
    entry.applyTo(state);
    state.checkpoint((key, value) -> {
      count(value.orElse(Bytes.EMPTY));
      disk.write(key, value);
    });
    after.forEachTask(task -> {
      largestTask = Math.max(largestTask, task.record().bytes());
      longestHistory = Math.max(longestHistory, task.record().history().entries().size());
    });
    after.ended().archive().forEach(it -> largestTask = Math.max(largestTask, it.bytes()));
    if (world.scenario.level2At() == 0) {
      checkWork();
      checkCopies();
    }
  }

  /**
   * Checks the work of an entry. Each kind of work may touch a lot of tasks, each with a few rows.
   * Beyond that, an entry may go through a few histories and streams, and write the ledger's
   * counters and its open page. No term grows with the number of tasks.
   */
  private void checkWork() {
    LedgerBounds bounds = world.scenario.bounds();
    int longestStream = world.model.all.stream().mapToInt(it -> it.stream.events()).max().orElse(0);
    long ofTask = world.scenario.has(Feature.TAGS) ? 25 + 2 * MAX_TAGS : 25;
    // A rerun also keeps the earlier run, and its clean-up or notification.
    int own = world.scenario.has(Feature.REPAIRS) ? 3 : 1;
    long mostRows = 15 + ofTask * (own + bounds.lot()) + 2L * (longestHistory + longestStream);
    // A repair reads a task's row many times. That row has the headers, but not the history.
    long copies = world.scenario.has(Feature.HEADERS) ? 20 : 4;
    long mostBytes =
        2 * bounds.lotBytes()
            + copies * largestTask
            + 3L * bounds.pageWeight()
            + (world.values.hasSeveralPieces() ? 4 * LargeValue.PIECE_BYTES : 0);
    assertTrue(rows <= mostRows, () -> "an entry touches %d rows of %d".formatted(rows, mostRows));
    assertTrue(
        bytes <= mostBytes, () -> "an entry touches %d bytes of %d".formatted(bytes, mostBytes));
  }

  /** Checks the space of the results that successors share, and of those in letters. */
  private void checkCopies() {
    LedgerBounds bounds = world.scenario.bounds();
    long inLetters = countResultBytes(Table.OUTBOX);
    long ofKeyedChildren = world.model.proxies.size() * (long) TaskChecks.MAX_TASK_BYTES;
    long ofSuccessors =
        (world.ledgers.size() - 1) * (bounds.lotBytes() + TaskChecks.MAX_TASK_BYTES);
    assertTrue(
        inLetters <= ofSuccessors + ofKeyedChildren,
        () -> "letters hold " + inLetters + " bytes of results");
    if (world.scenario.has(Feature.SMALL_DISK)) {
      long capacity = world.scenario.settings().maxOpenBytes() / world.ledgers.size();
      long shared = countResultBytes(Table.SHARED);
      assertTrue(
          shared <= Math.max(capacity * 3 / 2, bounds.historyBytes()),
          () -> "successors share " + shared + " bytes of results");
    }
  }

  private long countResultBytes(Table table) {
    return disk.rows.subMap(table.key(), table.key().end()).values().stream()
        .mapToLong(row ->
            IntStream.range(0, row.length())
                .filter(i -> row.at(i) == Handler.RESULT_PADDING)
                .count())
        .map(count -> count < LEAST_PADDING ? 0 : count)
        .sum();
  }

  private void count(Bytes value) {
    rows++;
    bytes += value.length();
  }

  @Override
  public Optional<Bytes> get(Key key) {
    Optional<Bytes> value = disk.get(key);
    count(value.orElse(Bytes.EMPTY));
    return value;
  }

  @Override
  public void scan(Key from, Key to, boolean backwards, Visitor visitor) {
    disk.scan(
        from,
        to,
        backwards,
        (key, value) -> {
          count(value);
          return visitor.visit(key, value);
        });
  }
}
