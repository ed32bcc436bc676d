package dev.mesh.persistence.machine.journal;

import dev.mesh.persistence.machine.journal.JournalAnswer.Status;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.UUID;

/**
 * The journal's metadata about one persistent actor: which writer may append, and where the events
 * end. All rules of {@link JournalMachine} look at this state only, so that applying a command
 * never reads an event. Used by the machine's thread.
 */
final class ActorState {
  private static final UUID NONE = new UUID(0, 0);

  /**
   * The current epoch. Each {@link JournalCommand.Claim} raises it by 1 and so fences earlier
   * writers.
   */
  long epoch;

  /** The nonce of the last claim, or of the last write of a durable state. */
  UUID nonce = NONE;

  /** The nonce before the last one. */
  UUID previousNonce = NONE;

  /** The actor incarnation that has written in this epoch; empty if none has. */
  String writer = "";

  /** The sequence number of the last event that was ever appended. Never decreases. */
  long highestSeqNr;

  /** All events up to this sequence number are deleted. At most {@link #highestSeqNr}. */
  long deletedTo;

  /**
   * The first sequence number of the oldest run (the events of one append) that is still in the
   * {@link CommitOrder}.
   */
  long firstRun = 1;

  /** The first sequence number of the last append, which ended at {@link #highestSeqNr}. */
  long lastFirstSeqNr;

  /** The checksum of the last append. */
  int lastChecksum;

  /** The snapshot of the actor's most recent save, finished or not. */
  SnapshotKey save = new SnapshotKey(0, NONE);

  /** The number of stored parts of {@link #save}. */
  int nextPart;

  /** The total number of parts of {@link #save}. The snapshot is complete when all are stored. */
  int parts;

  JournalAnswer answer(Status status) {
    return new JournalAnswer(status, epoch, highestSeqNr, deletedTo);
  }

  Bytes encode() {
    BinaryWriter out = new BinaryWriter(160 + writer.length());
    out.i64(epoch).uuid(nonce).uuid(previousNonce).text(writer);
    out.i64(highestSeqNr).i64(deletedTo).i64(firstRun).i64(lastFirstSeqNr).i32(lastChecksum);
    save.writeTo(out);
    return out.i32(nextPart).i32(parts).done();
  }

  static ActorState decode(Bytes stored) {
    BinaryReader in = new BinaryReader(stored);
    ActorState state = new ActorState();
    state.epoch = in.i64();
    state.nonce = in.uuid();
    state.previousNonce = in.uuid();
    state.writer = in.text();
    state.highestSeqNr = in.i64();
    state.deletedTo = in.i64();
    state.firstRun = in.i64();
    state.lastFirstSeqNr = in.i64();
    state.lastChecksum = in.i32();
    state.save = SnapshotKey.readFrom(in);
    state.nextPart = in.i32();
    state.parts = in.i32();
    in.end();
    return state;
  }

  /**
   * Decodes a stored state. {@code stored} is null if there was never a {@link
   * JournalCommand.Claim} for the actor.
   */
  static ActorState ofStored(Bytes stored) {
    return stored == null ? new ActorState() : decode(stored);
  }
}
