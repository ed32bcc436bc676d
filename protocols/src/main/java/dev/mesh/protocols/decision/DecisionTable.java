package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.decision.DecisionAnswer.Found;
import dev.mesh.protocols.decision.DecisionAnswer.Refused;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The decisions that a group of peers replicates. The table works with any consensus protocol that
 * gives all replicas the same commands in the same order. A finished decision is kept until the
 * table needs room for a new decision. Not thread-safe.
 */
public final class DecisionTable {
  static final int MAX_DECISIONS = 10_000;
  static final int MAX_MOTION_BYTES = 64 * 1024;
  static final long MAX_BYTES = 16 << 20;

  private final KeptDecisions decisions = new KeptDecisions();

  /** The ids of the decisions that are open or need delivery. */
  private final Set<String> unfinished = new TreeSet<>();

  /** The size of all motions. */
  private long bytes;

  public DecisionAnswer apply(DecisionCommand command) {
    Optional<Decision> known = decisions.get(command.id());
    if (command instanceof DecisionCommand.Propose it) {
      return known.isEmpty() ? propose(it.motion()) : repeat(known.get(), it.motion());
    } else if (known.isEmpty()) {
      return DecisionAnswer.notFound(command.id());
    } else if (command instanceof DecisionCommand.Vote it) {
      return vote(known.get(), it);
    } else if (command instanceof DecisionCommand.Expire it
        && canExpire(known.get(), it.nowMillis())) {
      return store(known.get().decided(Decision.Status.EXPIRED, it.nowMillis()));
    } else if (command instanceof DecisionCommand.Delivered it) {
      return store(known.get().delivered(it.note()));
    }
    return new Found(known.get());
  }

  private DecisionAnswer propose(Motion motion) {
    int size = motion.bytes();
    Optional<Refused> tooLarge = sizeRefusal(motion);
    if (tooLarge.isPresent()) {
      return tooLarge.get();
    }
    while (decisions.all().size() >= MAX_DECISIONS || bytes + size > MAX_BYTES) {
      if (!dropOldestFinished()) {
        return DecisionRefusal.TABLE_FULL.with(unfinished.size());
      }
    }
    bytes += size;
    return store(Decision.open(motion));
  }

  /** Returns a refusal if the motion exceeds the size limit; empty otherwise. */
  public static Optional<Refused> sizeRefusal(Motion motion) {
    return motion.bytes() <= MAX_MOTION_BYTES
        ? Optional.empty()
        : Optional.of(DecisionRefusal.MOTION_TOO_LARGE.with(motion.bytes(), MAX_MOTION_BYTES));
  }

  private boolean dropOldestFinished() {
    Optional<Decision> oldest =
        decisions.all().stream().filter(it -> !unfinished.contains(it.id())).findFirst();
    oldest.ifPresent(this::drop);
    return oldest.isPresent();
  }

  void drop(Decision finished) {
    decisions.remove(finished.id());
    bytes -= finished.motion().bytes();
  }

  private static DecisionAnswer repeat(Decision known, Motion motion) {
    return known.motion().isRepeatedBy(motion)
        ? new Found(known)
        : DecisionRefusal.ID_TAKEN.with(motion.id());
  }

  private DecisionAnswer vote(Decision decision, DecisionCommand.Vote vote) {
    Optional<Refused> refusal = decision.refusal(vote.voter(), vote.approves(), vote.atMillis());
    return refusal.isPresent()
        ? refusal.get()
        : store(decision.withVotes(Map.of(vote.voter(), vote.approves()), vote.atMillis()));
  }

  private DecisionAnswer store(Decision decision) {
    decisions.put(decision);
    track(decision);
    return new Found(decision);
  }

  private void track(Decision decision) {
    if (decision.isOpen() || decision.needsDelivery()) {
      unfinished.add(decision.id());
    } else {
      unfinished.remove(decision.id());
    }
  }

  // ---- the work of the leader

  /** Returns the open decisions, for {@link DecisionExpiry}. */
  List<Decision> open() {
    return unfinished().filter(Decision::isOpen).toList();
  }

  /** Expires all open decisions now. The table has no clock, so each is dated at its deadline. */
  void expireAll() {
    open().forEach(it -> store(it.decided(Decision.Status.EXPIRED, it.motion().deadlineMillis())));
  }

  private static boolean canExpire(Decision decision, long nowMillis) {
    return decision.motion().task().isPresent() || nowMillis >= decision.motion().deadlineMillis();
  }

  /** Returns the approved decisions that have yet to reach their handlers. */
  public List<Decision> undelivered() {
    return unfinished().filter(it -> it.needsDelivery() && it.motion().task().isEmpty()).toList();
  }

  /** Returns the decisions that tasks have asked for, and that are open or need delivery. */
  public List<Decision> awaitedByTasks() {
    return unfinished().filter(it -> it.motion().task().isPresent()).toList();
  }

  private Stream<Decision> unfinished() {
    return unfinished.stream().map(id -> decisions.get(id).orElseThrow());
  }

  // ---- questions

  public DecisionAnswer find(String id) {
    return decisions.find(id);
  }

  public DecisionChanges changesAfter(long revision) {
    return decisions.changesAfter(revision);
  }

  public List<Decision> all() {
    return List.copyOf(decisions.all());
  }

  // ---- snapshots

  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(1024).i64(bytes);
    decisions.writeTo(out);
    return out.done();
  }

  public static DecisionTable fromBytes(Bytes snapshot) {
    BinaryReader in = new BinaryReader(snapshot);
    DecisionTable table = new DecisionTable();
    table.bytes = in.i64();
    table.decisions.readFrom(in);
    in.end();
    table.decisions.all().forEach(table::track);
    return table;
  }
}
