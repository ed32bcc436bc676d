package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.List;
import java.util.Map;

/**
 * All that a replica needs in order to reach the state of a ledger.
 *
 * @param firstRows the rows that a restore has given to the ledger
 */
public record LedgerLog(LedgerBounds bounds, Map<Key, Bytes> firstRows, List<Entry> entries) {

  /**
   * A committed entry, with the verdicts that every replica must give.
   *
   * @param level the feature level that the leader has written into the entry
   * @param discarded the tasks that an operator takes out just before the entry
   */
  public record Entry(Bytes bytes, int level, List<String> discarded, Bytes verdicts) {
    void applyTo(LedgerState state) {
      assertEquals(verdicts, state.apply(bytes, level, discarded), "the verdicts of two replicas");
    }
  }

  /** Returns a disk with the rows before the first entry. */
  public MemoryRows newDisk() {
    MemoryRows disk = new MemoryRows();
    disk.rows.putAll(firstRows);
    return disk;
  }
}
