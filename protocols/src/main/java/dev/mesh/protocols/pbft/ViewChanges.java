package dev.mesh.protocols.pbft;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.CertifiedBatch;
import dev.mesh.protocols.pbft.message.NewView;
import dev.mesh.protocols.pbft.message.ViewChange;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Replaces the primary (§4.4 and §4.5.2).
 *
 * <p>Unlike in the paper, a replica whose timer expires only says that it wants the next view, and
 * keeps voting. The replica leaves its view when 2f + 1 replicas want a later view. So a replica
 * that times out alone still takes part in the group (Bravo, Chockler and Gotsman, Liveness and
 * Latency of Byzantine State-Machine Replication, 2022).
 *
 * <p>A replica also wants the next view if it has proof that the primary has equivocated. {@link
 * Retransmission} passes the proof to the replicas that do not want that view yet.
 */
final class ViewChanges {
  private static final int MAX_DOUBLINGS = 8;

  private final PbftState state;
  private final NormalCase normalCase;
  private final Checkpoints checkpoints;
  private final NewViewCollector collector;
  private final Map<PeerId, Long> wantedByOthers = new HashMap<>();
  private Optional<ViewChange> ownViewChange = Optional.empty();
  private Optional<NewView> newView = Optional.empty();

  /** The number of views that this replica has entered since it last executed a request. */
  private int doublings;

  private int inactiveTicks;

  ViewChanges(
      PbftState state, NormalCase normalCase, Checkpoints checkpoints, NewViewCollector collector) {
    this.state = state;
    this.normalCase = normalCase;
    this.checkpoints = checkpoints;
    this.collector = collector;
  }

  /**
   * Advances the timer that measures the wait for a request or for the NEW-VIEW. The time-out
   * doubles with each view. The timer pauses during a state transfer, because the waiting requests
   * may already be executed in the fetched state.
   */
  void onTick() {
    int waitedTicks = 0;
    if (!state.isActive) {
      inactiveTicks++;
      waitedTicks = inactiveTicks;
    } else if (state.hasBegun() && state.executed >= state.lowWatermark()) {
      waitedTicks = state.pool.tick();
    }
    if (waitedTicks >= Pbft.TIMEOUT_TICKS << doublings || state.isProvenFaulty(state.primary())) {
      suspectPrimary();
    }
  }

  void onRequestExecuted(long committedInView) {
    if (committedInView == state.view) {
      doublings = 0;
    }
  }

  void suspectPrimary() {
    want(state.view + 1);
  }

  /**
   * Joins a view change once f + 1 other replicas want it, because at least one of those replicas
   * is correct.
   */
  void onWanted(PeerId from, long view) {
    if (state.hasBegun() && view > wantedByOthers.getOrDefault(from, 0L)) {
      wantedByOthers.put(from, view);
      want(wantedBy(state.group.weakQuorum()));
    }
  }

  private void want(long view) {
    if (!state.hasBegun()) {
      return;
    }
    if (view > state.wantedView) {
      state.wantedView = view;
      saveView();
    }
    long agreed = Math.min(state.wantedView, wantedBy(state.group.quorum() - 1));
    if (agreed > state.view) {
      enter(agreed);
      resume();
    }
  }

  /** Returns the highest view that at least {@code count} other replicas want to reach. */
  private long wantedBy(int count) {
    return wantedByOthers.values().stream()
        .sorted(Comparator.reverseOrder())
        .skip(count - 1)
        .findFirst()
        .orElse(0L);
  }

  private void enter(long view) {
    state.view = view;
    state.wantedView = Math.max(state.wantedView, view);
    state.isActive = false;
    ownViewChange = Optional.empty();
    newView = Optional.empty();
    inactiveTicks = 0;
    doublings = Math.min(doublings + 1, MAX_DOUBLINGS);
    collector.dropBatches();
    saveView();
  }

  private void saveView() {
    Bytes views = new BinaryWriter(2 * Long.BYTES).i64(state.view).i64(state.wantedView).done();
    state.outbox.write(new DiskRecord(DiskRecord.Kind.VIEW, DiskRecord.PERMANENT, views));
  }

  /** Sends this replica's VIEW-CHANGE to the primary, if the view has not begun. */
  void resume() {
    if (state.isActive || !state.mayVote) {
      return;
    }
    ViewChange own = ownViewChange.orElseGet(this::signViewChange);
    ownViewChange = Optional.of(own);
    if (state.isPrimary()) {
      collector.add(own);
    } else {
      state.outbox.send(state.primary(), own);
    }
  }

  private ViewChange signViewChange() {
    List<Certificate> prepared =
        state.log.values().stream()
            .flatMap(slot -> slot.prepared.stream())
            .map(CertifiedBatch::certificate)
            .toList();
    ViewChange own =
        ViewChange.sign(state.group.groupId(), state.keys, state.view, state.stable, prepared);
    state.outbox.write(DiskRecord.of(DiskRecord.Kind.VIEW_CHANGE, DiskRecord.PERMANENT, own));
    return own;
  }

  /** Begins the view if this replica is its primary, and has the VIEW-CHANGEs of a quorum. */
  void announceIfReady() {
    if (!state.isActive && state.isPrimary() && state.mayVote) {
      collector.quorum().ifPresent(this::announce);
    }
  }

  private void announce(List<ViewChange> quorum) {
    NewView own = NewView.sign(state.group.groupId(), state.keys, state.view, quorum);
    onNewView(own);
    state.outbox.send(state.others, own);
    state
        .carriedOver
        .tailMap(state.lowWatermark(), false)
        .forEach((sequence, digest) ->
            normalCase.propose(sequence, collector.batch(sequence, digest).orElseThrow()));
    collector.dropBatches();
  }

  void onNewView(NewView announced) {
    if (announced.view() > state.view) {
      enter(announced.view());
    }
    if (announced.view() == state.view && !state.isActive) {
      state.outbox.write(DiskRecord.of(DiskRecord.Kind.NEW_VIEW, DiskRecord.PERMANENT, announced));
      checkpoints.adopt(announced.stable());
      activate(announced);
    }
  }

  /**
   * Begins the current view. Ignores the NEW-VIEW of an earlier view, which the disk may still
   * have.
   */
  void activate(NewView announced) {
    if (announced.view() == state.view) {
      newView = Optional.of(announced);
      state.isActive = true;
      state.carriedOver = announced.carriedOver();
      state.pool.onNewView();
    }
  }

  /**
   * Sends a replica what it needs to begin the current view: the NEW-VIEW, or this replica's
   * VIEW-CHANGE if the receiver is the new primary.
   */
  void resendTo(PeerId replica) {
    if (newView.isPresent()) {
      state.outbox.send(replica, newView.get());
    } else if (replica.equals(state.primary()) && inactiveTicks > 1) {
      resume();
    }
  }

  void restoreView(Bytes saved) {
    BinaryReader in = new BinaryReader(saved);
    state.view = in.i64();
    state.wantedView = in.i64();
    state.isActive = state.view == 0;
  }

  void restore(ViewChange saved) {
    ownViewChange = Optional.of(saved).filter(it -> it.view() == state.view);
  }
}
