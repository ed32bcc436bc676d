package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.UnreadableCommandException;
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
 *
 * <p>Correct replicas can reach different states if they run different builds:
 *
 * <ul>
 *   <li>A replica that differs from 2f + 1 others takes their state, or stops if it could not read
 *       a command: {@link #adopt}.
 *   <li>If no state has 2f + 1 votes, the group stops at the high watermark. Replicas that restart
 *       with the same build execute the batches again, and replace their votes: {@link
 *       #reconsider}.
 * </ul>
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

  /** The states that differ from {@link #snapshots}, found by executing the batches again. */
  private final NavigableMap<Long, ChunkedState> recomputed = new TreeMap<>();

  private final Map<PeerId, NavigableMap<Long, SignedVote>> votes = new TreeMap<>();

  /** The latest checkpoint that is known to be stable. This replica may not have reached it yet. */
  private Certificate latest = Certificate.START;

  private int behindTicks;
  private long reportedDivergence;

  Checkpoints(PbftState state, OrderedService service) {
    this.state = state;
    this.service = service;
    this.transfer = new StateTransfer(state.others, state.outbox::send);
  }

  /**
   * Takes a checkpoint if one is due. The vote is sent only when the state is on disk, so that
   * other replicas can fetch the state.
   */
  void onExecuted() {
    long sequence = state.executed;
    if (sequence % state.limits.checkpointInterval() == 0 || service.isSealed()) {
      ChunkedState taken = chunked(service.snapshot());
      ChunkedState voted = snapshots.get(sequence); // taken before a restart or a state transfer
      if (voted == null) {
        save(sequence, taken);
        vote(sequence);
      } else if (!voted.digest().equals(taken.digest())) {
        recomputed.put(sequence, taken);
      }
      reconsider(sequence);
      onCertificate(latest);
    }
  }

  /**
   * Replaces this replica's vote by one for the recomputed state, but only if f + 1 other replicas
   * have voted against the old state. Without that condition, a checkpoint that was stable before
   * an upgrade could become stable a second time, with another digest.
   */
  private void reconsider(long sequence) {
    ChunkedState voted = snapshots.get(sequence);
    if (voted == null || sequence <= state.lowWatermark() || !isDisputed(sequence, voted)) {
      return;
    }
    reportDivergence(sequence);
    ChunkedState next = recomputed.remove(sequence);
    if (next != null) {
      save(sequence, next);
      vote(sequence);
    }
  }

  private boolean isDisputed(long sequence, ChunkedState own) {
    return state.others.stream()
            .map(replica -> votesOf(replica).get(sequence))
            .filter(it -> it != null && !it.vote().digest().equals(own.digest()))
            .count()
        >= state.group.weakQuorum();
  }

  private void reportDivergence(long sequence) {
    if (sequence > reportedDivergence) {
      reportedDivergence = sequence;
      state.outbox.add(new PbftEffect.Diverged(sequence));
    }
  }

  private void save(long sequence, ChunkedState snapshot) {
    snapshots.put(sequence, snapshot);
    state.outbox.write(new DiskRecord(DiskRecord.Kind.SNAPSHOT, sequence, snapshot.content()));
  }

  boolean awaitsFirstState() {
    return !state.hasBegun() && snapshots.isEmpty();
  }

  /** Votes for a successor's first state. A replica does so only once, also across restarts. */
  void inherit(long sequence, Bytes content) {
    if (awaitsFirstState()) {
      save(sequence, chunked(content));
      vote(sequence);
    }
  }

  void keep(long sequence, Bytes content) {
    snapshots.put(sequence, chunked(content));
  }

  private ChunkedState chunked(Bytes content) {
    return ChunkedState.of(content, state.limits.chunkBytes());
  }

  private void vote(long sequence) {
    if (state.mayVote) {
      ChunkedState snapshot = snapshots.get(sequence);
      long mark = service.isFinal(snapshot.content()) ? Certificate.FINAL : 0;
      SignedVote vote = state.sign(new Vote(Phase.CHECKPOINT, mark, sequence, snapshot.digest()));
      state.outbox.send(state.others, vote);
      state.outbox.whenDurable(() -> onVote(state.self, vote));
    }
  }

  /** Votes for the checkpoints that are not stable yet, after a restart or a recovery. */
  void resume() {
    snapshots.tailMap(state.lowWatermark(), false).keySet().forEach(this::vote);
  }

  /** Applies the rule for stability: 2f + 1 matching CHECKPOINTs. */
  void onVote(PeerId from, SignedVote signed) {
    Vote vote = signed.vote();
    NavigableMap<Long, SignedVote> ofSigner = votesOf(signed.signer());
    if (from.equals(signed.signer())) {
      ofSigner.put(vote.sequence(), signed);
    } else { // a liar must not bring back a vote that its signer has replaced
      ofSigner.putIfAbsent(vote.sequence(), signed);
    }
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
    } else {
      reconsider(vote.sequence());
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
    if (distance <= 0 || distance > state.limits.checkpointInterval() || !state.hasBegun()) {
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
   *
   * @throws UnreadableCommandException if the quorum has another state, and this replica has
   *     skipped a command that it could not read
   */
  void adopt(Certificate stable) {
    long sequence = stable.sequence();
    if (sequence <= state.lowWatermark()) {
      return;
    }
    Bytes digest = stable.vote().digest();
    Optional<ChunkedState> voted = Optional.ofNullable(snapshots.get(sequence));
    Optional<ChunkedState> reached =
        Optional.ofNullable(recomputed.get(sequence))
            .or(() -> voted)
            .filter(any -> state.executed >= sequence);
    boolean agrees = reached.filter(it -> it.digest().equals(digest)).isPresent();
    if (reached.isPresent() && !agrees) {
      stopIfCommandWasSkipped();
      reportDivergence(sequence);
    }
    moveWatermarks(stable);
    if (agrees) {
      Optional.ofNullable(recomputed.remove(sequence)).ifPresent(it -> save(sequence, it));
    } else {
      recomputed.clear(); // the later states come from the one that is replaced
      state.executed = Math.min(state.executed, sequence - 1);
      voted
          .filter(it -> it.digest().equals(digest))
          .ifPresentOrElse(it -> install(it.content()), () -> transfer.start(stable));
    }
  }

  private void stopIfCommandWasSkipped() {
    Optional<String> reason = service.unreadableAfter(state.lowWatermark());
    if (reason.isPresent()) {
      throw new UnreadableCommandException(reason.get());
    }
  }

  private void moveWatermarks(Certificate stable) {
    long sequence = stable.sequence();
    state.stable = stable;
    behindTicks = 0;
    state.outbox.write(DiskRecord.of(DiskRecord.Kind.STABLE, sequence, stable));
    state.log.headMap(sequence, true).clear();
    snapshots.headMap(sequence, false).clear();
    recomputed.headMap(sequence, false).clear();
  }

  void onChunk(PeerId from, Chunk chunk) {
    Optional<Bytes> complete = transfer.onChunk(from, chunk);
    if (complete.isPresent()) {
      save(state.lowWatermark(), chunked(complete.get()));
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
          .filter(reply -> reply.covers(request) || reply.number() < request.number())
          .ifPresent(reply -> state.pool.onExecuted(reply.lane(), reply.number()));
    }
  }

  Optional<StableCheckpoint> stable() {
    return Optional.ofNullable(snapshots.get(state.lowWatermark()))
        .filter(it -> it.digest().equals(state.stable.vote().digest()))
        .map(it -> new StableCheckpoint(state.stable, it.content()));
  }

  Optional<Bytes> part(Fetch fetch) {
    return Optional.ofNullable(snapshots.get(fetch.sequence()))
        .map(it -> it.parts().get(fetch.digest()));
  }
}
