package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.LinkedHashSet;
import java.util.Set;

/** The latest calls whose copies the leader must drop, oldest first. They are stored in one row. */
public final class Seals {
  /** The most calls that are kept: all that two peers can have in flight at a change of leader. */
  private static final int MAX_CALLS = 4_096;

  private static final Key ROW = Table.COUNTERS.key().plus("seals");

  private final BufferedRows rows;
  private final Set<String> calls = new LinkedHashSet<>();
  private boolean isChanged;

  public Seals(BufferedRows rows) {
    this.rows = rows;
    rows.get(ROW).ifPresent(row -> calls.addAll(new BinaryReader(row).texts()));
  }

  public boolean contains(String call) {
    return calls.contains(call);
  }

  public void add(String call) {
    isChanged |= calls.add(call);
    if (calls.size() > MAX_CALLS) {
      calls.remove(calls.iterator().next());
    }
  }

  public void store() {
    if (isChanged) {
      rows.put(ROW, new BinaryWriter(1024).texts(calls).done());
      isChanged = false;
    }
  }
}
