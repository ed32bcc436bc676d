package dev.mesh.persistence.machine.journal;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.persistence.typed.PersistenceId;

/**
 * A query of the journal, answered by one replica. Long answers are read in pages. A page stays
 * within the query's limit, but always includes the first item, however large it is.
 */
public sealed interface JournalQuery {
  /** The first byte of each query: {@code MachinePart} number 0, format version 1. */
  int FORMAT = JournalCommand.FORMAT;

  /** Writes kind and fields. */
  void writeTo(BinaryWriter out);

  default Bytes encode() {
    BinaryWriter out = new BinaryWriter(128).u8(FORMAT);
    writeTo(out);
    return out.done();
  }

  /**
   * Reads the state of a persistent actor. The answer is a {@link JournalAnswer}; all its numbers
   * are 0 if there was never a {@link JournalCommand.Claim} for the actor.
   */
  record State(String persistenceId) implements JournalQuery {
    static final int KIND = 1;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(persistenceId);
    }
  }

  /**
   * Reads the events from {@code fromSeqNr} to {@code toSeqNr}. The answer is an {@link
   * EventsPage}.
   */
  record Replay(String persistenceId, long fromSeqNr, long toSeqNr, int maxBytes)
      implements JournalQuery {
    static final int KIND = 2;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(persistenceId).i64(fromSeqNr).i64(toSeqNr).i32(maxBytes);
    }
  }

  /** Lists the newest {@code limit} matching snapshots. The answer is a {@link SnapshotsPage}. */
  record Snapshots(
      String persistenceId,
      long minSeqNr,
      long maxSeqNr,
      long minTimestamp,
      long maxTimestamp,
      int limit)
      implements JournalQuery {
    static final int KIND = 3;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(persistenceId).i64(minSeqNr).i64(maxSeqNr);
      out.i64(minTimestamp).i64(maxTimestamp).i32(limit);
    }

    boolean matches(long seqNr, long timestamp) {
      return seqNr >= minSeqNr
          && seqNr <= maxSeqNr
          && timestamp >= minTimestamp
          && timestamp <= maxTimestamp;
    }
  }

  /** Reads a part of a snapshot. The answer is its bytes, or no bytes if it does not exist. */
  record SnapshotPart(String persistenceId, SnapshotKey key, int part) implements JournalQuery {
    static final int KIND = 4;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(persistenceId);
      key.writeTo(out);
      out.i32(part);
    }
  }

  /**
   * Lists the persistence ids that have ever had an event, starting after the id {@code after}. The
   * answer is an {@link IdsPage}.
   */
  record PersistenceIds(String after, int limit) implements JournalQuery {
    static final int KIND = 5;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(after).i32(limit);
    }
  }

  /**
   * Reads the events of an entity type and a range of slices, in the order in which the group has
   * committed them. The answer is a {@link SlicesPage}.
   *
   * @param entityType with the prefix of {@link StateNames}, it selects durable states
   * @param after the commit number of the last known event; 0 to begin with the first
   */
  record Slices(String entityType, int minSlice, int maxSlice, long after, int maxBytes)
      implements JournalQuery {
    static final int KIND = 6;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(entityType).i32(minSlice).i32(maxSlice).i64(after).i32(maxBytes);
    }

    boolean matches(String storedId) {
      String persistenceId = StateNames.original(storedId);
      int slice = dev.mesh.persistence.Slices.sliceOf(persistenceId);
      return slice >= minSlice
          && slice <= maxSlice
          && StateNames.isOfState(storedId) == StateNames.isOfState(entityType)
          && PersistenceId.extractEntityType(persistenceId).equals(StateNames.original(entityType));
    }
  }

  /**
   * Reads the events with a tag, in the order in which the group has committed them. The answer is
   * a {@link SlicesPage}.
   *
   * @param tag with the prefix of {@link StateNames}, it selects durable states
   * @param after the commit number of the last known event; 0 to begin with the first
   */
  record Tagged(String tag, long after, int maxBytes) implements JournalQuery {
    static final int KIND = 7;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(tag).i64(after).i32(maxBytes);
    }
  }

  public static JournalQuery decode(Bytes query) {
    BinaryReader in = new BinaryReader(query);
    int format = in.u8();
    int kind = in.u8();
    if (format == FORMAT && kind == State.KIND) {
      return new State(in.text());
    } else if (format == FORMAT && kind == Replay.KIND) {
      return new Replay(in.text(), in.i64(), in.i64(), in.i32());
    } else if (format == FORMAT && kind == Snapshots.KIND) {
      return new Snapshots(in.text(), in.i64(), in.i64(), in.i64(), in.i64(), in.i32());
    } else if (format == FORMAT && kind == SnapshotPart.KIND) {
      return new SnapshotPart(in.text(), SnapshotKey.readFrom(in), in.i32());
    } else if (format == FORMAT && kind == PersistenceIds.KIND) {
      return new PersistenceIds(in.text(), in.i32());
    } else if (format == FORMAT && kind == Slices.KIND) {
      return new Slices(in.text(), in.i32(), in.i32(), in.i64(), in.i32());
    } else if (format == FORMAT && kind == Tagged.KIND) {
      return new Tagged(in.text(), in.i64(), in.i32());
    }
    throw new BinaryReader.MalformedException(
        "a journal query has the unknown format %s and kind %s".formatted(format, kind));
  }

  /**
   * Events in the order of their sequence numbers.
   *
   * @param deletedTo the sequence number up to which all events are deleted
   * @param highestSeqNr the sequence number of the last event that was ever appended
   * @param firstSeqNr the sequence number of the first row; the others follow without a gap
   * @param rows the stored events, see {@code EventRow} in {@code persistence.replicated}
   */
  record EventsPage(long deletedTo, long highestSeqNr, long firstSeqNr, List<Bytes> rows) {
    Bytes encode() {
      int size = 64;
      for (Bytes row : rows) {
        size += Integer.BYTES + row.length();
      }
      BinaryWriter out = new BinaryWriter(size).i64(deletedTo).i64(highestSeqNr).i64(firstSeqNr);
      return out.list(rows, (row, to) -> to.bytes(row)).done();
    }

    public static EventsPage decode(Bytes page) {
      BinaryReader in = new BinaryReader(page);
      return new EventsPage(in.i64(), in.i64(), in.i64(), in.list(BinaryReader::bytes));
    }
  }

  /**
   * An event with its commit number.
   *
   * @param number the commit number: the event's position among all events that the group has
   *     committed, counted from 1
   * @param row the stored event, see {@link EventsPage}
   */
  record CommittedEvent(long number, String persistenceId, long seqNr, Bytes row) {}

  /**
   * Events in the order of their commit numbers.
   *
   * @param through a commit number; all matching events up to this number are in this page or an
   *     earlier page
   * @param last the number of the last event that the group has committed
   * @param restoredTo the last commit number of a restored backup, if the query began after an
   *     event that this backup lacks. The page is then empty
   */
  record SlicesPage(
      long through, long last, List<CommittedEvent> events, Optional<Long> restoredTo) {
    Bytes encode() {
      int size = 64;
      for (CommittedEvent event : events) {
        size += 64 + event.persistenceId().length() + event.row().length();
      }
      BinaryWriter out = new BinaryWriter(size).i64(through).i64(last).i32(events.size());
      for (CommittedEvent event : events) {
        out.i64(event.number()).text(event.persistenceId()).i64(event.seqNr()).bytes(event.row());
      }
      return out.optional(restoredTo, (number, to) -> to.i64(number)).done();
    }

    public static SlicesPage decode(Bytes page) {
      BinaryReader in = new BinaryReader(page);
      return new SlicesPage(
          in.i64(),
          in.i64(),
          in.list(it -> new CommittedEvent(it.i64(), it.text(), it.i64(), it.bytes())),
          in.optional(BinaryReader::i64));
    }
  }

  /** A complete snapshot. */
  record SnapshotInfo(SnapshotKey key, long timestamp, int parts) {}

  /** Snapshots, oldest first. */
  record SnapshotsPage(List<SnapshotInfo> snapshots) {
    Bytes encode() {
      BinaryWriter out = new BinaryWriter(64 * (1 + snapshots.size())).i32(snapshots.size());
      for (SnapshotInfo info : snapshots) {
        info.key().writeTo(out);
        out.i64(info.timestamp()).i32(info.parts());
      }
      return out.done();
    }

    public static SnapshotsPage decode(Bytes page) {
      BinaryReader in = new BinaryReader(page);
      return new SnapshotsPage(
          in.list(it -> new SnapshotInfo(SnapshotKey.readFrom(it), it.i64(), it.i32())));
    }
  }

  /** Persistence ids, sorted. */
  record IdsPage(List<String> ids) {
    Bytes encode() {
      return new BinaryWriter(64 * (1 + ids.size())).texts(ids).done();
    }

    public static IdsPage decode(Bytes page) {
      return new IdsPage(new BinaryReader(page).texts());
    }
  }
}
