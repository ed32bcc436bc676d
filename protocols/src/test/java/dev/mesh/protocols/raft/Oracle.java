package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Checks Raft's safety properties (Figure 3) and its promises to clients after every step of a
 * simulation.
 */
final class Oracle {
  /**
   * How far a log may exceed its limit: by one accepted message, or by a new leader's first
   * entries.
   */
  private static final int SLACK = 2_000;

  private record Position(long index, long term) {}

  /**
   * The content of an entry, which must be the same in every log, and the term of the entry before
   * it.
   */
  private record Identity(Entry entry, long previousTerm) {}

  private record Ballot(PeerId voter, long term) {}

  private record Life(long term, long commit) {}

  /** The state of every state machine after an entry, and the membership in force then. */
  private record Standing(long stateHash, Membership membership) {}

  private final Map<Long, PeerId> leaders = new HashMap<>();
  private final Map<Ballot, PeerId> votes = new HashMap<>();

  /** The last entry that a peer has acknowledged in its term. */
  private final Map<PeerId, Position> acknowledgements = new HashMap<>();

  private final Map<Position, Identity> entries = new HashMap<>();
  private final Map<PeerId, Life> lives = new HashMap<>();
  private final Map<PeerId, Long> checkedUpTo = new HashMap<>();

  /**
   * The committed entries: entry i + 1 is at position i, with the hash of the state machine after
   * it.
   */
  private final List<Entry> committed = new ArrayList<>();

  /** The term in which entry i + 1 was committed; it may be later than the entry's own term. */
  private final List<Long> commitTerms = new ArrayList<>();

  private final List<Standing> standings = new ArrayList<>();
  private final SimulatedMachine reference;

  /** The entry that executed each command. */
  private final Map<Long, Long> executed = new HashMap<>();

  private final Map<Long, Long> readsBegun = new HashMap<>();
  private final Map<String, Integer> counts = new TreeMap<>();
  private long lastApplied;
  private long trace;

  Oracle(Membership bootstrap) {
    reference = new SimulatedMachine(bootstrap, 0, this::executed);
    standings.add(new Standing(reference.stateHash(), bootstrap));
  }

  /** Returns a hash of all events. */
  long trace() {
    return trace;
  }

  /** Returns the number of events of each kind. */
  Map<String, Integer> counts() {
    return counts;
  }

  int count(String what) {
    return counts.getOrDefault(what, 0);
  }

  void happened(String what) {
    counts.merge(what, 1, Integer::sum);
  }

  long lastCommitted() {
    return committed.size();
  }

  void started(SimulatedPeer peer) {
    lives.put(peer.id(), new Life(peer.raft().term(), peer.raft().commitIndex()));
    checkedUpTo.put(peer.id(), 0L);
    checkLog(peer);
    checkAcknowledged(peer);
  }

  /** Forgets the promises of a peer's lost replica; the new replica has made none. */
  void erased(PeerId peer) {
    happened("erasures");
    acknowledgements.remove(peer);
    votes.keySet().removeIf(ballot -> ballot.voter().equals(peer));
  }

  /** Returns the latest committed membership. */
  Membership membership() {
    return reference.mark().membership();
  }

  /** Checks a replica after each flush. */
  void observe(SimulatedPeer peer, List<Effect> effects) {
    trace = trace * 31 + effects.hashCode() + peer.id().hashCode();
    monotonic(peer);
    checkLog(peer);
    checkAcknowledged(peer);
    learnCommitted(peer);
    for (Effect effect : effects) {
      if (effect instanceof Effect.RoleChanged it && it.role() == Role.LEADER) {
        elected(peer, it.term());
      } else if (effect instanceof Effect.Send it) {
        sent(peer.id(), it);
      } else if (effect instanceof Effect.ReadReady it) {
        readReady(it);
      } else if (effect instanceof Effect.Reconfigured it) {
        require(it.index() <= committed.size(), () -> it + ", which is not committed");
      } else if (effect instanceof Effect.LeadershipTransferred) {
        happened("transfers");
      }
    }
  }

  void readBegins(long id) {
    readsBegun.put(id, lastApplied);
  }

  /** Checks state machine safety. Reads that start later must see this entry. */
  void applied(SimulatedPeer peer, List<Entry> batch) {
    for (Entry entry : batch) {
      require(
          entry.index() <= committed.size() && committed.get((int) entry.index() - 1).equals(entry),
          () -> peer.id() + " applied " + entry + ", which is not what is committed there");
      lastApplied = Math.max(lastApplied, entry.index());
    }
    checkMachine(peer);
  }

  /** Checks that each command is executed by only one entry. */
  void executed(long command, long index) {
    Long other = executed.putIfAbsent(command, index);
    require(
        other == null || other == index,
        () -> "command " + command + " was executed as " + other + " and as " + index);
  }

  /** Checks the answer that a client got: its command was executed by this entry. */
  void acknowledged(long command, long index) {
    happened("acknowledged");
    require(
        Long.valueOf(index).equals(executed.get(command)),
        () -> "command " + command + " was not executed as " + index);
  }

  void holds(SimulatedPeer peer, long logBytes) {
    if (logBytes > Scenario.MAX_LOG_BYTES) {
      happened("full logs");
    }
    require(
        logBytes <= Scenario.MAX_LOG_BYTES + SLACK,
        () -> peer.id() + " holds " + logBytes + " bytes of log");
  }

  void sessionExpired() {
    happened("sessions expired");
  }

  void installed(SimulatedPeer peer, SnapshotMark mark) {
    happened("snapshots");
    require(mark.index() <= committed.size(), () -> mark + " is not committed");
    checkMachine(peer);
  }

  private void checkMachine(SimulatedPeer peer) {
    long index = peer.machine().mark().index();
    require(
        peer.machine().stateHash() == standings.get((int) index).stateHash(),
        () -> "the machine of " + peer.id() + " differs at " + index);
  }

  private void monotonic(SimulatedPeer peer) {
    Life before = lives.get(peer.id());
    Life now = new Life(peer.raft().term(), peer.raft().commitIndex());
    require(
        now.term() >= before.term() && now.commit() >= before.commit(),
        () -> peer.id() + " went back from " + before + " to " + now);
    lives.put(peer.id(), now);
  }

  /**
   * Checks log matching: entries with the same index and term are equal in all logs, and so are the
   * terms of the entries before them. By induction, the logs are equal up to there.
   */
  private void checkLog(SimulatedPeer peer) {
    Raft raft = peer.raft();
    for (long index = raft.lastIndex(); index >= raft.firstIndex(); index--) {
      Entry entry = raft.entryAt(index);
      Identity identity = new Identity(entry, raft.termAt(index - 1));
      Identity known = entries.putIfAbsent(new Position(index, entry.term()), identity);
      require(
          known == null || known.equals(identity),
          () -> peer.id() + " holds " + identity + ", elsewhere it is " + known);
    }
  }

  /**
   * Checks that a peer still has the entries it has acknowledged, until another leader replaces its
   * log.
   */
  private void checkAcknowledged(SimulatedPeer peer) {
    Position said = acknowledgements.getOrDefault(peer.id(), new Position(0, 0));
    require(
        said.term() != peer.raft().term() || said.index() <= peer.raft().lastIndex(),
        () -> peer.id() + " lost entries after it acknowledged " + said);
  }

  private void acknowledges(PeerId peer, Position said) {
    Position before = acknowledgements.get(peer);
    if (before == null || before.term() < said.term() || before.index() < said.index()) {
      acknowledgements.put(peer, said);
    }
  }

  /**
   * Checks that, once any peer considers an entry committed, the entry stays committed at all
   * peers.
   */
  private void learnCommitted(SimulatedPeer peer) {
    Raft raft = peer.raft();
    long from = Math.max(checkedUpTo.get(peer.id()) + 1, raft.firstIndex());
    for (long index = from; index <= raft.commitIndex(); index++) {
      Entry entry = raft.entryAt(index);
      if (index == committed.size() + 1) {
        committed.add(entry);
        commitTerms.add(raft.term());
        checkChange(entry);
        reference.apply(entry);
        standings.add(new Standing(reference.stateHash(), reference.mark().membership()));
      }
      require(
          index <= committed.size() && committed.get((int) index - 1).equals(entry),
          () -> peer.id() + " committed " + entry + ", which is not what is committed there");
    }
    checkedUpTo.put(peer.id(), raft.commitIndex());
  }

  /**
   * Checks that each committed membership differs from the one before by at most one voter, and
   * that a new voter was a learner before.
   */
  private void checkChange(Entry entry) {
    if (entry.type() != EntryType.CONFIGURATION) {
      return;
    }
    happened("changes");
    Membership before = reference.mark().membership();
    Membership after = Membership.fromBytes(entry.payload());
    List<PeerId> added = new ArrayList<>(after.voters());
    added.removeAll(before.voters());
    List<PeerId> removed = new ArrayList<>(before.voters());
    removed.removeAll(after.voters());
    require(
        added.size() + removed.size() <= 1 && before.learners().containsAll(added),
        () -> "entry " + entry.index() + " changes " + before + " to " + after);
  }

  /**
   * Checks election safety and leader completeness for entries committed in earlier terms. The
   * deciding vote may arrive late, when a later term already has a leader.
   */
  private void elected(SimulatedPeer peer, long term) {
    PeerId other = leaders.putIfAbsent(term, peer.id());
    require(
        other == null || other.equals(peer.id()),
        () -> other + " and " + peer.id() + " both lead term " + term);
    Raft raft = peer.raft();
    for (long index = raft.firstIndex(); index <= committed.size(); index++) {
      long at = index;
      Entry entry = committed.get((int) at - 1);
      require(
          commitTerms.get((int) at - 1) >= term
              || (at <= raft.lastIndex() && raft.entryAt(at).equals(entry)),
          () -> "leader " + peer.id() + " of term " + term + " lacks committed entry " + at);
    }
  }

  /** Checks that a peer votes for one candidate in a term, even across crashes. */
  private void sent(PeerId from, Effect.Send send) {
    if (send.message() instanceof Message.AppendEntries it) {
      checkSent(from, it);
    } else if (send.message() instanceof Message.AppendAccepted it) {
      acknowledges(from, new Position(it.matchIndex(), it.term()));
    } else if (send.message() instanceof Message.VoteResponse it && it.granted()) {
      PeerId other = votes.putIfAbsent(new Ballot(from, it.term()), send.to());
      require(
          other == null || other.equals(send.to()),
          () -> from + " voted for " + other + " and " + send.to() + " in term " + it.term());
    } else if (send.message() instanceof Message.VoteRequest it) {
      PeerId other = votes.putIfAbsent(new Ballot(from, it.term()), from);
      require(
          other == null || other.equals(from),
          () -> from + " campaigns in term " + it.term() + " after a vote for " + other);
    }
  }

  /**
   * Checks that a message has the entries of the logs, wherever the leader has kept them. An entry
   * that no log has shown yet is remembered, so that the logs are checked against it.
   */
  private void checkSent(PeerId from, Message.AppendEntries append) {
    long previousTerm = append.prevTerm();
    for (Entry entry : append.entries()) {
      Identity sent = new Identity(entry, previousTerm);
      Identity known =
          entries.computeIfAbsent(new Position(entry.index(), entry.term()), any -> sent);
      require(known.equals(sent), () -> from + " sends " + sent + ", but the logs have " + known);
      previousTerm = entry.term();
    }
  }

  private void readReady(Effect.ReadReady ready) {
    long floor = Optional.ofNullable(readsBegun.remove(ready.id())).orElseThrow();
    happened("reads");
    require(
        ready.index() >= floor,
        () -> ready + " misses what was acknowledged before it began, up to " + floor);
  }

  private static void require(boolean holds, Supplier<String> otherwise) {
    if (!holds) {
      throw new AssertionError(otherwise.get());
    }
  }
}
