package dev.mesh.groups.calls;

import dev.mesh.persistence.CheckedConfig;
import dev.mesh.persistence.Slices;
import dev.mesh.protocols.raft.RaftSettings;
import java.time.Duration;

/**
 * Settings of the Raft groups at this peer. {@link #of} reads some of them from {@code
 * mesh.replication} and derives the others.
 *
 * @param groups how many groups share the slices (the partitions of the journal), not counting
 *     group 0
 * @param maxBatchBytes the maximum size of the commands in one log entry; a larger command gets an
 *     entry of its own
 * @param logBytesInHeap the size above which a group's log is compacted
 * @param snapshotChunkBytes the size of a snapshot's chunks on their way to a follower
 * @param linkPort where this peer accepts connections of other replicas; 0 for any free port
 * @param advertisedLinkPort the port that other replicas connect to; 0 for the one that is bound
 */
public record GroupSettings(
    int groups,
    CallSettings calls,
    int maxBatchBytes,
    long logBytesInHeap,
    int snapshotChunkBytes,
    int linkPort,
    int advertisedLinkPort,
    RaftSettings raft) {

  /** The usual {@link #maxBatchBytes}. */
  public static final int MAX_BATCH_BYTES = 256 * 1024;

  /** The usual {@link #snapshotChunkBytes}. */
  public static final int SNAPSHOT_CHUNK_BYTES = 256 * 1024;

  /** The maximum size of the entries in one message to a follower. */
  public static final int MAX_APPEND_BYTES = 384 * 1024;

  private static final int MIB = 1024 * 1024;
  private static final int MAX_ENTRY_BYTES = 960 * 1024;

  /** The largest command that fits in an entry, together with the header of its batch. */
  static final int MAX_COMMAND_BYTES = MAX_ENTRY_BYTES - 32;

  private static final long MAX_UNCOMMITTED_BYTES = 16L * MIB;
  private static final long MIN_MAX_LOG_BYTES = 64L * MIB;

  /** Room for headers, names and numbers in a frame, in addition to the largest payload. */
  private static final int FRAME_OVERHEAD = 64 * 1024;

  /** Reads and checks {@code mesh.replication}. */
  public static GroupSettings of(CheckedConfig section) {
    long logBytesInHeap = section.bytes("log-bytes-in-heap", MIB, 1024L * MIB);
    int linkPort = section.integer("link-port", 0, 65_535);
    int advertisedLinkPort = section.integer("advertised-link-port", 0, 65_535);
    if (advertisedLinkPort != 0 && linkPort == 0) {
      throw section.refusal(
          "advertised-link-port",
          advertisedLinkPort,
          "set mesh.replication.link-port to the port to which it is forwarded");
    }
    return new GroupSettings(
        section.integer("groups", 1, Slices.COUNT),
        CallSettings.of(
            section.duration("call-timeout", Duration.ofMillis(100), Duration.ofMinutes(1)),
            section.integer("max-pending-calls", 1, 10_000_000),
            section.bytes("max-pending-bytes", MIB, 1024L * MIB)),
        MAX_BATCH_BYTES,
        logBytesInHeap,
        SNAPSHOT_CHUNK_BYTES,
        linkPort,
        advertisedLinkPort,
        raft(
            section
                .duration("election-timeout", Duration.ofMillis(20), Duration.ofMinutes(1))
                .toMillis(),
            section.config().getBoolean("lease-reads"),
            Math.max(MIN_MAX_LOG_BYTES, 8 * logBytesInHeap)));
  }

  /**
   * Creates the settings of a Raft core.
   *
   * @param electionTimeoutMillis the minimum election time-out; each time-out is drawn at random
   *     between this value and twice this value
   * @param maxLogBytes the size of the log above which commands are refused, because the state
   *     machine is too slow to store its state
   */
  private static RaftSettings raft(
      long electionTimeoutMillis, boolean leaseReads, long maxLogBytes) {
    return new RaftSettings(
        new RaftSettings.Timing(
            electionTimeoutMillis, 2 * electionTimeoutMillis, electionTimeoutMillis / 4),
        new RaftSettings.Inflight(MAX_APPEND_BYTES, 64, 8192, 4 * MIB),
        new RaftSettings.LogLimits(MAX_ENTRY_BYTES, MAX_UNCOMMITTED_BYTES, maxLogBytes, MIB),
        new RaftSettings.Reads(10_000, leaseReads, electionTimeoutMillis / 6));
  }

  /**
   * Returns the size of the largest message between replicas: a full append, one large entry, or a
   * snapshot's chunk.
   */
  public int maxFrameBytes() {
    int append = Math.max(raft.inflight().maxBytesPerAppend(), raft.log().maxEntryBytes());
    return Math.max(append, snapshotChunkBytes) + FRAME_OVERHEAD;
  }
}
