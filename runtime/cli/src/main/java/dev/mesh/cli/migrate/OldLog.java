package dev.mesh.cli.migrate;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mesh.persistence.store.Keyspace;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.HardState;
import dev.mesh.protocols.raft.log.LogRecord;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.Recovery;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads a Raft log of format 2 as today's {@link LogRecord}s. The log consists of numbered batches
 * of records, and a head that says which batches a compaction has dropped.
 */
final class OldLog {
  private static final byte HEAD = 'H';
  private static final byte BATCH = 'B';

  /** Each value begins with the ids of the mesh and the group. */
  private static final int PREFIX_BYTES = 16 + Short.BYTES;

  private final Recovery recovery;
  private long nextBatch = 1;
  private long compactedTo;

  /** Whether records before the compaction point are still being skipped. */
  private boolean atFront;

  private OldLog(Membership founders) {
    this.recovery = new Recovery(founders);
  }

  /**
   * Replays the log of a group.
   *
   * @param founders the members with which the log began
   */
  static Recovery read(OldFolder folder, GroupId group, Membership founders) {
    OldLog log = new OldLog(founders);
    folder.get(Keyspace.LOGS, key(HEAD, group)).ifPresent(log::readHead);
    folder.scan(Keyspace.LOGS, key(BATCH, group), log::readBatch);
    if (log.atFront) {
      throw log.gap();
    }
    return log.recovery;
  }

  private static byte[] key(byte kind, GroupId group) {
    return ByteBuffer.allocate(1 + Short.BYTES).put(kind).putShort((short) group.value()).array();
  }

  private void readHead(Bytes value) {
    BinaryReader in = withoutPrefix(value);
    nextBatch = in.i64();
    compactedTo = in.i64();
    atFront = nextBatch > 1;
  }

  private void readBatch(byte[] key, Bytes value) {
    if (ByteBuffer.wrap(key).getLong(key.length - Long.BYTES) != nextBatch) {
      throw gap();
    }
    nextBatch++;
    for (LogRecord record : withoutPrefix(value).list(OldLog::readRecord)) {
      atFront = atFront && !isFirstNeeded(record);
      if (!atFront) {
        recovery.add(record);
      }
    }
  }

  private boolean isFirstNeeded(LogRecord record) {
    if (record instanceof LogRecord.Appended it) {
      return it.entries().stream().anyMatch(entry -> entry.index() > compactedTo);
    } else if (record instanceof LogRecord.CompactedTo it) {
      return it.mark().index() == compactedTo;
    }
    return record instanceof LogRecord.SnapshotInstalled it && it.mark().index() == compactedTo;
  }

  private IllegalStateException gap() {
    return new IllegalStateException("batch %d of a Raft log is missing".formatted(nextBatch));
  }

  private static BinaryReader withoutPrefix(Bytes value) {
    return new BinaryReader(value.slice(PREFIX_BYTES, value.length() - PREFIX_BYTES));
  }

  private static LogRecord readRecord(BinaryReader in) {
    int kind = in.u8();
    return switch (kind) {
      case 1 ->
          new LogRecord.TermAndVote(
              new HardState(in.i64(), in.u8() == 0 ? Optional.empty() : Optional.of(readPeer(in))));
      case 2 -> new LogRecord.Appended(in.list(OldLog::readEntry));
      case 3 -> new LogRecord.Truncated(in.i64());
      case 4 -> new LogRecord.CompactedTo(readMark(in));
      case 5 -> new LogRecord.SnapshotInstalled(readMark(in));
      default -> throw new IllegalStateException("a log record has the unknown kind " + kind);
    };
  }

  private static Entry readEntry(BinaryReader in) {
    long index = in.i64();
    long term = in.i64();
    EntryType type = EntryType.of((byte) in.u8());
    Bytes payload = in.bytes();
    return new Entry(
        index,
        term,
        type,
        type == EntryType.CONFIGURATION ? readMembers(payload).toBytes() : payload);
  }

  /** Reads members as the log's entries, the directory and the list of replicas have them. */
  static Membership readMembers(Bytes stored) {
    BinaryReader in = new BinaryReader(stored);
    in.u8(); // format
    return new Membership(
        in.list(it -> new PeerId(it.text())), in.list(it -> new PeerId(it.text())));
  }

  /** Reads the mark that is stored beside an installed snapshot. */
  static SnapshotMark readLabel(Bytes label) {
    BinaryReader in = new BinaryReader(label);
    in.u8(); // format
    return new SnapshotMark(
        in.i64(), in.i64(), new Membership(readPeers(in.u8(), in), readPeers(in.u8(), in)));
  }

  private static SnapshotMark readMark(BinaryReader in) {
    return new SnapshotMark(
        in.i64(), in.i64(), new Membership(readPeers(u16(in), in), readPeers(u16(in), in)));
  }

  private static int u16(BinaryReader in) {
    return (in.u8() << Byte.SIZE) | in.u8();
  }

  private static List<PeerId> readPeers(int count, BinaryReader in) {
    List<PeerId> peers = new ArrayList<>();
    while (peers.size() < count) {
      peers.add(readPeer(in));
    }
    return peers;
  }

  private static PeerId readPeer(BinaryReader in) {
    byte[] ascii = new byte[in.u8()];
    for (int i = 0; i < ascii.length; i++) {
      ascii[i] = (byte) in.u8();
    }
    return new PeerId(new String(ascii, US_ASCII));
  }
}
