package dev.mesh.groups.link;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.raft.Message;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes and reads Raft messages: one byte for the type, then the message's fields in the order of
 * their declaration. The payload of an entry is copied once when it is sent and never when it is
 * received. Stateless.
 */
final class RaftCodec {
  private static final int PRE_VOTE_REQUEST = 1;
  private static final int PRE_VOTE_RESPONSE = 2;
  private static final int VOTE_REQUEST = 3;
  private static final int VOTE_RESPONSE = 4;
  private static final int APPEND_ENTRIES = 5;
  private static final int APPEND_ACCEPTED = 6;
  private static final int APPEND_REJECTED = 7;
  private static final int INSTALL_SNAPSHOT = 8;
  private static final int SNAPSHOT_PROGRESS = 9;
  private static final int TIMEOUT_NOW = 10;
  private static final int SHORT_HEARTBEAT = 11;
  private static final int SHORT_HEARTBEAT_RESPONSE = 12;

  /**
   * An upper bound, in bytes, for the fixed fields of a message. Also used as the bound for one
   * encoded member of a group.
   */
  private static final int FIXED = 256;

  private RaftCodec() {}

  /** Returns an upper bound of the bytes that {@link #write} writes. */
  static int sizeOf(Message message) {
    return switch (message) {
      case Message.AppendEntries append -> {
        int size = FIXED;
        for (Entry entry : append.entries()) {
          size += entry.size();
        }
        yield size;
      }
      case Message.InstallSnapshot install ->
          FIXED + sizeOf(install.mark()) + install.chunk().length();
      case Message.SnapshotProgress progress -> FIXED + sizeOf(progress.mark());
      default -> FIXED;
    };
  }

  private static int sizeOf(SnapshotMark mark) {
    return FIXED * (1 + mark.membership().members().size());
  }

  static void write(BinaryWriter out, Message message) {
    switch (message) {
      case Message.AppendEntries it -> {
        out.u8(APPEND_ENTRIES).i64(it.term()).i64(it.prevIndex()).i64(it.prevTerm());
        out.i32(it.entries().size());
        it.entries().forEach(entry -> entry.writeTo(out));
        out.i64(it.leaderCommit()).i64(it.round());
      }
      case Message.AppendAccepted it ->
          out.u8(APPEND_ACCEPTED).i64(it.term()).i64(it.matchIndex()).i64(it.round());
      case Message.AppendRejected it -> {
        out.u8(APPEND_REJECTED).i64(it.term()).i64(it.prevIndex());
        out.i64(it.conflictTerm()).i64(it.conflictIndex()).i64(it.round());
      }
      case Message.PreVoteRequest it ->
          out.u8(PRE_VOTE_REQUEST).i64(it.term()).i64(it.lastIndex()).i64(it.lastTerm());
      case Message.PreVoteResponse it ->
          out.u8(PRE_VOTE_RESPONSE).i64(it.term()).u8(flag(it.granted()));
      case Message.VoteRequest it -> {
        out.u8(VOTE_REQUEST).i64(it.term()).i64(it.lastIndex()).i64(it.lastTerm());
        out.u8(flag(it.transfer()));
      }
      case Message.VoteResponse it -> out.u8(VOTE_RESPONSE).i64(it.term()).u8(flag(it.granted()));
      case Message.InstallSnapshot it -> {
        it.mark().writeTo(out.u8(INSTALL_SNAPSHOT).i64(it.term()));
        out.i64(it.offset()).bytes(it.chunk()).u8(flag(it.last())).i32(it.checksum());
      }
      case Message.SnapshotProgress it -> {
        it.mark().writeTo(out.u8(SNAPSHOT_PROGRESS).i64(it.term()));
        out.i64(it.nextOffset()).u8(it.state().code());
      }
      case Message.TimeoutNow it -> out.u8(TIMEOUT_NOW).i64(it.term());
      case Message.ShortHeartbeat it -> out.u8(SHORT_HEARTBEAT).i64(it.term());
      case Message.ShortHeartbeatResponse it -> out.u8(SHORT_HEARTBEAT_RESPONSE).i64(it.term());
    }
  }

  /**
   * Reads a message. Entries and chunks are slices of the reader's source.
   *
   * @throws IOException if the message is cut short or its type is unknown
   */
  static Message read(BinaryReader in) throws IOException {
    try {
      int type = in.u8();
      return read(type, in.i64(), in);
    } catch (MalformedException e) {
      throw new IOException("the Raft message is cut short: " + e.getMessage(), e);
    }
  }

  private static Message read(int type, long term, BinaryReader in) throws IOException {
    return switch (type) {
      case APPEND_ENTRIES ->
          new Message.AppendEntries(term, in.i64(), in.i64(), readEntries(in), in.i64(), in.i64());
      case APPEND_ACCEPTED -> new Message.AppendAccepted(term, in.i64(), in.i64());
      case APPEND_REJECTED ->
          new Message.AppendRejected(term, in.i64(), in.i64(), in.i64(), in.i64());
      case PRE_VOTE_REQUEST -> new Message.PreVoteRequest(term, in.i64(), in.i64());
      case PRE_VOTE_RESPONSE -> new Message.PreVoteResponse(term, readFlag(in));
      case VOTE_REQUEST -> new Message.VoteRequest(term, in.i64(), in.i64(), readFlag(in));
      case VOTE_RESPONSE -> new Message.VoteResponse(term, readFlag(in));
      case INSTALL_SNAPSHOT ->
          new Message.InstallSnapshot(
              term, SnapshotMark.readFrom(in), in.i64(), in.bytes(), readFlag(in), in.i32());
      case SNAPSHOT_PROGRESS ->
          new Message.SnapshotProgress(
              term, SnapshotMark.readFrom(in), in.i64(), Message.ChunkState.of((byte) in.u8()));
      case TIMEOUT_NOW -> new Message.TimeoutNow(term);
      case SHORT_HEARTBEAT -> new Message.ShortHeartbeat(term);
      case SHORT_HEARTBEAT_RESPONSE -> new Message.ShortHeartbeatResponse(term);
      default -> throw new IOException("the Raft message has the unknown type " + type);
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

  private static int flag(boolean value) {
    return value ? 1 : 0;
  }

  private static boolean readFlag(BinaryReader in) {
    return in.u8() != 0;
  }
}
