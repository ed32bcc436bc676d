package dev.mesh.protocols.raft.log;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * One change of the persistent state. A peer writes its records to disk in order; {@link Recovery}
 * replays them at start.
 *
 * <p>Once a {@link CompactedTo} or {@link SnapshotInstalled} is on disk, the log writer may delete
 * records from the front of the log. It must keep the first {@link Appended} that holds an entry
 * after the {@link SnapshotMark}, and all later records. The deleted records may include the latest
 * {@link TermAndVote}, so that record is written again with each mark.
 */
public sealed interface LogRecord {
  /** Writes the record: one byte for its kind, then its fields. */
  void writeTo(BinaryWriter out);

  /** Returns exactly how many bytes {@link #writeTo} writes. */
  default int encodedSize() {
    BinaryWriter out = new BinaryWriter(Membership.EXPECTED_BYTES);
    writeTo(out);
    return out.done().length();
  }

  /**
   * Reads one record. The payloads of entries are slices of the source, not copies.
   *
   * @throws IllegalArgumentException if this version does not know the record's kind
   */
  static LogRecord readFrom(BinaryReader in) {
    int kind = in.u8();
    return switch (kind) {
      case TermAndVote.KIND -> new TermAndVote(HardState.readFrom(in));
      case Appended.KIND -> new Appended(readEntries(in));
      case Truncated.KIND -> new Truncated(in.i64());
      case CompactedTo.KIND -> new CompactedTo(SnapshotMark.readFrom(in));
      case SnapshotInstalled.KIND -> new SnapshotInstalled(SnapshotMark.readFrom(in));
      default ->
          throw new IllegalArgumentException(
              "the log record has the unknown kind %d; run the version that wrote it"
                  .formatted(kind));
    };
  }

  private static List<Entry> readEntries(BinaryReader in) {
    int count = in.count();
    List<Entry> entries = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      entries.add(Entry.readFrom(in));
    }
    return entries;
  }

  /** The peer entered a term or voted in it. */
  record TermAndVote(HardState state) implements LogRecord {
    private static final int KIND = 1;

    @Override
    public void writeTo(BinaryWriter out) {
      state.writeTo(out.u8(KIND));
    }
  }

  /** The peer appended these entries; they follow the last entry without a gap. */
  record Appended(List<Entry> entries) implements LogRecord {
    private static final int KIND = 2;

    public Appended {
      entries = List.copyOf(entries);
    }

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).i32(entries.size());
      for (Entry entry : entries) {
        entry.writeTo(out);
      }
    }

    @Override
    public int encodedSize() {
      int size = Byte.BYTES + Integer.BYTES;
      for (Entry entry : entries) {
        size = Math.addExact(size, entry.encodedSize());
      }
      return size;
    }
  }

  /**
   * The peer removed all entries from {@code fromIndex} on, because they conflicted with those of a
   * leader (§5.3).
   */
  record Truncated(long fromIndex) implements LogRecord {
    private static final int KIND = 3;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).i64(fromIndex);
    }
  }

  /** The peer no longer needs the entries up to the mark: the state machine has them (§7). */
  record CompactedTo(SnapshotMark mark) implements LogRecord {
    private static final int KIND = 4;

    @Override
    public void writeTo(BinaryWriter out) {
      mark.writeTo(out.u8(KIND));
    }
  }

  /** The peer replaced its whole log with a leader's snapshot (§7). */
  record SnapshotInstalled(SnapshotMark mark) implements LogRecord {
    private static final int KIND = 5;

    @Override
    public void writeTo(BinaryWriter out) {
      mark.writeTo(out.u8(KIND));
    }
  }
}
