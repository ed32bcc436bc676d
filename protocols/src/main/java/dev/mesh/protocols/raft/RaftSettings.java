package dev.mesh.protocols.raft;

/**
 * The timeouts and limits of a group. The constructors refuse values that contradict each other.
 */
public record RaftSettings(Timing timing, Inflight inflight, LogLimits log, Reads reads) {
  public RaftSettings {
    if (reads.fromLease() && reads.leaseMarginMillis() >= timing.electionTimeoutMinMillis()) {
      throw new IllegalArgumentException(
          "the lease margin of %d ms must be less than the minimum election timeout of %d ms; a tenth of the timeout is usual"
              .formatted(reads.leaseMarginMillis(), timing.electionTimeoutMinMillis()));
    }
  }

  /**
   * Returns the length of a lease, which begins when the leader asks a majority whether it still
   * leads.
   */
  long leaseMillis() {
    return timing.electionTimeoutMinMillis() - reads.leaseMarginMillis();
  }

  /**
   * How long a follower waits for its leader.
   *
   * @param electionTimeoutMinMillis the shortest silence after which a follower campaigns; for this
   *     long after a message from the leader, a follower ignores candidates (thesis §4.2.3)
   * @param electionTimeoutMaxMillis the longest such silence; each timeout is drawn at random
   *     between the minimum and the maximum (§5.2)
   * @param heartbeatMillis time between two heartbeats of a leader, at most half of the minimum
   *     election timeout
   */
  public record Timing(
      long electionTimeoutMinMillis, long electionTimeoutMaxMillis, long heartbeatMillis) {
    public Timing {
      requirePositive("heartbeat interval", heartbeatMillis);
      if (electionTimeoutMinMillis < 2 * heartbeatMillis) {
        throw new IllegalArgumentException(
            "the minimum election timeout of %d ms is less than two heartbeats of %d ms; raise the timeout"
                .formatted(electionTimeoutMinMillis, heartbeatMillis));
      }
      if (electionTimeoutMaxMillis <= electionTimeoutMinMillis) {
        throw new IllegalArgumentException(
            "the maximum election timeout of %d ms is not above the minimum of %d ms; twice the minimum is usual"
                .formatted(electionTimeoutMaxMillis, electionTimeoutMinMillis));
      }
    }

    /** Returns how many heartbeats fit into the minimum election timeout, at least 2. */
    long heartbeatsPerElectionTimeout() {
      return electionTimeoutMinMillis / heartbeatMillis;
    }

    /**
     * Returns the time between two heartbeats of an idle group: twice the usual time, if two such
     * heartbeats fit into the minimum election timeout.
     */
    public long idleHeartbeatMillis() {
      return heartbeatsPerElectionTimeout() >= 4 ? 2 * heartbeatMillis : heartbeatMillis;
    }
  }

  /**
   * How much a leader sends to one follower before the follower has answered.
   *
   * @param maxBytesPerAppend the maximum size of the entries in one message, in bytes; a larger
   *     entry is sent alone
   * @param maxMessages the maximum number of unanswered messages
   * @param maxEntries the maximum number of entries in these messages
   * @param maxBytes the maximum size of the entries in these messages, in bytes; one message may
   *     always be sent
   */
  public record Inflight(int maxBytesPerAppend, int maxMessages, int maxEntries, long maxBytes) {
    public Inflight {
      requirePositive("max-bytes-per-append", maxBytesPerAppend);
      requirePositive("max-inflight-messages", maxMessages);
      requirePositive("max-inflight-entries", maxEntries);
      requirePositive("max-inflight-bytes", maxBytes);
    }
  }

  /**
   * How large the log and its entries may grow, in bytes.
   *
   * @param maxEntryBytes the maximum size of the commands in one entry; larger proposals are
   *     refused
   * @param maxUncommittedBytes the maximum size of a leader's uncommitted entries; above this, the
   *     leader refuses proposals
   * @param maxLogBytes the maximum size of the entries in memory, which pile up if the state
   *     machine is slow to store its state; above this, a leader refuses proposals and a follower
   *     ignores entries
   * @param maxBytesPerApply the maximum size of the entries that the state machine gets at once; a
   *     larger entry is applied alone
   */
  public record LogLimits(
      int maxEntryBytes, long maxUncommittedBytes, long maxLogBytes, int maxBytesPerApply) {
    public LogLimits {
      requirePositive("max-entry-bytes", maxEntryBytes);
      requirePositive("max-uncommitted-bytes", maxUncommittedBytes);
      requirePositive("max-bytes-per-apply", maxBytesPerApply);
      if (maxLogBytes < maxUncommittedBytes) {
        throw new IllegalArgumentException(
            "max-log-bytes of %d is less than max-uncommitted-bytes of %d; raise max-log-bytes"
                .formatted(maxLogBytes, maxUncommittedBytes));
      }
    }
  }

  /**
   * How a leader answers linearizable reads.
   *
   * @param maxPending the maximum number of reads that wait for an answer; further reads are
   *     refused
   * @param fromLease whether a leader may answer reads without new heartbeats if it has just heard
   *     from a majority (thesis §6.4.1). Such reads are linearizable only while no two clocks of
   *     the group drift apart by more than {@code leaseMarginMillis} within an election timeout.
   *     {@code fromLease} must be the same at all members
   * @param leaseMarginMillis how much shorter a lease is than the minimum election timeout
   */
  public record Reads(int maxPending, boolean fromLease, long leaseMarginMillis) {
    public Reads {
      requirePositive("max-pending-reads", maxPending);
      requirePositive("lease-margin", leaseMarginMillis);
    }
  }

  private static void requirePositive(String name, long value) {
    if (value < 1) {
      throw new IllegalArgumentException("%s is %d; it must be at least 1".formatted(name, value));
    }
  }
}
