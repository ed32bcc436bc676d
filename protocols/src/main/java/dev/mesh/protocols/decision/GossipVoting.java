package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.clock.FutureStamps;
import dev.mesh.protocols.decision.DecisionAnswer.Refused;
import dev.mesh.protocols.gossip.EntryLimits;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Reaches decisions without a leader or a majority: each peer counts the votes that gossip brings.
 * A pure state machine, not thread-safe.
 *
 * <p>Only one peer, the voter's <i>teller</i>, accepts a vote of that voter. So all peers count the
 * same vote for a voter, and a decision cannot be approved at one peer and rejected at another. A
 * peer that has received too few votes when counting ends treats the decision as expired, although
 * other peers may have reached an outcome.
 *
 * <p>After each input, the host stores the result of {@link #takeUnsaved} on disk. Only then may
 * the host answer callers, and spread the {@link #ownTallies}.
 */
public final class GossipVoting {
  /**
   * The maximum number of tallies of all peers together: a quarter of the entries that gossip can
   * hold.
   */
  static final int MAX_TALLIES = EntryLimits.DEFAULT.maxEntries() / 4;

  /** The longest note about a delivery. */
  private static final int MAX_NOTE = 500;

  private static final int MAX_TALLY_BYTES =
      EntryLimits.DEFAULT.maxValueBytes() - MAX_NOTE - Integer.BYTES;

  private final PeerId self;
  private final Map<String, Tally> tallies = new TreeMap<>();
  private final KeptDecisions decisions = new KeptDecisions();
  private final FutureStamps<String> stamps = new FutureStamps<>();
  private boolean isUnsaved;

  /**
   * @param saved the last result of {@link #takeUnsaved} before a restart
   */
  public GossipVoting(PeerId self, Optional<Bytes> saved) {
    this.self = self;
    saved.ifPresent(
        it -> new BinaryReader(it).list(in -> Tally.fromBytes(in.bytes())).forEach(this::store));
    isUnsaved = false;
  }

  /** Returns a time within which gossip reaches all peers: twice the usual number of rounds. */
  public static long spreadingMillis(int peers, long intervalMillis) {
    int doublings = Integer.SIZE - Integer.numberOfLeadingZeros(peers);
    return 2L * (1 + doublings) * intervalMillis;
  }

  /**
   * Opens a decision whose id is new.
   *
   * @param peers the number of peers, each of which will spread a tally
   */
  public DecisionAnswer propose(Tally first, int peers) {
    int bytes = first.toBytes().length();
    if (bytes > MAX_TALLY_BYTES) {
      return DecisionRefusal.TOO_LARGE_FOR_GOSSIP.with(bytes, MAX_TALLY_BYTES);
    } else if ((tallies.size() + 1) * peers > MAX_TALLIES) {
      return DecisionRefusal.GOSSIP_FULL.with(tallies.size());
    }
    store(first);
    return find(first.decision().id());
  }

  /**
   * Casts a vote. Returns empty while the vote is being forwarded to the voter's teller; in that
   * case, repeat the call after later inputs.
   *
   * @param castAtMillis when this peer first received the vote
   */
  public Optional<DecisionAnswer> vote(
      String id, String voter, boolean approves, long castAtMillis) {
    Tally tally = tallies.get(id);
    if (tally == null) {
      return Optional.of(DecisionAnswer.notFound(id));
    }
    Optional<Refused> refusal = tally.decision().refusal(voter, approves, castAtMillis);
    if (refusal.isPresent()) {
      return Optional.of(refusal.get());
    } else if (tally.tellerOf(voter).equals(self)) {
      store(tally.with(tally.decision().withVotes(Map.of(voter, approves), castAtMillis)));
    } else if (!tally.decision().votes().containsKey(voter)) {
      store(tally.forwarding(voter, approves));
      return Optional.empty();
    }
    return Optional.of(find(id));
  }

  /**
   * Merges the tally of another peer. Also accepts each forwarded vote in that tally if this peer
   * is the voter's teller.
   */
  public void receive(Tally other, long nowMillis) {
    Decision theirs = other.decision();
    if (!tallies.containsKey(theirs.id())) {
      // After counting has ended, an unknown decision is accepted only if it has an outcome.
      if (other.isObsolete(nowMillis) || (theirs.isOpen() && nowMillis >= other.closesAtMillis())) {
        return;
      }
      store(new Tally(theirs, other.tellers(), other.closesAtMillis(), Map.of()));
    }
    update(theirs.id(), ours -> ours.withVotes(theirs.votes(), nowMillis));
    theirs.delivery().ifPresent(note -> delivered(theirs.id(), note));
    other
        .forwarded()
        .forEach((voter, approves) -> {
          if (other.tellerOf(voter).equals(self) && other.acceptsForwardedVotes(nowMillis)) {
            update(theirs.id(), ours -> ours.withVotes(Map.of(voter, approves), nowMillis));
          }
        });
  }

  /**
   * Records that an approved decision was passed to its handler. The {@code note} must be ASCII
   * text.
   */
  public void delivered(String id, String note) {
    update(
        id, decision -> decision.delivered(note.substring(0, Math.min(note.length(), MAX_NOTE))));
  }

  /**
   * Expires the open decisions whose counting period is over, and drops old decisions. The
   * monotonic clock times the decisions that were proposed under a clock that was ahead.
   */
  public void tick(long nowMillis, long monotonicMillis) {
    stamps.forgetIf(id -> !tallies.containsKey(id));
    for (Tally tally : List.copyOf(tallies.values())) {
      String id = tally.decision().id();
      long proposedAtMillis = tally.decision().motion().proposedAtMillis();
      if (tally.isObsolete(nowMillis) && !tally.decision().needsDelivery()) {
        tallies.remove(id);
        decisions.remove(id);
        isUnsaved = true;
      } else if (stamps.timeOf(id, proposedAtMillis, nowMillis, monotonicMillis)
          >= tally.closesAtMillis()) {
        update(id, decision -> decision.decided(Decision.Status.EXPIRED, nowMillis));
      }
    }
  }

  private void update(String id, UnaryOperator<Decision> change) {
    Optional.ofNullable(tallies.get(id))
        .ifPresent(tally -> store(tally.with(change.apply(tally.decision()))));
  }

  private void store(Tally tally) {
    isUnsaved |= !tally.equals(tallies.put(tally.decision().id(), tally));
    decisions.put(tally.decision());
  }

  /** Returns the whole state if it has changed since the last call. */
  public Optional<Bytes> takeUnsaved() {
    if (!isUnsaved) {
      return Optional.empty();
    }
    isUnsaved = false;
    return Optional.of(
        new BinaryWriter(1024).list(tallies.values(), (it, to) -> to.bytes(it.toBytes())).done());
  }

  /** Returns the tallies that this peer spreads. */
  public List<Tally> ownTallies(long nowMillis) {
    return tallies.values().stream().filter(tally -> !tally.isObsolete(nowMillis)).toList();
  }

  public DecisionAnswer find(String id) {
    return decisions.find(id);
  }

  public DecisionChanges changesAfter(long revision) {
    return decisions.changesAfter(revision);
  }

  public List<Decision> all() {
    return List.copyOf(decisions.all());
  }
}
