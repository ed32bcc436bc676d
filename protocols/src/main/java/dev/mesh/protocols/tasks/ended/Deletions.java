package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The latest end among the deleted tasks of each kind, by the steady clock. An export learns from
 * it whether it has come too late.
 */
public final class Deletions {

  /** Stands for all kinds that have no place of their own. */
  public static final String ANY_KIND = "";

  private static final int MAX_KINDS = 1_000;
  private static final Key ALL = Table.COUNTERS.key().plus("deleted");

  private final BufferedRows rows;
  private final SortedMap<String, Long> latest = new TreeMap<>();

  Deletions(BufferedRows rows) {
    this.rows = rows;
    rows.forEach(
        ALL, (key, row) -> latest.put(key.endingAfter(ALL, 0), new BinaryReader(row).i64()));
  }

  public SortedMap<String, Long> byKind() {
    return Collections.unmodifiableSortedMap(latest);
  }

  /** Notes a deleted task. Beyond {@value #MAX_KINDS} kinds, the oldest joins {@link #ANY_KIND}. */
  public void add(String kind, long endedAt) {
    if (endedAt > latest.getOrDefault(kind, Long.MIN_VALUE)) {
      latest.put(kind, endedAt);
      rows.put(ALL.endingIn(kind), new BinaryWriter(Long.BYTES).i64(endedAt).done());
    }
    if (latest.size() > MAX_KINDS) {
      String oldest =
          Collections.min(latest.tailMap(ANY_KIND + '\0').entrySet(), Map.Entry.comparingByValue())
              .getKey();
      rows.delete(ALL.endingIn(oldest));
      add(ANY_KIND, latest.remove(oldest));
    }
  }
}
