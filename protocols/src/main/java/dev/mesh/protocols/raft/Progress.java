package dev.mesh.protocols.raft;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The leader's view of one follower (Figure 2, "volatile state on leaders"), and the flow control
 * for it.
 *
 * <p>Invariants: {@code match < next}; messages are in flight only in {@link Mode#REPLICATING},
 * ordered by their last index, and all of these indexes are greater than {@code match}.
 */
final class Progress {
  /** How the leader replicates to the follower. */
  enum Mode {
    /**
     * The leader does not know where the logs agree. It sends one message and waits for the answer.
     */
    PROBING,
    /**
     * The logs agree. The leader sends messages without waiting, up to the limits of {@link
     * RaftSettings.Inflight}.
     */
    REPLICATING,
    /** The follower needs entries that are compacted away. The leader sends a snapshot. */
    SNAPSHOT
  }

  /**
   * If more short heartbeats than this are unanswered, the leader sends a full heartbeat. One
   * missing answer is normal, because an answer may be delayed to travel with the next heartbeat in
   * the other direction.
   */
  private static final int MAX_SHORT_UNANSWERED = 1;

  /**
   * For this many election timeouts, the leader waits for a silent follower that is catching up by
   * a snapshot: one minute by default. A pause of the follower or of its link must not undo a long
   * transfer.
   */
  private static final int PATIENCE = 50;

  private record Inflight(long lastIndex, long entries, long bytes) {}

  private final RaftSettings settings;

  /** The incarnation of the follower's replica; empty until a new learner has answered. */
  private OptionalLong incarnation;

  private boolean erased;
  private final Deque<Inflight> inflight = new ArrayDeque<>();
  private final CatchUp catchUp;
  private long inflightEntries;
  private long inflightBytes;
  private Mode mode = Mode.PROBING;
  private long match;

  /** The round of heartbeats in which {@link #match} was reached. */
  private long matchedIn;

  private long next;
  private boolean probeUnanswered;
  private boolean heard;

  /** The number of election timeouts in a row without an answer. */
  private long silentTimeouts = 1;

  /** Whether the follower has needed a snapshot, and has not caught up since. */
  private boolean isReturning;

  private long answeredRound;

  /** The round of the latest full heartbeat that was sent. */
  private long heartbeatRound;

  /** The latest round in which the follower accepted a message; -1 after a rejection. */
  private long acceptedRound = -1;

  private long heartbeatCommit;
  private int shortUnanswered;

  /**
   * Creates the progress of a follower whose log is unknown.
   *
   * @param incarnation the incarnation of the follower's replica; if empty, the incarnation is
   *     taken from the first answer
   * @param lastIndex the last entry of the leader's log
   */
  Progress(RaftSettings settings, OptionalLong incarnation, long lastIndex) {
    this.settings = settings;
    this.incarnation = incarnation;
    this.next = lastIndex + 1;
    this.catchUp = new CatchUp(settings, lastIndex);
  }

  /**
   * Returns whether {@code answering} is the incarnation of the replica that this object tracks. If
   * no incarnation is known yet, adopts {@code answering}.
   */
  boolean isOf(long answering) {
    if (incarnation.isEmpty()) {
      incarnation = OptionalLong.of(answering);
    }
    return incarnation.getAsLong() == answering;
  }

  OptionalLong incarnation() {
    return incarnation;
  }

  /**
   * Marks the replica as erased: it has lost entries that it acknowledged, so its acknowledgements
   * no longer count.
   */
  void erased() {
    erased = true;
    match = 0;
  }

  boolean isErased() {
    return erased;
  }

  /** Returns the last entry up to which the follower has the leader's log on disk. */
  long match() {
    return match;
  }

  /** Returns the next entry to send. */
  long next() {
    return next;
  }

  /** Returns the latest round of heartbeats that the follower has answered. */
  long answeredRound() {
    return answeredRound;
  }

  /** Returns the index after which the leader may have to send entries again. */
  long resendsAfter() {
    return mode == Mode.REPLICATING ? match : next - 1;
  }

  /**
   * @param isInReach whether the leader has all entries that the follower needs
   */
  FollowerStatus status(long lastIndex, boolean isInReach) {
    OptionalLong behindMillis = match == lastIndex ? OptionalLong.of(0) : catchUp.behindMillis();
    return new FollowerStatus(
        match,
        next,
        isResponsive(),
        isCaughtUp(),
        Optional.of(new FollowerStatus.Lag(behindMillis, isInReach)),
        Optional.empty());
  }

  boolean isResponsive() {
    return heard || silentTimeouts == 0;
  }

  /** Returns whether the leader keeps its snapshot and its log for this follower. */
  boolean isAwaited() {
    return !erased && (isResponsive() || (isReturning && silentTimeouts <= PATIENCE));
  }

  boolean isCaughtUp() {
    return catchUp.isCaughtUp();
  }

  boolean maySend() {
    return switch (mode) {
      case PROBING -> !probeUnanswered;
      case REPLICATING ->
          inflight.isEmpty()
              || (inflight.size() < settings.inflight().maxMessages()
                  && inflightEntries < settings.inflight().maxEntries()
                  && inflightBytes < settings.inflight().maxBytes());
      case SNAPSHOT -> false;
    };
  }

  /** Returns the last entry that may be sent now. */
  long lastSendable() {
    return next - 1 + settings.inflight().maxEntries() - inflightEntries;
  }

  /**
   * Records that entries up to {@code lastIndex} were sent, {@code bytes} in all. If a probe is
   * lost, the leader uses the answer to the next heartbeat instead.
   */
  void sent(long lastIndex, long bytes) {
    if (mode == Mode.PROBING) {
      probeUnanswered = true;
    } else {
      long entries = lastIndex - next + 1;
      inflight.add(new Inflight(lastIndex, entries, bytes));
      inflightEntries += entries;
      inflightBytes += bytes;
      next = lastIndex + 1;
    }
  }

  /**
   * Records that a full heartbeat was sent.
   *
   * @param commitIndex the commit index that the follower learns from the heartbeat; at most the
   *     heartbeat's {@code prevIndex}
   */
  void sentHeartbeat(long round, long commitIndex) {
    heartbeatRound = round;
    heartbeatCommit = commitIndex;
  }

  /** Records that a short heartbeat was sent. */
  void sentShortHeartbeat() {
    shortUnanswered++;
  }

  /**
   * Returns whether a short heartbeat is enough: the follower has the whole log, knows the commit
   * index, and answers.
   */
  boolean knowsAll(long lastIndex, long commitIndex) {
    return isUpToDate(lastIndex, commitIndex) && shortUnanswered <= MAX_SHORT_UNANSWERED;
  }

  /** Returns whether the follower has accepted the whole log and the commit index. */
  boolean isUpToDate(long lastIndex, long commitIndex) {
    return match == lastIndex && heartbeatCommit == commitIndex && acceptedRound >= heartbeatRound;
  }

  void answered(long round) {
    heard = true;
    shortUnanswered = 0;
    answeredRound = Math.max(answeredRound, round);
  }

  /** Returns whether the follower has answered since the last call of {@link #takeHeard}. */
  boolean isHeard() {
    return heard;
  }

  /** Returns whether the follower has answered since the last call. */
  boolean takeHeard() {
    silentTimeouts = heard ? 0 : silentTimeouts + 1;
    heard = false;
    return silentTimeouts == 0;
  }

  void heartbeat() {
    catchUp.heartbeat();
  }

  /** Records that the follower has accepted a message of this round of heartbeats. */
  void agreed(long round) {
    acceptedRound = Math.max(acceptedRound, round);
  }

  private void matches(long index, long round) {
    if (index > match) {
      match = index;
      matchedIn = round;
    }
  }

  /**
   * Returns whether the follower's log ends before an entry that it has acknowledged, because its
   * disk was replaced by an older copy. Ignores the rejection of a message that may have been sent
   * before that acknowledgement.
   */
  boolean hasForgotten(Message.AppendRejected answer) {
    boolean isShorter = answer.conflictTerm() == 0 && answer.conflictIndex() <= match;
    return isShorter && answer.round() > matchedIn;
  }

  /**
   * Records an acknowledgement.
   *
   * @param matchIndex the last entry that the follower has acknowledged
   * @param lastIndex the last entry of the leader's log
   * @param round the latest round of heartbeats
   */
  void accepted(long matchIndex, long lastIndex, long round) {
    matches(matchIndex, round);
    catchUp.reached(match, lastIndex);
    isReturning &= mode == Mode.SNAPSHOT || !catchUp.isCaughtUp();
    while (!inflight.isEmpty() && inflight.peek().lastIndex() <= match) {
      Inflight arrived = inflight.remove();
      inflightEntries -= arrived.entries();
      inflightBytes -= arrived.bytes();
    }
    if (mode == Mode.PROBING) {
      probeUnanswered = false;
      if (matchIndex >= next - 1) {
        mode = Mode.REPLICATING;
      }
    }
    next = Math.max(next, match + 1);
  }

  /**
   * Records that the logs differ at {@code prevIndex}. Ignores outdated rejections.
   *
   * @param hint the entry to try next
   */
  void rejected(long prevIndex, long hint) {
    acceptedRound = -1;
    boolean stale =
        mode == Mode.SNAPSHOT
            || prevIndex <= match
            || (mode == Mode.PROBING && prevIndex != next - 1);
    if (!stale) {
      probe(Math.max(match + 1, Math.min(hint, prevIndex)));
    }
  }

  void snapshotBegun() {
    clear();
    mode = Mode.SNAPSHOT;
    isReturning = true;
  }

  /** Records the end of a snapshot transfer; {@code matchIndex} is 0 if it failed. */
  void snapshotEnded(long matchIndex, long round) {
    matches(matchIndex, round);
    probe(match + 1);
  }

  /** Records that the follower needs a snapshot, which is sent when the follower answers again. */
  void fellBehind() {
    probe(next);
    probeUnanswered = true;
  }

  boolean hasInflight() {
    return !inflight.isEmpty();
  }

  private void probe(long from) {
    clear();
    mode = Mode.PROBING;
    next = from;
    probeUnanswered = false;
  }

  private void clear() {
    inflight.clear();
    inflightEntries = 0;
    inflightBytes = 0;
  }

  void checkInvariants(long lastIndex) {
    boolean inflightFits =
        inflight.isEmpty() || (mode == Mode.REPLICATING && inflight.peek().lastIndex() > match);
    boolean entriesFit = inflightEntries <= settings.inflight().maxEntries();
    if (match >= next || next > lastIndex + 1 || !inflightFits || !entriesFit) {
      throw new IllegalStateException(
          "%s, match %d, next %d and at most %d, in flight %s"
              .formatted(mode, match, next, lastIndex + 1, inflight));
    }
  }

  /**
   * Decides whether a follower is fast enough to become a voter (thesis §4.2.1). Replication to the
   * follower is divided into rounds; a round ends when the follower has all entries that the log
   * had when the round began. The follower has caught up if its last round was shorter than an
   * election timeout. Time is counted in heartbeats.
   */
  static final class CatchUp {
    private final long heartbeatsAllowed;
    private final long heartbeatMillis;
    private long roundEnd;
    private long heartbeats;
    private boolean caughtUp;

    /** The value of {@link #heartbeats} at the end of the last round; -1 during the first. */
    private long lastRound = -1;

    CatchUp(RaftSettings settings, long lastIndex) {
      this.heartbeatsAllowed = settings.timing().heartbeatsPerElectionTimeout();
      this.heartbeatMillis = settings.timing().heartbeatMillis();
      this.roundEnd = lastIndex;
    }

    boolean isCaughtUp() {
      return caughtUp;
    }

    /** Returns the length of the last round, or of the present one if that is longer. */
    OptionalLong behindMillis() {
      return lastRound < 0
          ? OptionalLong.empty()
          : OptionalLong.of(Math.max(lastRound, heartbeats) * heartbeatMillis);
    }

    void heartbeat() {
      heartbeats++;
      caughtUp &= heartbeats <= heartbeatsAllowed;
    }

    void reached(long matchIndex, long lastIndex) {
      if (matchIndex >= roundEnd) {
        caughtUp = heartbeats <= heartbeatsAllowed;
        roundEnd = lastIndex;
        lastRound = heartbeats;
        heartbeats = 0;
      }
    }
  }
}
