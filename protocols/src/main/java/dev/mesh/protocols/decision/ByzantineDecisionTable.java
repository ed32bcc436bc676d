package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.Names;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * A {@link DecisionTable} for participants that may lie: any client, and up to f replicas. Each
 * command comes with the participant that has signed it. Not thread-safe.
 *
 * <ul>
 *   <li>A participant casts only its own vote.
 *   <li>A decision's id is a digest of its proposer and its motion, so that no vote counts for
 *       another motion.
 *   <li>An approved motion with a type triggers an action, so the threshold of such a motion must
 *       require the approval of f + 1 replicas.
 *   <li>A decision expires, or counts as delivered, only when f + 1 replicas say so.
 *   <li>Each proposer may fill only a fixed share of the table. Its old decisions are dropped to
 *       make room, and cannot be opened again.
 * </ul>
 */
public final class ByzantineDecisionTable {
  public static final String ID_PREFIX = "pbft-";

  /** Explains a decision that {@link Decision#wasEndedByReplicaChange}. */
  public static final String ENDED_BY_CHANGE =
      "the replicas or keys of pBFT changed while the decision was open; propose it again";

  private static final int MAX_NOTE_LENGTH = 400;

  /** The table has room for the shares of 32 participants. */
  private static final long SHARE_BYTES = DecisionTable.MAX_BYTES / 32;

  private static final int MIN_COUNTED_BYTES = 2048;

  /**
   * The data about a decision that the underlying {@link DecisionTable} does not store.
   *
   * @param seconders while the decision is open, the replicas that want to expire it; afterwards,
   *     the replicas that have delivered it
   */
  private record Kept(String id, String proposer, int bytes, SortedSet<String> seconders) {}

  private ReplicaSet group;

  /**
   * The additional data of each decision, by id, in the order in which the decisions were proposed.
   */
  private final Map<String, Kept> kept = new LinkedHashMap<>();

  /** For each proposer, the latest proposal time among its dropped decisions. */
  private final SortedMap<String, Long> droppedUpToMillis = new TreeMap<>();

  private DecisionTable table = new DecisionTable();

  public ByzantineDecisionTable(ReplicaSet group) {
    this.group = group;
  }

  /** Counts the replicas of another epoch from now on. */
  public void useReplicas(ReplicaSet replicas) {
    group = replicas;
  }

  /**
   * Expires the open decisions, and forgets who has reported a delivery. A key that is being
   * replaced may have voted, and the thresholds were checked against the old f.
   *
   * <p>State and answers must equal those of 0.6, because pBFT groups follow no feature level. So
   * the only mark of such a decision is its time, which is exactly its deadline. A later vote gets
   * {@link DecisionRefusal#DEADLINE_PASSED}, which the voter's peer must correct.
   */
  public void endEpoch() {
    table.expireAll();
    kept.values().forEach(it -> it.seconders().clear());
  }

  public DecisionAnswer apply(PeerId signer, DecisionCommand command) {
    if (command instanceof DecisionCommand.Propose it) {
      return propose(signer.value(), withDigestId(signer, it.motion()));
    } else if (!kept.containsKey(command.id())) {
      return DecisionAnswer.notFound(command.id());
    } else if (command instanceof DecisionCommand.Vote it && !it.voter().equals(signer.value())) {
      return DecisionRefusal.VOTE_FOR_ANOTHER.with(signer.value());
    }
    Decision before = decision(command.id());
    if (!(command instanceof DecisionCommand.Vote) && !second(signer, before, command)) {
      return new DecisionAnswer.Found(before);
    }
    DecisionAnswer answer = table.apply(command);
    if (decision(command.id()).status() != before.status()) {
      kept.get(command.id()).seconders().clear();
    }
    return answer;
  }

  private Decision decision(String id) {
    return ((DecisionAnswer.Found) table.find(id)).decision();
  }

  private static Motion withDigestId(PeerId proposer, Motion it) {
    BinaryWriter out = new BinaryWriter(256).text(proposer.value());
    it.writeTo(out);
    String id = ID_PREFIX + Digests.hex(Digests.of(out.done()));
    return new Motion(
        id,
        it.type(),
        it.body(),
        it.voters(),
        it.threshold(),
        it.proposedAtMillis(),
        it.deadlineMillis());
  }

  private DecisionAnswer propose(String proposer, Motion motion) {
    int bytes = Math.max(MIN_COUNTED_BYTES, motion.bytes());
    if (kept.containsKey(motion.id())) {
      return table.find(motion.id());
    } else if (!isWellFormed(motion)
        || motion.proposedAtMillis() <= droppedUpToMillis.getOrDefault(proposer, -1L)) {
      return DecisionRefusal.MALFORMED_OR_OLD.with();
    } else if (motion.type().isPresent() && canBeCarriedByLiars(motion)) {
      return DecisionRefusal.TOO_FEW_REPLICAS.with(group.weakQuorum());
    } else if (!makeRoom(proposer, bytes)) {
      return DecisionRefusal.SHARE_FULL.with(proposer);
    }
    DecisionAnswer answer = table.apply(new DecisionCommand.Propose(motion));
    if (answer instanceof DecisionAnswer.Found) {
      kept.put(motion.id(), new Kept(motion.id(), proposer, bytes, new TreeSet<>()));
    }
    return answer;
  }

  private static boolean isWellFormed(Motion motion) {
    return motion.threshold() > 0
        && motion.threshold() <= 1
        && !motion.voters().isEmpty()
        && motion.voters().stream().distinct().count() == motion.voters().size()
        && Stream.concat(motion.voters().stream(), motion.type().stream())
            .allMatch(it -> Names.isValid(it, 80, "._-"));
  }

  /**
   * Returns whether the votes of the possible liars (all clients and f replicas) would be enough to
   * meet the threshold.
   */
  private boolean canBeCarriedByLiars(Motion motion) {
    long replicas = motion.voters().stream().map(PeerId::new).filter(group::contains).count();
    return motion.isCarriedBy(
        motion.voters().size() - replicas + Math.min(replicas, group.weakQuorum() - 1));
  }

  /**
   * Drops a proposer's oldest finished decisions until a new decision fits in the proposer's share
   * of the table. Returns whether the new decision fits.
   */
  private boolean makeRoom(String proposer, int bytes) {
    List<Kept> own = kept.values().stream().filter(it -> it.proposer().equals(proposer)).toList();
    long excess = own.stream().mapToLong(Kept::bytes).sum() + bytes - SHARE_BYTES;
    for (Kept old : own) {
      Decision decision = decision(old.id());
      if (excess > 0 && !decision.isOpen() && !decision.needsDelivery()) {
        table.drop(decision);
        kept.remove(old.id());
        droppedUpToMillis.merge(proposer, decision.motion().proposedAtMillis(), Math::max);
        excess -= old.bytes();
      }
    }
    return excess <= 0;
  }

  /** Notes that a replica supports a command, and returns whether f + 1 replicas do. */
  private boolean second(PeerId signer, Decision decision, DecisionCommand command) {
    boolean isDue =
        command instanceof DecisionCommand.Delivered it
            ? decision.needsDelivery() && it.note().length() <= MAX_NOTE_LENGTH
            : decision.isOpen()
                && ((DecisionCommand.Expire) command).nowMillis()
                    >= decision.motion().deadlineMillis();
    if (!isDue || !group.contains(signer)) {
      return false;
    }
    Set<String> seconders = kept.get(decision.id()).seconders();
    seconders.add(signer.value());
    return seconders.size() >= group.weakQuorum();
  }

  /**
   * Returns a motion that is not too old for this table. After a proposer's clock was ahead, its
   * dropped decisions may be newer than the present. The motion then moves behind all of them and
   * keeps its duration, which {@link DecisionExpiry} observes.
   */
  public Motion afterDropped(PeerId proposer, Motion it) {
    long droppedMillis = droppedUpToMillis.getOrDefault(proposer.value(), -1L);
    if (it.proposedAtMillis() > droppedMillis) {
      return it;
    }
    long latestMillis =
        kept.values().stream()
            .filter(own -> own.proposer().equals(proposer.value()))
            .mapToLong(own -> decision(own.id()).motion().proposedAtMillis())
            .reduce(droppedMillis, Math::max);
    long shiftMillis = latestMillis + 1 - it.proposedAtMillis();
    return new Motion(
        it.id(),
        it.type(),
        it.body(),
        it.voters(),
        it.threshold(),
        it.proposedAtMillis() + shiftMillis,
        it.deadlineMillis() + shiftMillis);
  }

  /**
   * Returns the commands that report overdue decisions. None has the very millisecond of its
   * deadline, because that time marks the {@link #endEpoch end of an epoch}.
   */
  public List<DecisionCommand> overdue(
      DecisionExpiry expiry, long meshMillis, long monotonicMillis) {
    return expiry.overdue(table, meshMillis, monotonicMillis).stream()
        .filter(it ->
            ((DecisionCommand.Expire) it).nowMillis() > decision(it.id()).motion().deadlineMillis())
        .toList();
  }

  /** Returns the command that reports a delivery, with its note cut to the permitted length. */
  public static DecisionCommand delivered(String id, String note) {
    return new DecisionCommand.Delivered(
        id, note.substring(0, Math.min(note.length(), MAX_NOTE_LENGTH)));
  }

  /**
   * Returns whether the table still waits for a replica to report a decision as expired or
   * delivered.
   */
  public boolean awaits(PeerId replica, String id) {
    return kept.containsKey(id) && !kept.get(id).seconders().contains(replica.value());
  }

  /** Returns the decisions, for reading. */
  public DecisionTable table() {
    return table;
  }

  public Bytes toBytes() {
    return new BinaryWriter(1024)
        .bytes(table.toBytes())
        .list(
            kept.values(),
            (it, out) ->
                out.text(it.id()).text(it.proposer()).i32(it.bytes()).texts(it.seconders()))
        .list(droppedUpToMillis.entrySet(), (it, out) -> out.text(it.getKey()).i64(it.getValue()))
        .done();
  }

  public void restore(Bytes snapshot) {
    BinaryReader in = new BinaryReader(snapshot);
    table = DecisionTable.fromBytes(in.bytes());
    kept.clear();
    in.list(from -> new Kept(from.text(), from.text(), from.i32(), new TreeSet<>(from.texts())))
        .forEach(it -> kept.put(it.id(), it));
    droppedUpToMillis.clear();
    in.list(from -> Map.entry(from.text(), from.i64()))
        .forEach(it -> droppedUpToMillis.put(it.getKey(), it.getValue()));
    in.end();
  }
}
