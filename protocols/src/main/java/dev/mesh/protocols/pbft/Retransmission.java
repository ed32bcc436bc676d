package dev.mesh.protocols.pbft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.Fetch;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.RecoveryAnswer;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.StatusReport;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Sends other replicas what they lack. The work that another replica can cause is bounded: in each
 * tick, that replica gets an answer to one status report, and a limited number of chunks.
 */
final class Retransmission {
  /**
   * The minimum age of a slot whose messages are sent again. The messages about a younger slot are
   * probably still on their way.
   */
  private static final int MIN_AGE_TICKS = 2;

  private static final int SLOTS_PER_TICK = 64;

  private final PbftState state;
  private final Checkpoints checkpoints;
  private final ViewChanges viewChanges;
  private final Set<PeerId> answered = new HashSet<>();
  private final Map<PeerId, Integer> fetches = new HashMap<>();

  Retransmission(PbftState state, Checkpoints checkpoints, ViewChanges viewChanges) {
    this.state = state;
    this.checkpoints = checkpoints;
    this.viewChanges = viewChanges;
  }

  /**
   * Forwards the requests that the timers measure to the primary, because a faulty client may have
   * sent them only to the backups.
   */
  void onTick() {
    answered.clear();
    fetches.clear();
    state.log.values().forEach(slot -> slot.ageTicks = Math.min(slot.ageTicks + 1, MIN_AGE_TICKS));
    if (!state.isPrimary()) {
      state.pool.timedOfEachClient().forEach(it -> state.outbox.send(state.primary(), it));
    }
  }

  void onReport(PeerId from, StatusReport report) {
    if (!answered.add(from)) {
      return;
    }
    Consumer<PbftMessage> send = message -> state.outbox.send(from, message);
    if (report.recovery().isPresent() && state.mayVote && state.hasBegun()) {
      send.accept(
          new RecoveryAnswer(
              report.recovery().get().nonce(), state.lowWatermark(), state.wantedView));
    }
    if (report.wantedView() <= state.view) {
      state.proofAgainst(state.primary()).ifPresent(send);
    }
    if (report.stable() < state.lowWatermark()) {
      send.accept(state.stable);
    }
    checkpoints
        .votesOf(state.self)
        .tailMap(Math.max(report.stable(), state.lowWatermark()), false)
        .values()
        .forEach(send);
    if (report.view() < state.view || (report.view() == state.view && !report.isActive())) {
      viewChanges.resendTo(from);
    }
    for (Slot slot :
        state
            .log
            .subMap(report.committed(), false, report.committed() + SLOTS_PER_TICK, true)
            .values()) {
      if (slot.ageTicks >= MIN_AGE_TICKS) {
        resend(slot, send);
      }
    }
  }

  private void resend(Slot slot, Consumer<PbftMessage> send) {
    if (slot.committed.isPresent()) {
      send.accept(slot.committed.get());
    } else if (slot.isAcceptedIn(state.view)) {
      slot.accepted.filter(it -> state.isPrimary()).ifPresent(send);
      slot.ownVotes.values().forEach(send);
    }
  }

  void onFetch(PeerId from, Fetch fetch) {
    if (fetches.merge(from, 1, Integer::sum) <= StateTransfer.CHUNKS_PER_TICK) {
      checkpoints
          .part(fetch)
          .or(() -> state.batch(fetch.sequence(), fetch.digest()).map(RequestBatch::bytes))
          .ifPresent(content -> state.outbox.send(from, new Chunk(fetch.digest(), content)));
    }
  }
}
