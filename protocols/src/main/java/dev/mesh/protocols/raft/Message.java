package dev.mesh.protocols.raft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The messages between the replicas of a group. The transport tells the receiver who sent a
 * message. It may lose, delay, duplicate or reorder messages, but must not alter them.
 *
 * <p>An append message has at most {@link RaftSettings.Inflight#maxBytesPerAppend} bytes of
 * entries, or a single entry. The host decides how large the chunks of a snapshot are.
 */
public sealed interface Message {
  /** Returns the sender's term; in a pre-vote, the term in which the sender would campaign. */
  long term();

  /** Returns whether this message answers another one. */
  default boolean isAnswer() {
    return this instanceof PreVoteResponse
        || this instanceof VoteResponse
        || this instanceof AppendAccepted
        || this instanceof AppendRejected
        || this instanceof ShortHeartbeatResponse
        || this instanceof SnapshotProgress;
  }

  /**
   * Returns whether this is a short heartbeat or its answer, the only messages of an idle group.
   */
  default boolean isShortHeartbeat() {
    return this instanceof ShortHeartbeat || this instanceof ShortHeartbeatResponse;
  }

  /**
   * Asks whether the receiver would vote for the sender in {@code term}. Changes no term (thesis
   * §9.6).
   */
  record PreVoteRequest(long term, long lastIndex, long lastTerm) implements Message {}

  /**
   * Answers a {@link PreVoteRequest}.
   *
   * @param term the requested term if granted, else the term of the answering replica
   */
  record PreVoteResponse(long term, boolean granted) implements Message {}

  /**
   * Asks for a vote (RequestVote, §5.2, §5.4.1).
   *
   * @param transfer whether the leader itself wants this election, so that the vote is granted
   *     although the leader is alive (thesis §3.10, §4.2.3)
   */
  record VoteRequest(long term, long lastIndex, long lastTerm, boolean transfer)
      implements Message {}

  /** Answers a {@link VoteRequest}, once the vote is on disk. */
  record VoteResponse(long term, boolean granted) implements Message {}

  /**
   * Replicates entries (AppendEntries, §5.3). Without entries it is a heartbeat.
   *
   * @param prevIndex the entry before {@code entries}, 0 for none
   * @param prevTerm the term of that entry
   * @param round the leader's latest round of heartbeats, which the answer repeats (thesis §6.4)
   */
  record AppendEntries(
      long term, long prevIndex, long prevTerm, List<Entry> entries, long leaderCommit, long round)
      implements Message {
    public AppendEntries {
      entries = List.copyOf(entries);
      long index = prevIndex;
      long least = prevTerm;
      for (Entry entry : entries) {
        if (entry.index() != ++index || entry.term() < least || entry.term() > term) {
          throw new IllegalArgumentException(
              "entry "
                  + entry.index()
                  + " of term "
                  + entry.term()
                  + " does not belong after "
                  + prevIndex
                  + " of term "
                  + prevTerm
                  + " in an append of term "
                  + term);
        }
        least = entry.term();
      }
    }

    /** Returns the last entry that both logs share once the receiver has accepted this message. */
    public long lastIndex() {
      return prevIndex + entries.size();
    }
  }

  /**
   * Acknowledges that the follower has the leader's log on disk up to {@code matchIndex}.
   *
   * @param round the round of the message that is answered
   */
  record AppendAccepted(long term, long matchIndex, long round) implements Message {}

  /**
   * Rejects an append message, because the follower lacks the entry at {@code prevIndex} or knows a
   * later term.
   *
   * @param prevIndex the {@code prevIndex} of the rejected message
   * @param conflictTerm the term of the follower's entry at {@code prevIndex}; 0 if its log is
   *     shorter
   * @param conflictIndex the follower's first entry of that term; if its log is shorter, the index
   *     after its last entry
   * @param round the round of the message that is answered; 0 if that message was of an earlier
   *     term
   */
  record AppendRejected(
      long term, long prevIndex, long conflictTerm, long conflictIndex, long round)
      implements Message {}

  /**
   * The heartbeat of an idle group: the sender still leads {@code term}, and nothing has changed
   * since the last {@link AppendEntries} that the receiver accepted.
   */
  record ShortHeartbeat(long term) implements Message {}

  /**
   * Answers a {@link ShortHeartbeat}.
   *
   * @param term the sender's term; if this term is later than the leader's term, the leader steps
   *     down
   */
  record ShortHeartbeatResponse(long term) implements Message {}

  /**
   * Carries one chunk of a snapshot (InstallSnapshot, §7). A chunk is empty only if the whole
   * snapshot is empty.
   *
   * @param offset where the chunk begins in the snapshot, in bytes
   * @param checksum CRC-32C of the chunk, its offset, {@code last}, and the index and term of the
   *     mark
   */
  record InstallSnapshot(
      long term, SnapshotMark mark, long offset, Bytes chunk, boolean last, int checksum)
      implements Message {
    /** Creates a message with its checksum. */
    public static InstallSnapshot of(
        long term, SnapshotMark mark, long offset, Bytes chunk, boolean last) {
      return new InstallSnapshot(
          term, mark, offset, chunk, last, checksum(mark, offset, chunk, last));
    }

    /** Returns whether the checksum is correct. */
    public boolean isIntact() {
      return checksum == checksum(mark, offset, chunk, last);
    }

    private static int checksum(SnapshotMark mark, long offset, Bytes chunk, boolean last) {
      ByteBuffer place = ByteBuffer.allocate(3 * Long.BYTES + 1);
      place.putLong(mark.index()).putLong(mark.term()).putLong(offset).put((byte) (last ? 1 : 0));
      CRC32C crc = new CRC32C();
      crc.update(place.flip());
      crc.update(chunk.buffer());
      return (int) crc.getValue();
    }
  }

  /**
   * Answers an {@link InstallSnapshot}.
   *
   * @param nextOffset where the next chunk must begin
   * @param state what happened to the chunk
   */
  record SnapshotProgress(long term, SnapshotMark mark, long nextOffset, ChunkState state)
      implements Message {}

  /** The outcome of a chunk. The codes are part of the wire format. */
  enum ChunkState {
    /** The chunk was written, or was not the one expected. */
    TAKEN(0),
    /** The chunk was damaged and must be sent again. */
    DAMAGED(1),
    /** The follower has the whole snapshot, or all of its entries, on disk. */
    DONE(2);

    private final byte code;

    ChunkState(int code) {
      this.code = (byte) code;
    }

    public byte code() {
      return code;
    }

    /**
     * Returns the state with this code.
     *
     * @throws IllegalArgumentException if the code is unknown
     */
    public static ChunkState of(byte code) {
      for (ChunkState state : values()) {
        if (state.code == code) {
          return state;
        }
      }
      throw new IllegalArgumentException("no chunk has the state " + code);
    }
  }

  /**
   * Asks the receiver to campaign at once, because the leader transfers its leadership (thesis
   * §3.10).
   */
  record TimeoutNow(long term) implements Message {}
}
