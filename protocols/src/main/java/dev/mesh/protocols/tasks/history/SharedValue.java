package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * Stands in a history for the value of an entry that many tasks have, and that is stored once.
 *
 * @param entry the name of the entry that the handler gets
 */
public record SharedValue(String entry, long checksum, int length) {
  /** Only a longer value may be shared, so that each one has {@link #hiddenBytes}. */
  public static final int MIN_BYTES = 32;

  public static boolean isStoredIn(HistoryEntry step) {
    return EntryKind.SHARED.matches(step.name());
  }

  public static SharedValue of(HistoryEntry step) {
    BinaryReader in = new BinaryReader(step.result());
    return new SharedValue(EntryKind.SHARED.subjectOf(step.name()), in.i64(), in.i32());
  }

  /** Returns how many bytes more an entry has for a handler than in the stored history. */
  static int hiddenBytes(HistoryEntry step) {
    if (!isStoredIn(step)) {
      return 0;
    }
    SharedValue value = of(step);
    return value.entry.length() + value.length - step.bytes();
  }

  public HistoryEntry toStep(long at) {
    return new HistoryEntry(
        EntryKind.SHARED.entry(entry), at, new BinaryWriter(12).i64(checksum).i32(length).done());
  }
}
