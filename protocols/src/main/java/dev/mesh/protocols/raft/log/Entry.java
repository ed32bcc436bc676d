package dev.mesh.protocols.raft.log;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * One entry of the replicated log (§5.3). Two entries with the same index and term are equal, and
 * so are all entries before them (log matching property).
 *
 * @param index the entry's place in the log, from 1 on
 * @param term the term of the leader that created the entry, from 1 on
 * @param payload commands of clients, which Raft does not look at; the bytes of a {@link
 *     Membership} for {@link EntryType#CONFIGURATION}; empty for {@link EntryType#NO_OP}
 */
public record Entry(long index, long term, EntryType type, Bytes payload) {
  /** The size of an entry without its payload, in memory or on the wire: about 32 bytes. */
  public static final int OVERHEAD = 32;

  private static final int FIXED_FIELDS = 2 * Long.BYTES + Byte.BYTES + Integer.BYTES;

  public Entry {
    if (index < 1 || term < 1) {
      throw new IllegalArgumentException(
          "entry %d of term %d is not valid; both begin at 1".formatted(index, term));
    }
  }

  /** Returns the entry's size in bytes. All size limits for logs and messages use this value. */
  public int size() {
    return OVERHEAD + payload.length();
  }

  /** Returns exactly how many bytes {@link #writeTo} writes. */
  int encodedSize() {
    return FIXED_FIELDS + payload.length();
  }

  /** Writes the entry as it is on disk and on the wire. */
  public void writeTo(BinaryWriter out) {
    out.i64(index).i64(term).u8(type.code()).bytes(payload);
  }

  /** Reads an entry. Its payload is a slice of the source, not a copy. */
  public static Entry readFrom(BinaryReader in) {
    return new Entry(in.i64(), in.i64(), EntryType.of((byte) in.u8()), in.bytes());
  }
}
