package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.CertifiedBatch;
import dev.mesh.protocols.pbft.message.Equivocation;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.Signatures;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The variables that the parts of a replica share. */
final class PbftState {
  final ReplicaSet group;
  final Limits limits;
  final Signatures keys;
  final PeerId self;
  final List<PeerId> others;
  final DurableOutbox outbox = new DurableOutbox();
  final RequestPool pool = new RequestPool();

  /** The slots between the watermarks. */
  final NavigableMap<Long, Slot> log = new TreeMap<>();

  long view;
  long wantedView;

  /** Whether the view has begun. False from entering a view until its NEW-VIEW arrives. */
  boolean isActive = true;

  /** The digests that the NEW-VIEW of this view prescribes, by sequence number. */
  NavigableMap<Long, Bytes> carriedOver = new TreeMap<>();

  Certificate stable = Certificate.START;
  long executed;

  /** False while this replica recovers from the loss of its disk. */
  boolean mayVote = true;

  /** Whether the group begins with the final state of an earlier epoch. */
  boolean isSuccessor;

  /** The first proof against each replica that has equivocated. */
  private final Map<PeerId, Equivocation> proofs = new HashMap<>();

  PbftState(ReplicaSet group, Limits limits, Signatures keys) {
    this.group = group;
    this.limits = limits;
    this.keys = keys;
    this.self = keys.self();
    this.others = group.replicas().stream().filter(it -> !it.equals(self)).toList();
  }

  PeerId primary() {
    return group.primary(view);
  }

  boolean isPrimary() {
    return primary().equals(self);
  }

  long lowWatermark() {
    return stable.sequence();
  }

  /** Returns false until a successor's first checkpoint is stable. */
  boolean hasBegun() {
    return !isSuccessor || lowWatermark() > 0;
  }

  boolean isWithinWatermarks(long sequence) {
    return hasBegun() && sequence > lowWatermark() && sequence <= lowWatermark() + limits.window();
  }

  Slot slot(long sequence) {
    return log.computeIfAbsent(sequence, any -> new Slot());
  }

  Optional<CertifiedBatch> committedAt(long sequence) {
    return Optional.ofNullable(log.get(sequence)).flatMap(slot -> slot.committed);
  }

  /** Returns the sequence number up to which all batches are committed. */
  long committed() {
    long sequence = Math.max(executed, lowWatermark());
    while (committedAt(sequence + 1).isPresent()) {
      sequence++;
    }
    return sequence;
  }

  Optional<RequestBatch> batch(long sequence, Bytes digest) {
    return digest.equals(RequestBatch.NULL.digest())
        ? Optional.of(RequestBatch.NULL)
        : Optional.ofNullable(log.get(sequence)).flatMap(slot -> slot.batch(digest));
  }

  SignedVote sign(Vote vote) {
    return vote.sign(group.groupId(), keys);
  }

  /**
   * Compares two votes of one replica, and reports that replica as faulty if the votes contradict
   * each other.
   */
  void compare(SignedVote first, SignedVote second) {
    if (first.vote().contradicts(second.vote()) && !isProvenFaulty(first.signer())) {
      Equivocation proof = new Equivocation(group.groupId(), first, second);
      proofs.put(proof.accused(), proof);
      outbox.add(new PbftEffect.Accuse(proof));
    }
  }

  boolean isProvenFaulty(PeerId replica) {
    return proofs.containsKey(replica);
  }

  Optional<Equivocation> proofAgainst(PeerId replica) {
    return Optional.ofNullable(proofs.get(replica));
  }
}
