package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;

/**
 * A fact that a replica must remember after a crash. A record replaces any earlier record with the
 * same kind and sequence number. Writing a {@link Kind#STABLE} record deletes all records with
 * lower sequence numbers.
 *
 * @param sequence {@link #PERMANENT} for a record that no checkpoint deletes
 */
public record DiskRecord(Kind kind, long sequence, Bytes content) {
  static final long PERMANENT = Long.MAX_VALUE;

  /** Marks a replica that must never run again, and deletes its log and its snapshots. */
  public static final DiskRecord TOMBSTONE = new DiskRecord(Kind.STABLE, PERMANENT, Bytes.EMPTY);

  /**
   * The kinds of records. Their order is part of the binary form. Records are restored in this
   * order.
   */
  public enum Kind {
    /** The current view, and the view that the replica wants to change to. */
    VIEW,
    VIEW_CHANGE,
    NEW_VIEW,
    /** The replica has recovered from the loss of its former disk. */
    RECOVERED,
    SNAPSHOT,
    STABLE,
    PRE_PREPARE,
    PREPARED
  }

  static DiskRecord of(Kind kind, long sequence, PbftMessage message) {
    return new DiskRecord(kind, sequence, PbftCodec.encode(message));
  }

  <M extends PbftMessage> M as(Class<M> type) {
    return type.cast(PbftCodec.decode(content));
  }
}
