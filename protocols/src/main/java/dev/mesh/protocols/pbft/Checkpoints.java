package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.Fetch;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Takes checkpoints, finds the stable ones, moves the watermarks and discards old log entries
 * (§4.3).
 */
final class Checkpoints {
  /**
   * A correct replica has votes for its stable checkpoint and for the next two checkpoints. Older
   * votes are dropped.
   */
  private static final int VOTES_PER_REPLICA = 3;

  /**
   * How long a replica tries to reach a stable checkpoint by executing batches, before it fetches
   * the state.
   */
  private static final int PATIENCE_TICKS = 2;

  private final PbftState state;
  private final OrderedService service;
  private final StateTransfer transfer;
  private final NavigableMap<Long, ChunkedState> snapshots = new TreeMap<>();
  private final Map<PeerId, NavigableMap<Long, SignedVote>> votes = new TreeMap<>();

  /** The latest checkpoint that is known to be stable. This replica may not have reached it yet. */
  private Certificate latest = Certificate.START;

  private int behindTicks;

  Checkpoints(PbftState state, OrderedService service) {
    this.state = state;
    this.service = service;
    this.transfer = new StateTransfer(state);
  }

  /**
   * Takes a checkpoint if one is due. The vote is sent only when the state is on disk, so that
   * other replicas can fetch the state.
   */
  void onExecuted() {
    if (state.executed % state.limits.checkpointInterval() == 0) {
      if (!snapshots.containsKey(state.executed)) { // it may have been taken before a restart
        save(state.executed, service.snapshot());
        vote(state.executed);
      }
      onCertificate(latest);
    }
  }

  private void save(long sequence, Bytes content) {
    keep(sequence, content);
    state.outbox.write(new DiskRecord(DiskRecord.Kind.SNAPSHOT, sequence, content));
  }

  void keep(long sequence, Bytes content) {
    snapshots.put(sequence, ChunkedState.of(content, state.limits.chunkBytes()));
  }

  private void vote(long sequence) {
    if (state.mayVote) {
      SignedVote vote =
          state.sign(new Vote(Phase.CHECKPOINT, 0, sequence, snapshots.get(sequence).digest()));
      state.outbox.send(state.others, vote);
      state.outbox.whenDurable(() -> onVote(vote));
    }
  }

  /** Votes for the checkpoints that are not stable yet, after a restart or a recovery. */
  void resume() {
    snapshots.tailMap(state.lowWatermark(), false).keySet().forEach(this::vote);
  }

  /** Applies the rule for stability: 2f + 1 matching CHECKPOINTs. */
  void onVote(SignedVote signed) {
    Vote vote = signed.vote();
    NavigableMap<Long, SignedVote> ofSigner = votesOf(signed.signer());
    Optional.ofNullable(ofSigner.putIfAbsent(vote.sequence(), signed))
        .ifPresent(known -> state.compare(known, signed));
    if (ofSigner.size() > VOTES_PER_REPLICA) {
      ofSigner.pollFirstEntry();
    }
    List<SignedVote> matching =
        votes.values().stream()
            .map(bySequence -> bySequence.get(vote.sequence()))
            .filter(it -> it != null && it.vote().equals(vote))
            .limit(state.group.quorum())
            .toList();
    if (matching.size() >= state.group.quorum()) {
      onCertificate(Certificate.of(vote, matching));
    }
  }

  NavigableMap<Long, SignedVote> votesOf(PeerId replica) {
    return votes.computeIfAbsent(replica, any -> new TreeMap<>());
  }

  /**
   * Adopts a stable checkpoint, unless this replica is about to reach that checkpoint by executing
   * batches.
   */
  void onCertificate(Certificate stable) {
    if (stable.sequence() > latest.sequence()) {
      latest = stable;
    }
    long distance = stable.sequence() - state.executed;
    if (distance <= 0 || distance > state.limits.checkpointInterval()) {
      adopt(stable);
    }
  }

  void onTick() {
    transfer.onTick();
    behindTicks = latest.sequence() > state.lowWatermark() ? behindTicks + 1 : 0;
    if (behindTicks >= PATIENCE_TICKS) {
      adopt(latest);
    }
  }

  /**
   * Moves the watermarks up to a stable checkpoint, and fetches the checkpoint's state if this
   * replica lacks it.
   */
  void adopt(Certificate stable) {
    long sequence = stable.sequence();
    if (sequence <= state.lowWatermark()) {
      return;
    }
    state.stable = stable;
    behindTicks = 0;
    state.outbox.write(DiskRecord.of(DiskRecord.Kind.STABLE, sequence, stable));
    state.log.headMap(sequence, true).clear();
    snapshots.headMap(sequence, false).clear();
    ChunkedState own = snapshots.get(sequence);
    if (own == null || !own.digest().equals(stable.vote().digest())) {
      // A state that differs from the quorum's is damaged, and is replaced like a missing one.
      state.executed = Math.min(state.executed, sequence - 1);
      transfer.start();
    } else if (state.executed < sequence) {
      install(own.content());
    }
  }

  void onChunk(PeerId from, Chunk chunk) {
    Optional<Bytes> complete = transfer.onChunk(from, chunk);
    if (complete.isPresent()) {
      save(state.lowWatermark(), complete.get());
      install(complete.get());
    }
  }

  private void install(Bytes content) {
    transfer.stop();
    service.restore(content);
    state.executed = state.lowWatermark();
    for (Request request : state.pool.all()) {
      service
          .lastReply(request.lane())
          .filter(reply -> reply.number() >= request.number())
          .ifPresent(reply -> state.pool.onExecuted(reply.lane(), reply.number()));
    }
  }

  Optional<Bytes> part(Fetch fetch) {
    return Optional.ofNullable(snapshots.get(fetch.sequence()))
        .map(it -> it.parts().get(fetch.digest()));
  }
}
