package dev.mesh.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.groups.calls.CommandBatch;
import dev.mesh.persistence.machine.CompositeMachine;
import dev.mesh.persistence.machine.journal.JournalMachine;
import dev.mesh.persistence.replicated.EventRow;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.apache.pekko.persistence.serialization.MessageFormats;

/**
 * A group with a part of the replicated journal and of the shared memory, in a {@link Draft}. The
 * rows and commands of the journal and of the clients' sessions have the same form as in format 2.
 * {@link OldMemory} converts the rest.
 */
final class SlicedGroup implements Journal {
  private static final byte ACTOR = 1;
  private static final byte EVENT = 2;
  private static final byte SNAPSHOT = 3;
  private static final byte SNAPSHOT_PART = 4;
  private static final byte RUN = 5;
  private static final byte COMMITTED = 6;
  private static final byte LAST_COMMITTED = 7;
  private static final byte SESSION = 0x21;
  private static final byte LAST_SESSION = 0x22;

  private static final byte[] UNCHANGED = {
    ACTOR, EVENT, SNAPSHOT, SNAPSHOT_PART, RUN, COMMITTED, LAST_COMMITTED, SESSION, LAST_SESSION
  };

  private final GroupWriter rows;

  private SlicedGroup(GroupWriter rows) {
    this.rows = rows;
  }

  /** Copies a replica's state, and applies the entries that follow the state. */
  static SlicedGroup copy(OldReplica from, Store to) {
    GroupWriter stored = new GroupWriter(to, from.group(), from.stored().index());
    for (byte kind : UNCHANGED) {
      from.scan(new byte[] {kind}, stored::put);
    }
    OldMemory.copy(from, stored);
    stored.flush();
    CompositeMachine machine =
        CompositeMachine.open(
            to, from.group(), Runnable::run, List.of(JournalMachine::new, OldMemory::new));
    for (Entry entry : from.unapplied()) {
      Draft.checkSpace(to);
      if (entry.type() == EntryType.COMMANDS) {
        machine.apply(entry.index(), CommandBatch.split(entry.payload()));
      } else {
        machine.advance(entry.index());
      }
      machine.whenWritable().toCompletableFuture().join();
    }
    to.writeNow(new Batch());
    return new SlicedGroup(new GroupWriter(to, from.group(), from.lastIndex()));
  }

  /** Counts the group's values, persistent actors, events and snapshots. */
  void count(Summary summary) {
    rows.scan(
        new byte[] {OldMemory.ENTRY},
        (key, row) -> summary.addValue(Rows.nameIn(key), OldMemory.keyIn(key)));
    rows.scan(new byte[] {ACTOR}, (key, row) -> summary.add(Summary.Count.ACTORS, 1));
    rows.scan(new byte[] {EVENT}, (key, row) -> summary.add(Summary.Count.EVENTS, row.at(0)));
    rows.scan(new byte[] {SNAPSHOT}, (key, row) -> summary.add(Summary.Count.SNAPSHOTS, 1));
  }

  /** Returns whether an actor has ever recovered from this journal. */
  boolean knows(String persistenceId) {
    boolean[] known = {false};
    byte[] actor = actorKey(persistenceId);
    rows.scan(actor, (key, row) -> known[0] |= key.length == actor.length);
    return known[0];
  }

  /** Deletes all that the journal has of an actor, so that no query meets its events. */
  void remove(String persistenceId) {
    rows.scan(
        Rows.ofActor(RUN, persistenceId),
        (key, run) -> {
          BinaryReader in = new BinaryReader(run);
          long lastNumber = in.i64() + in.i32() - 1;
          rows.changes(0)
              .delete(
                  ByteBuffer.allocate(1 + Long.BYTES).put(COMMITTED).putLong(lastNumber).array());
        });
    for (byte kind : new byte[] {EVENT, SNAPSHOT, SNAPSHOT_PART, RUN}) {
      byte[] first = Rows.ofActor(kind, persistenceId);
      rows.changes(0).deleteRange(first, Rows.after(first));
    }
    rows.changes(0).delete(actorKey(persistenceId));
    rows.flush();
  }

  private static byte[] actorKey(String persistenceId) {
    byte[] id = persistenceId.getBytes(UTF_8);
    return ByteBuffer.allocate(1 + id.length).put(ACTOR).put(id).array();
  }

  @Override
  public long lastEvent(String persistenceId) {
    return Journal.lastSeqNr(rows, Rows.ofActor(EVENT, persistenceId));
  }

  @Override
  public void replay(String persistenceId, ObjLongConsumer<Serialized> visitor) {
    rows.scan(
        Rows.ofActor(EVENT, persistenceId),
        (key, row) -> {
          if (row.at(0) != 0) { // otherwise a placeholder for a rejected event
            visitor.accept(unwrapEvent(EventRow.event(row)), Rows.seqNrIn(key));
          }
        });
  }

  private static Serialized unwrapEvent(byte[] envelope) {
    try {
      MessageFormats.PersistentPayload event =
          MessageFormats.PersistentMessage.parseFrom(envelope).getPayload();
      return new Serialized(
          event.getPayloadManifest().toStringUtf8(), Bytes.wrap(event.getPayload().toByteArray()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public long lastSnapshot(String persistenceId) {
    return Journal.lastSeqNr(rows, Rows.ofActor(SNAPSHOT, persistenceId));
  }

  @Override
  public Serialized snapshot(String persistenceId, long seqNr) {
    // The key of the complete snapshot names its save. An unfinished save may have left parts, too.
    byte[][] save = {new byte[0]};
    rows.scan(Rows.ofActor(SNAPSHOT, persistenceId, seqNr), (key, row) -> save[0] = key);
    save[0][0] = SNAPSHOT_PART;
    BinaryReader in = new BinaryReader(Journal.join(rows, save[0]));
    in.u8(); // format
    return unwrapSnapshot(in.bytes());
  }

  /** Opens Pekko's envelope: the header's length, the serializer's id, the manifest, the value. */
  private static Serialized unwrapSnapshot(Bytes envelope) {
    int manifest = 2 * Integer.BYTES;
    int value = Integer.BYTES + envelope.buffer().order(ByteOrder.LITTLE_ENDIAN).getInt();
    return new Serialized(
        envelope.slice(manifest, value - manifest).asUtf8(),
        envelope.slice(value, envelope.length() - value));
  }
}
