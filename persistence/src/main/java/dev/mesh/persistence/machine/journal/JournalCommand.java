package dev.mesh.persistence.machine.journal;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.UnreadableCommandException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * A change of the journal, answered with a {@link JournalAnswer}. A command may be committed more
 * than once: a repetition changes nothing and gets the same answer. This guarantee ends once
 * another command of the same kind is applied for the same persistence id.
 *
 * <p>The encoding is one byte for the {@code MachinePart} number and the format version, one byte
 * for the kind of command, and then the fields in order.
 */
public sealed interface JournalCommand {
  /** The first byte of each command: machine part 0, format version 1. */
  int FORMAT = 1;

  String persistenceId();

  /** Writes kind and fields. */
  void writeTo(BinaryWriter out);

  /** Returns the approximate size in bytes. */
  default int size() {
    return 128 + persistenceId().length();
  }

  default Bytes encode() {
    BinaryWriter out = new BinaryWriter(size()).u8(FORMAT);
    writeTo(out);
    return out.done();
  }

  /**
   * Begins the next epoch of a persistent actor. Commands that carry an earlier epoch are refused
   * from now on, so earlier writers are fenced.
   *
   * @param nonce identifies the claim; a retry of the claim has the same nonce
   * @param seenEpoch the epoch that the claimer has read. In any other epoch the claim is refused,
   *     so a claim that arrives late does not fence a newer writer
   */
  record Claim(String persistenceId, UUID nonce, long seenEpoch) implements JournalCommand {
    static final int KIND = 6;

    /** The kind of claims without an epoch, which the logs of data format 4 hold. */
    static final int UNCONDITIONAL_KIND = 1;

    /** The {@link #seenEpoch} of such a claim. */
    static final long ANY_EPOCH = -1;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(persistenceId).uuid(nonce).i64(seenEpoch);
    }
  }

  /**
   * Appends all the events, or none of them.
   *
   * @param epoch the epoch that began with the writer's {@link Claim}
   * @param writer identifies the incarnation of the persistent actor
   * @param firstSeqNr the sequence number of the first event; the others follow without a gap
   * @param checksum see {@link #checksumOf}
   * @param events at least one
   * @param tags the tags of these events
   */
  record Append(
      String persistenceId,
      long epoch,
      String writer,
      long firstSeqNr,
      int checksum,
      List<Bytes> events,
      List<EventTag> tags)
      implements JournalCommand {
    static final int KIND = 2;

    /** The kind of an append with tags, which follow the events. */
    static final int TAGGED_KIND = 7;

    public Append {
      for (EventTag tag : tags) {
        if (tag.position() < 0 || tag.position() >= events.size()) {
          throw new MalformedException(
              "an append of %s events has no event %s".formatted(events.size(), tag.position()));
        }
      }
    }

    public static Append of(
        String persistenceId,
        long epoch,
        String writer,
        long firstSeqNr,
        List<Bytes> events,
        List<EventTag> tags) {
      return new Append(persistenceId, epoch, writer, firstSeqNr, checksumOf(events), events, tags);
    }

    /** Returns the CRC-32C of the events and their lengths. */
    static int checksumOf(List<Bytes> events) {
      CRC32C crc = new CRC32C();
      ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);
      for (Bytes event : events) {
        crc.update(length.putInt(0, event.length()).rewind());
        crc.update(event.buffer());
      }
      return (int) crc.getValue();
    }

    @Override
    public int size() {
      int size = JournalCommand.super.size() + writer.length();
      for (Bytes event : events) {
        size += Integer.BYTES + event.length();
      }
      for (EventTag tag : tags) {
        size += 2 * Integer.BYTES + tag.name().length();
      }
      return size;
    }

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(tags.isEmpty() ? KIND : TAGGED_KIND);
      out.text(persistenceId).i64(epoch).text(writer).i64(firstSeqNr).i32(checksum);
      out.i32(events.size());
      events.forEach(out::bytes);
      if (!tags.isEmpty()) {
        out.list(tags, EventTag::writeTo);
      }
    }
  }

  /**
   * Replaces a durable state with its next revision, see {@link StateNames}. The names in this
   * command have no prefix.
   *
   * @param revision the new revision; it must be the stored revision plus 1
   * @param nonce identifies the write; a retry of the write has the same nonce
   * @param row the new state, or the mark of a deleted state
   * @param tag the new tag, or "" for no tag; if absent, the state keeps its tag
   */
  record ReplaceState(
      String persistenceId, long revision, UUID nonce, Bytes row, Optional<String> tag)
      implements JournalCommand {
    static final int KIND = 8;

    @Override
    public int size() {
      return JournalCommand.super.size() + row.length();
    }

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(persistenceId).i64(revision).uuid(nonce).bytes(row).optionalText(tag);
    }
  }

  /**
   * Deletes the events up to {@code toSeqNr}, which may be greater than the last sequence number.
   * Later events do not reuse deleted sequence numbers.
   */
  record DeleteTo(String persistenceId, long epoch, long toSeqNr) implements JournalCommand {
    static final int KIND = 3;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(persistenceId).i64(epoch).i64(toSeqNr);
    }
  }

  /**
   * Stores one part of a snapshot. Parts must come in order. With its last part the snapshot
   * becomes visible and replaces any other snapshot with the same sequence number. The next save
   * deletes the parts of an unfinished snapshot.
   *
   * @param part the number of this part, counted from 0
   * @param of the total number of parts
   * @param checksum the CRC-32C of the bytes
   */
  record SaveSnapshotPart(
      String persistenceId,
      long epoch,
      SnapshotKey key,
      long timestamp,
      int part,
      int of,
      int checksum,
      Bytes bytes)
      implements JournalCommand {
    static final int KIND = 4;

    public SaveSnapshotPart {
      if (part < 0 || part >= of) {
        throw new MalformedException("a snapshot of %s parts has no part %s".formatted(of, part));
      }
    }

    public static int checksumOf(Bytes bytes) {
      CRC32C crc = new CRC32C();
      crc.update(bytes.buffer());
      return (int) crc.getValue();
    }

    @Override
    public int size() {
      return JournalCommand.super.size() + bytes.length();
    }

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(persistenceId).i64(epoch);
      key.writeTo(out);
      out.i64(timestamp).i32(part).i32(of).i32(checksum).bytes(bytes);
    }
  }

  /** Deletes snapshots. Those that do not exist are ignored. */
  record DeleteSnapshots(String persistenceId, long epoch, List<SnapshotKey> keys)
      implements JournalCommand {
    static final int KIND = 5;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(persistenceId).i64(epoch).list(keys, SnapshotKey::writeTo);
    }
  }

  /**
   * Makes all later commit numbers higher than {@code floor}. This command is used after a restore
   * or a forget, and belongs to no persistence id.
   */
  record RaiseNumbers(long floor) implements JournalCommand {
    static final int KIND = 9;

    @Override
    public String persistenceId() {
      return "";
    }

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).i64(floor);
    }
  }

  /**
   * Decodes a command.
   *
   * @throws MalformedException if bytes are missing or left over
   * @throws UnreadableCommandException if this build does not know the format or kind
   */
  static JournalCommand decode(Bytes command) {
    BinaryReader in = new BinaryReader(command);
    int format = in.u8();
    if (format != FORMAT) {
      throw unknown("format " + format);
    }
    JournalCommand decoded = decode(in.u8(), in);
    in.end();
    return decoded;
  }

  private static JournalCommand decode(int kind, BinaryReader in) {
    return switch (kind) {
      case Claim.KIND -> new Claim(in.text(), in.uuid(), in.i64());
      case Claim.UNCONDITIONAL_KIND -> new Claim(in.text(), in.uuid(), Claim.ANY_EPOCH);
      case Append.KIND, Append.TAGGED_KIND ->
          new Append(
              in.text(),
              in.i64(),
              in.text(),
              in.i64(),
              in.i32(),
              in.list(BinaryReader::bytes),
              kind == Append.KIND ? List.of() : in.list(EventTag::readFrom));
      case ReplaceState.KIND ->
          new ReplaceState(in.text(), in.i64(), in.uuid(), in.bytes(), in.optionalText());
      case DeleteTo.KIND -> new DeleteTo(in.text(), in.i64(), in.i64());
      case SaveSnapshotPart.KIND ->
          new SaveSnapshotPart(
              in.text(),
              in.i64(),
              SnapshotKey.readFrom(in),
              in.i64(),
              in.i32(),
              in.i32(),
              in.i32(),
              in.bytes());
      case DeleteSnapshots.KIND ->
          new DeleteSnapshots(in.text(), in.i64(), in.list(SnapshotKey::readFrom));
      case RaiseNumbers.KIND -> new RaiseNumbers(in.i64());
      default -> throw unknown("kind " + kind);
    };
  }

  private static UnreadableCommandException unknown(String what) {
    return new UnreadableCommandException("a command of the journal has the unknown " + what);
  }
}
