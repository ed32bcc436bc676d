package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.rows.Rows;
import dev.mesh.protocols.tasks.simulation.SimulatedLedger.CommittedEntry;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.NavigableMap;
import java.util.Optional;

/**
 * A replica that starts from its disk before each entry, and writes a checkpoint after it. So all
 * that an entry touches is read and written, and can be counted from outside.
 */
final class ColdReplica implements Rows {
  private final World world;
  private final MemoryRows disk = new MemoryRows();
  private long rows;
  private long bytes;

  ColdReplica(World world) {
    this.world = world;
  }

  static void checkSize(World world, CommittedEntry entry) {
    world.coverage.addIf(
        entry.bytes().length() > world.scenario.bounds().entryBytes(),
        Coverage.Situation.FULL_ENTRY);
  }

  NavigableMap<Key, Bytes> rows() {
    return disk.rows;
  }

  void apply(CommittedEntry entry) {
    LedgerState state = new LedgerState(this, world.scenario.bounds());
    rows = 0;
    bytes = 0;
    entry.applyTo(state);
    state.checkpoint(
        (key, value) -> {
          count(value.orElse(Bytes.EMPTY));
          disk.write(key, value);
        });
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
