package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ledger.KeyPlace;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.table.Backfill;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import java.util.Optional;

/**
 * The states of the keys. From {@link Behaviour#KEY_SPACE} on, each state also has a size and a
 * version in small rows, so that counts and lists read no state.
 */
public final class KeyStates {

  private static final Key TOTALS = Table.COUNTERS.key().plus("states");

  /**
   * The size and the version of a state.
   *
   * @param version is never given twice, so it tells a state from an equal one that came later
   * @param writer the kind that has last changed the state; empty text if that was below level 4
   */
  public record Size(int bytes, long version, String writer) {}

  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final Backfill backfill;

  private long count;
  private long bytes;
  private long latestVersion;

  KeyStates(BufferedRows rows, CurrentEntry entry) {
    this.rows = rows;
    this.entry = entry;
    this.backfill = new Backfill(rows, entry, Table.KEY_STATES);
    rows.get(TOTALS).map(BinaryReader::new).ifPresent(this::readTotals);
  }

  private void readTotals(BinaryReader in) {
    count = in.i64();
    bytes = in.i64();
    latestVersion = in.i64();
  }

  public long count() {
    return count;
  }

  public long bytes() {
    return bytes;
  }

  public Backfill backfill() {
    return backfill;
  }

  /** Returns the state of a key; empty bytes if it has none. */
  Bytes get(String key) {
    return rows.get(Table.KEY_STATES.key().endingIn(key)).orElse(Bytes.EMPTY);
  }

  /** Returns the size of a key's state; empty if there is none, or if it is not counted yet. */
  public Optional<Size> sizeOf(String key) {
    return rows.get(Table.KEY_SIZES.key().endingIn(key))
        .map(BinaryReader::new)
        .map(in -> new Size(in.i32(), in.i64(), in.hasMore() ? in.text() : ""));
  }

  /** Returns {@link Size#writer}; empty text if the key has no state. */
  public String writerOf(String key) {
    return sizeOf(key).map(Size::writer).orElse("");
  }

  /** Returns the key of a row in {@link Table#KEYS_BY_SIZE}. */
  public static Key rowOf(KeyPlace place) {
    return Table.KEYS_BY_SIZE
        .key()
        .plus((long) Integer.MAX_VALUE - place.bytes())
        .endingIn(place.key());
  }

  public static KeyPlace placeOf(Key row) {
    Key table = Table.KEYS_BY_SIZE.key();
    return new KeyPlace(
        (int) (Integer.MAX_VALUE - row.partsAfter(table).i64()), row.endingAfter(table, 1));
  }

  void put(String key, Bytes state, String writer) {
    Key row = Table.KEY_STATES.key().endingIn(key);
    if (state.isEmpty()) {
      rows.delete(row);
    } else {
      rows.put(row, Bytes.wrap(state.toArray())); // a slice would keep a log entry in the heap
    }
    if (entry.ledgerHas(Behaviour.KEY_SPACE)) {
      recount(key, state.length(), writer);
    }
  }

  private void recount(String key, int length, String writer) {
    Key row = Table.KEY_SIZES.key().endingIn(key);
    int before = sizeOf(key).map(Size::bytes).orElse(0);
    if (before > 0) {
      rows.delete(row);
      rows.delete(rowOf(new KeyPlace(before, key)));
    }
    if (length > 0) {
      // The clock keeps a restored ledger from giving the versions of its lost future again.
      latestVersion = Math.max(latestVersion + 1, entry.wall());
      BinaryWriter size = new BinaryWriter(16 + writer.length()).i32(length).i64(latestVersion);
      rows.add(row, (entry.ledgerHas(Behaviour.TTL_OF_WRITER) ? size.text(writer) : size).done());
      rows.add(rowOf(new KeyPlace(length, key)), Bytes.EMPTY);
    }
    count += Integer.signum(length) - Integer.signum(before);
    bytes += length - before;
    storeTotals();
  }

  /** Makes all later versions higher than {@code floor}. */
  public void raiseVersions(long floor) {
    if (floor > latestVersion) {
      latestVersion = floor;
      storeTotals();
    }
  }

  private void storeTotals() {
    rows.put(TOTALS, new BinaryWriter(24).i64(count).i64(bytes).i64(latestVersion).done());
  }

  /** Counts one lot of the states from before the behaviour. */
  public void countOld(long lotBytes) {
    backfill.goOn(
        lotBytes,
        (key, state) -> {
          if (sizeOf(key).isEmpty()) {
            recount(key, state.length(), "");
          }
          return state.length();
        });
  }

  /** Takes over the states of another ledger that belong to this one, for a restore. */
  void copy(KeyStates source, LedgerId ledger, Runnable afterEach) {
    latestVersion = Math.max(latestVersion, source.latestVersion);
    Key table = Table.KEY_STATES.key();
    source.rows.forEach(
        table,
        (row, state) -> {
          String key = row.endingAfter(table, 0);
          if (ledger.keeps(key)) {
            put(key, state, source.writerOf(key));
            afterEach.run();
          }
        });
  }
}
