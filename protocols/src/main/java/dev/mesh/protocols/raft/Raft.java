package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.MembershipHistory;
import dev.mesh.protocols.raft.log.RecoveredState;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One replica of one Raft group, as a pure state machine. Not thread-safe.
 *
 * <p>Where to find the rules:
 *
 * <ul>
 *   <li><b>The commit rule</b>: {@link Commitment#advanceByCounting}. An entry is committed when a
 *       majority of the voters has it on disk and the entry is from the leader's current term.
 *   <li><b>Who may vote</b>: {@link Membership} says which replicas are voters; {@link
 *       Election#voteRequested} decides whether a candidate gets a vote, and {@link
 *       Election#mayCampaign} whether this replica may stand for election.
 *   <li><b>How snapshots travel</b>: the leader's {@link SnapshotSender} sends a window of chunks;
 *       the follower's {@link SnapshotReceiver} writes the chunks to disk and then replaces its
 *       state machine and log. The entries after the snapshot wait in the {@link KeptLog}.
 *   <li>Terms and roles: {@link ServerRules}. Log replication: {@link LeaderState} with one {@link
 *       Progress} for each follower, {@link Replicator}, and {@link AppendReceiver} on the
 *       follower.
 *   <li>Writes that must reach the disk before a message leaves: {@link PendingWrites}.
 *   <li>Linearizable reads: {@link ReadIndex}. Leadership transfer: {@link Transfer}.
 *   <li>Changes of membership: {@link Reconfiguration} on the leader, {@link MembershipHistory} on
 *       every member, {@link Progress.CatchUp} for learners.
 *   <li>Commands that clients retry: {@link ClientSessions}, which state machines use.
 * </ul>
 *
 * <p>The host passes inputs to {@link #step} and then calls {@link #flush} once for all of them, so
 * that many proposals share one write and one message to each follower. The host carries out the
 * returned effects in order. An {@link IllegalStateException} means that an invariant is broken,
 * and the host must stop using this object.
 *
 * <p>An idle group only exchanges heartbeats. {@link #stepIdle} handles them at almost no cost, so
 * that a peer can hold many groups.
 */
public final class Raft {
  private static final String NOT_LEADER = "this peer does not lead the Raft group";

  private final RaftState state;
  private final Commitment commitment;
  private final SnapshotReceiver snapshots;
  private final Transfer transfer;
  private final ServerRules rules;

  /** Whether every {@link #step} has been flushed; {@link #stepIdle} does not need a flush. */
  private boolean flushed;

  /**
   * Creates the replica of {@code self} from its recovered state.
   *
   * @param incarnation {@link Membership#FIRST_INCARNATION} for a replica that founded the group;
   *     otherwise a random number, drawn when the replica was created and kept with its log
   */
  public Raft(
      PeerId self,
      long incarnation,
      RaftSettings settings,
      RecoveredState recovered,
      RandomSource random) {
    this.state = new RaftState(self, incarnation, settings, recovered, random);
    this.commitment = new Commitment(state, recovered.machine().index());
    this.snapshots = new SnapshotReceiver(state, commitment);
    this.transfer = new Transfer(state);
    this.rules = new ServerRules(state, commitment, snapshots, transfer);
  }

  /** Returns the first effects; call it once, before any {@link #step}. */
  public List<Effect> start() {
    rules.start();
    return flush();
  }

  /**
   * Processes one input. Its effects are returned by the next {@link #flush}.
   *
   * @throws IllegalArgumentException if the input answers an effect that this replica did not
   *     return
   */
  public void step(Input input) {
    flushed = false;
    switch (input) {
      case Input.Receive it -> rules.receive(it.from(), it.incarnation(), it.message());
      case Input.Propose it -> propose(it);
      case Input.Persisted it -> persisted(it.batch());
      case Input.Applied it -> commitment.applied(it.index());
      case Input.Read it -> read(it);
      case Input.TimerFired it -> rules.timerFired(it.timer());
      case Input.DiskBusy it -> state.diskBusy = it.why();
      case Input.Compact it -> compact(it);
      default -> stepSeldom(input);
    }
  }

  private void stepSeldom(Input input) {
    switch (input) {
      case Input.Reconfigure it -> reconfigure(it);
      case Input.TransferLeadership it -> transferLeadership(it);
      case Input.Retire _ -> state.retire();
      case Input.ChunkRead it ->
          rules.leadership().ifPresent(leader -> leader.replicator().chunkRead(it));
      case Input.ChunkSought it ->
          rules.leadership().ifPresent(leader -> leader.replicator().chunkSought(it));
      case Input.ChunkUnavailable it ->
          rules.leadership().ifPresent(leader -> leader.abandonSnapshot(it.to()));
      case Input.SegmentRead it -> rules.leadership().ifPresent(leader -> leader.segmentRead(it));
      case Input.PipelineSnapshots _ -> state.pipelinesSnapshots = true;
      case Input.ChunkWritten it -> snapshots.chunkWritten(it);
      case Input.SnapshotInstalledInMachine it -> snapshotInstalled(it.mark());
      default -> throw new IllegalArgumentException("unknown input " + input);
    }
  }

  /** Returns the effects of all inputs since the last flush, in the order to carry them out. */
  public List<Effect> flush() {
    transfer.takeReleased().forEach(this::propose);
    rules.flush();
    commitment.handOut();
    flushed = true;
    return state.outbox.drain(state.pendingWrites.drain());
  }

  /**
   * Handles an input of an idle group: a short heartbeat, its answer, or a timer of the leader.
   * This has the same results as {@link #step} and {@link #flush}.
   *
   * @return the effects; an empty optional if the group is not idle: then call {@link #step} and
   *     {@link #flush}
   */
  public Optional<List<Effect>> stepIdle(Input input) {
    return flushed && state.diskBusy.isEmpty() ? rules.stepIdle(input) : Optional.empty();
  }

  // Requests and reports of the host.

  private void propose(Input.Propose proposal) {
    int size = proposal.payload().length();
    if (rules.leadership().isEmpty()) {
      state.refuse(proposal.id(), NOT_LEADER);
    } else if (size > state.settings.log().maxEntryBytes()) {
      state.refuse(
          proposal.id(),
          "the commands have %d bytes, and an entry takes at most %d; send smaller ones"
              .formatted(size, state.settings.log().maxEntryBytes()));
    } else if (transfer.target().isPresent()) {
      transfer.hold(proposal);
    } else if (hasRoomFor(proposal)) {
      Entry entry = rules.leadership().get().append(EntryType.COMMANDS, proposal.payload());
      state.outbox.tell(new Effect.Proposed(proposal.id(), entry.index(), entry.term()));
    }
  }

  /** Returns whether the leader's log has room for the proposal; if not, refuses the proposal. */
  private boolean hasRoomFor(Input.Propose proposal) {
    int size = proposal.payload().length();
    long tail = state.log.bytesAfter(commitment.committed());
    long all = state.log.bytes();
    if (state.diskBusy.isPresent()) {
      state.refuse(proposal.id(), state.diskBusy.get());
    } else if (tail > 0 && tail + size > state.settings.log().maxUncommittedBytes()) {
      state.refuse(proposal.id(), tail + " bytes are not committed yet; try again later");
    } else if (all > 0 && all + size > state.settings.log().maxLogBytes()) {
      state.refuse(
          proposal.id(),
          all
              + " bytes of the log wait until the state machine has stored its state; try again"
              + " later");
    } else {
      return true;
    }
    return false;
  }

  private void read(Input.Read read) {
    if (rules.leadership().isEmpty()) {
      state.refuse(read.id(), NOT_LEADER);
    } else {
      rules.leadership().get().reads().read(read);
    }
  }

  private void reconfigure(Input.Reconfigure change) {
    if (rules.leadership().isEmpty()) {
      state.refuse(change.id(), NOT_LEADER);
    } else if (transfer.target().isPresent()) {
      state.refuse(change.id(), "the leader is transferring its leadership; try again");
    } else {
      rules.leadership().get().changes().propose(change);
    }
  }

  private void transferLeadership(Input.TransferLeadership request) {
    if (rules.leadership().isEmpty()) {
      state.refuse(request.id(), NOT_LEADER);
    } else {
      transfer.begin(request);
    }
  }

  private void snapshotInstalled(SnapshotMark mark) {
    rules.leadership().ifPresent(LeaderState::dropKeptLog);
    snapshots.installed(mark);
    rules.snapshotInstalled();
  }

  private void persisted(long batch) {
    for (PendingWrites.Promise promise : state.pendingWrites.persisted(batch)) {
      if (promise.to().equals(state.self)) {
        rules.receive(state.self, state.incarnation, promise.message());
      } else {
        state.outbox.send(promise.to(), promise.message());
      }
    }
    rules.leadership().ifPresent(LeaderState::advanceCommit);
  }

  private void compact(Input.Compact wanted) {
    long index = Math.min(wanted.index(), commitment.applied());
    if (index > state.log.compacted().index()) {
      rules.leadership().ifPresent(leader -> leader.keepLog(index, wanted.maxKeptBytes()));
      state.compactTo(state.markAt(index));
    }
  }

  // The state, for the host and for tests.

  public Role role() {
    return state.role();
  }

  public long term() {
    return state.term();
  }

  public Optional<PeerId> leader() {
    return state.leader();
  }

  /** Returns the latest membership in the log. It is in force even before it is committed. */
  public Membership membership() {
    return state.membership();
  }

  /**
   * Returns the index of the entry or snapshot that contains {@link #membership}; 0 for the initial
   * membership.
   */
  public long membershipIndex() {
    return state.memberships.latestIndex();
  }

  /** Returns whether this replica knows that {@link #membership} is committed. */
  public boolean isMembershipCommitted() {
    return state.memberships.latestIndex() <= commitment.committed();
  }

  /**
   * Returns the mark of an entry, with the membership as of that entry.
   *
   * @param index an entry in the log, or the last entry that was compacted away
   */
  public SnapshotMark markAt(long index) {
    return state.markAt(index);
  }

  /** Returns the index of the first entry that is not compacted away. */
  public long firstIndex() {
    return state.log.firstIndex();
  }

  public long lastIndex() {
    return state.log.lastIndex();
  }

  public long commitIndex() {
    return commitment.committed();
  }

  /** Returns the last entry that the state machine has applied. */
  public long appliedIndex() {
    return commitment.applied();
  }

  /** Returns the size in bytes of the entries in memory. */
  public long logBytes() {
    return state.log.bytes();
  }

  /** Returns the status of each follower; empty unless this replica is the leader. */
  public Map<PeerId, FollowerStatus> followers() {
    return rules.leadership().map(LeaderState::followers).orElse(Map.of());
  }

  /**
   * Checks the invariants of all parts. Reads the whole log.
   *
   * @throws IllegalStateException if an invariant is broken
   */
  public void checkInvariants() {
    state.checkInvariants();
    commitment.checkInvariants();
    rules.checkInvariants();
  }

  /** Returns the term of an entry in the log, or of the last entry that was compacted away. */
  long termAt(long index) {
    return state.log.termAt(index);
  }

  /** Returns an entry that is not compacted away. */
  Entry entryAt(long index) {
    return state.log.slice(index, index, 0).get(0);
  }
}
