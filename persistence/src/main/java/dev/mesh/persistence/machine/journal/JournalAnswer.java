package dev.mesh.persistence.machine.journal;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * The answer to a {@link JournalCommand}: its outcome and the resulting state of the persistent
 * actor.
 *
 * @param epoch the epoch that began with the last {@link JournalCommand.Claim}
 * @param highestSeqNr the sequence number of the last event that was ever appended; 0 if there is
 *     none
 * @param deletedTo the sequence number up to which all events are deleted; 0 if no event is deleted
 */
public record JournalAnswer(Status status, long epoch, long highestSeqNr, long deletedTo) {
  /** The outcome of a command. Do not reorder the constants: they are encoded by position. */
  public enum Status {
    /** The command was applied, now or when it was first committed. */
    DONE,
    /**
     * A later recovery has taken over the persistence id with a {@link JournalCommand.Claim}, or
     * another actor writes with the same id.
     */
    FENCED,
    /** Other events already have these sequence numbers. */
    CONFLICT,
    /** An earlier event or snapshot part is missing. */
    GAP,
    /** A checksum is wrong, an append has no events, or a persistence id or tag is too long. */
    DAMAGED
  }

  Bytes encode() {
    return new BinaryWriter(1 + 3 * Long.BYTES)
        .constant(status)
        .i64(epoch)
        .i64(highestSeqNr)
        .i64(deletedTo)
        .done();
  }

  public static JournalAnswer decode(Bytes answer) {
    BinaryReader in = new BinaryReader(answer);
    return new JournalAnswer(in.constant(Status.values()), in.i64(), in.i64(), in.i64());
  }
}
