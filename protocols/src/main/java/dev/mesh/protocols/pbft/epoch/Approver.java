package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.epoch.Approvals.Stance;
import dev.mesh.protocols.pbft.message.Request;
import java.util.Optional;
import java.util.Set;

/**
 * A replica of the control group in one epoch. It sends its operator's stance until the group has
 * ordered that stance, and stores the group's decision as a {@link Link}.
 */
final class Approver {
  final EpochReplica replica;
  final Approvals approvals;
  private final GroupContext context;
  private final ChainStore store;
  private final Epoch epoch;
  private final long firstNumber;
  private Pledge pledge;
  private Optional<Readiness> readiness;
  private boolean isSendDue = true;

  private Approver(
      GroupContext context,
      ChainStore store,
      EpochReplica replica,
      Approvals approvals,
      long firstNumber) {
    this.context = context;
    this.store = store;
    this.replica = replica;
    this.approvals = approvals;
    this.firstNumber = firstNumber;
    this.epoch = store.chain().current();
    this.pledge = store.pledge();
    this.readiness = own().map(it -> new Readiness(epoch, it, context.host));
  }

  /** Starts in the store's latest epoch. Returns empty if this participant is no replica there. */
  static Optional<Approver> start(GroupContext context, ChainStore store, long firstNumber) {
    Chain chain = store.chain();
    Approvals approvals = new Approvals(chain.current());
    return EpochReplica.start(context, chain, chain.current(), approvals)
        .map(replica -> new Approver(context, store, replica, approvals, firstNumber));
  }

  /** Approves a change in place of any earlier one. An empty change withdraws. */
  void choose(Optional<Change> change) {
    boolean mayHaveForgotten =
        pledge.number() == 0 && context.host.lostDiskNonce(epoch.roster()).isPresent();
    if (mayHaveForgotten || !change.equals(own())) {
      readiness = change.map(it -> new Readiness(epoch, it, context.host));
      declare(new Stance(change, false));
    }
  }

  private void declare(Stance stance) {
    long last = Math.max(firstNumber, Math.max(pledge.number(), orderedNumber()));
    // Only the thief of this replica's key can use up the numbers.
    update(pledge.followedBy(last == Long.MAX_VALUE ? last : last + 1, stance));
    isSendDue = true;
  }

  private void update(Pledge next) {
    pledge = next;
    store.update(next);
  }

  void onReady(PeerId from, Bytes signature) {
    readiness.ifPresent(it -> it.onReady(from, signature));
    if (!pledge.stance().isReady() && readiness.filter(Readiness::isComplete).isPresent()) {
      declare(new Stance(own(), true));
    }
  }

  void onTick() {
    replica.onTick();
    readiness.ifPresent(Readiness::onTick);
    if (orderedNumber() > pledge.number()) {
      declare(pledge.stance()); // replaces a stance from before the loss of the disk
    }
    isSendDue = true;
  }

  void finishStep() {
    replica
        .finalCheckpoint()
        .ifPresent(it -> store.add(new Link(Approvals.decisionIn(it.content()), it.certificate())));
    if (isOrdered()) {
      update(pledge.ordered());
    }
    if (isSendDue && store.isDurable() && !approvals.isSealed() && store.pledge().equals(pledge)) {
      isSendDue = false;
      readiness.map(Readiness::offer).ifPresent(context::add);
      if (orderedNumber() < pledge.number()) {
        Bytes command = pledge.stance().toBytes();
        Request request =
            Request.sign(replica.id, replica.keys, Approvals.LANE, pledge.number(), command);
        context.send(replica.id, epoch.roster().replicas(), request);
      }
    }
  }

  /** Returns whether the stance is in force. After the decision, a withdrawal comes too late. */
  boolean isOrdered() {
    return !approvals.isSealed()
        && orderedNumber() == pledge.number()
        && approvals.stanceOf(context.host.self()).equals(pledge.stance());
  }

  private long orderedNumber() {
    return approvals.numberOf(context.host.self());
  }

  Optional<Change> own() {
    return pledge.stance().change();
  }

  Set<PeerId> ready() {
    return readiness.map(Readiness::ready).orElse(Set.of());
  }
}
