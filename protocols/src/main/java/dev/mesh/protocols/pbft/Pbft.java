package dev.mesh.protocols.pbft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.CertifiedBatch;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.Equivocation;
import dev.mesh.protocols.pbft.message.Fetch;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.NewView;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.RecoveryAnswer;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.Signatures;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.StatusReport;
import dev.mesh.protocols.pbft.message.Verifier;
import dev.mesh.protocols.pbft.message.ViewChange;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One replica of a pBFT group. Each input returns the effects that the host must carry out. Time
 * passes in ticks. An input throws {@link UnreadableCommandException} if the replica must stop
 * until it runs another build. Not thread-safe.
 *
 * <ul>
 *   <li>Signatures and certificates: {@link Verifier}, which the host calls first.
 *   <li>Pre-prepare, prepare and commit: {@link NormalCase}. Batches, fairness and the timers of
 *       requests: {@link RequestPool}.
 *   <li>Executing each request only once: {@link ClientTable}.
 *   <li>Checkpoints and watermarks: {@link Checkpoints}, with {@link StateTransfer}.
 *   <li>Time-outs and the change of the primary: {@link ViewChanges}. The batches that a new view
 *       must keep: {@link NewView#carriedOver}.
 *   <li>Votes are on disk before they are sent: {@link DurableOutbox}. Recovery from a lost disk:
 *       {@link Amnesia}.
 *   <li>Lost messages, and replicas that lag: {@link Retransmission}.
 *   <li>The end of an epoch: {@link OrderedService#isSealed}. The next one: {@link #successor}.
 * </ul>
 */
public final class Pbft {
  /** The view-change time-out in ticks, before it doubles. */
  public static final int TIMEOUT_TICKS = 10;

  /**
   * The maximum number of null requests (empty batches) per tick. A recovering replica waits for a
   * future checkpoint, and the primary proposes null requests to reach that checkpoint. The limit
   * is needed because a faulty replica can pretend to be recovering.
   */
  static final int NULL_REQUESTS_PER_TICK = 8;

  final PbftState state;
  private final OrderedService service;
  private final NormalCase normalCase;
  private final Checkpoints checkpoints;
  private final NewViewCollector collector;
  private final ViewChanges viewChanges;
  private final Retransmission retransmission;
  private final RecentReports reports = new RecentReports();
  private Optional<Amnesia> amnesia = Optional.empty();
  private long reportedWantedView;
  private long fillUpTo;

  /**
   * @param service the service that executes the batches; it must be in its initial state
   */
  public Pbft(ReplicaSet group, Limits limits, Signatures keys, OrderedService service) {
    this.state = new PbftState(group, limits, keys);
    this.service = service;
    this.normalCase = new NormalCase(state);
    this.checkpoints = new Checkpoints(state, service);
    this.collector = new NewViewCollector(state);
    this.viewChanges = new ViewChanges(state, normalCase, checkpoints, collector);
    this.retransmission = new Retransmission(state, checkpoints, viewChanges);
  }

  /**
   * Returns a replica that continues an earlier epoch. The replica orders nothing and stays in its
   * view until 2f + 1 replicas have voted for one first state; see {@link #inherit}.
   */
  public static Pbft successor(
      ReplicaSet group, Limits limits, Signatures keys, OrderedService service) {
    Pbft replica = new Pbft(group, limits, keys, service);
    replica.state.isSuccessor = true;
    return replica;
  }

  /** Votes for the state that the earlier epoch has left, as this epoch's first checkpoint. */
  public List<PbftEffect> inherit(long sequence, Bytes snapshot) {
    checkpoints.inherit(sequence, snapshot);
    return finishStep();
  }

  /** Returns whether this replica still has a use for {@link #inherit}. */
  public boolean awaitsFirstState() {
    return checkpoints.awaitsFirstState();
  }

  public boolean hasBegun() {
    return state.hasBegun();
  }

  /**
   * Starts from the records on disk, at the stable checkpoint. The later batches are committed
   * again by retransmission. Must be the first input.
   *
   * @param lostDiskNonce a new random number if the replica may have voted before and then lost its
   *     disk; otherwise empty
   */
  public List<PbftEffect> start(Collection<DiskRecord> disk, OptionalLong lostDiskNonce) {
    lostDiskNonce.ifPresent(nonce -> amnesia = Optional.of(new Amnesia(state, nonce)));
    disk.stream().sorted(Comparator.comparing(DiskRecord::kind)).forEach(this::restore);
    state.log.headMap(state.lowWatermark(), true).clear();
    resume();
    report();
    return finishStep();
  }

  private void restore(DiskRecord record) {
    switch (record.kind()) {
      case VIEW -> viewChanges.restoreView(record.content());
      case VIEW_CHANGE -> viewChanges.restore(record.as(ViewChange.class));
      case NEW_VIEW -> viewChanges.activate(record.as(NewView.class));
      case RECOVERED -> amnesia = Optional.empty();
      case SNAPSHOT -> checkpoints.keep(record.sequence(), record.content());
      case STABLE -> checkpoints.adopt(record.as(Certificate.class));
      case PRE_PREPARE -> state.slot(record.sequence()).accept(record.as(PrePrepare.class));
      case PREPARED ->
          state.slot(record.sequence()).prepared = Optional.of(record.as(CertifiedBatch.class));
    }
  }

  private void resume() {
    state.mayVote = amnesia.isEmpty();
    normalCase.resume();
    checkpoints.resume();
    viewChanges.resume();
  }

  /**
   * Takes messages that have passed the {@link Verifier}. Requests that arrive together share a
   * batch.
   */
  public List<PbftEffect> onMessages(PeerId from, List<? extends PbftMessage> messages) {
    if (!state.outbox.isFull()) {
      messages.forEach(message -> onMessage(from, message));
    }
    return finishStep();
  }

  private void onMessage(PeerId from, PbftMessage message) {
    if (message instanceof Request it) {
      propose(from, it);
    } else if (message instanceof PrePrepare it) {
      normalCase.onPrePrepare(it);
    } else if (message instanceof SignedVote it && it.vote().phase() == Phase.CHECKPOINT) {
      checkpoints.onVote(from, it);
    } else if (message instanceof SignedVote it) {
      normalCase.onVote(it);
    } else if (message instanceof CertifiedBatch it) {
      normalCase.onCommitted(it);
    } else if (message instanceof Certificate it) {
      checkpoints.onCertificate(it);
    } else if (message instanceof ViewChange it) {
      collector.add(it);
    } else if (message instanceof NewView it) {
      viewChanges.onNewView(it);
    } else if (message instanceof StatusReport it) {
      onReport(from, it);
    } else if (message instanceof RecoveryAnswer it) {
      amnesia.ifPresent(lost -> lost.onAnswer(from, it));
    } else if (message instanceof Fetch it) {
      retransmission.onFetch(from, it);
    } else if (message instanceof Chunk it) {
      checkpoints.onChunk(from, it);
      collector.onChunk(it);
    } else if (message instanceof Equivocation it) {
      state.compare(it.first(), it.second());
    }
  }

  /** Queues a new request. A client that repeats its last request gets the same reply again. */
  private void propose(PeerId from, Request request) {
    Optional<Reply> last = service.lastReply(request.lane());
    if (last.isEmpty() || !last.get().covers(request)) {
      state.pool.add(from, request);
    } else if (request.number() == last.get().number() && from.equals(request.lane().client())) {
      reply(last.get());
    }
  }

  private void onReport(PeerId from, StatusReport report) {
    reports.add(from, report);
    viewChanges.onWanted(from, report.wantedView());
    if (report.recovery().isPresent() && from.equals(state.primary())) {
      viewChanges.suspectPrimary();
    }
    retransmission.onReport(from, report);
  }

  public List<PbftEffect> onTick() {
    reports.onTick();
    collector.onTick();
    checkpoints.onTick();
    retransmission.onTick();
    viewChanges.onTick();
    amnesia.ifPresent(this::rejoinIfSafe);
    fillUpTo = Math.min(reports.awaitedCheckpoint(), state.committed() + NULL_REQUESTS_PER_TICK);
    report();
    return finishStep();
  }

  private void rejoinIfSafe(Amnesia lost) {
    if ((lost.isPastFormerVotes() && lost.hasReachedFormerView())
        || lost.isNewGroup(reports.byReplica().values())) {
      amnesia = Optional.empty();
      state.outbox.write(
          new DiskRecord(DiskRecord.Kind.RECOVERED, DiskRecord.PERMANENT, Bytes.EMPTY));
      resume();
    } else if (lost.isPastFormerVotes()) {
      viewChanges.suspectPrimary();
    }
  }

  /** Notes that the write with this number is on disk. */
  public List<PbftEffect> onPersisted(long number) {
    state.outbox.onPersisted(number);
    return finishStep();
  }

  private List<PbftEffect> finishStep() {
    state.outbox.release();
    if (state.wantedView > reportedWantedView) {
      report();
    }
    viewChanges.announceIfReady();
    while (!service.isSealed() && state.committedAt(state.executed + 1).isPresent()) {
      execute(state.committedAt(state.executed + 1).orElseThrow());
    }
    if (service.isSealed()) {
      state.pool.clear(); // no primary can have these requests executed, so no timer must run
    } else {
      normalCase.proposeWaiting(fillUpTo);
    }
    return state.outbox.drain();
  }

  private void execute(CertifiedBatch next) {
    state.executed++;
    for (Reply reply : service.deliver(state.executed, next.batch(), next.certificate())) {
      state.pool.onExecuted(reply.lane(), reply.number());
      viewChanges.onRequestExecuted(next.certificate().vote().view());
      reply(reply);
    }
    checkpoints.onExecuted();
  }

  /** Replies without waiting for the disk: a quorum has the batch on disk already. */
  private void reply(Reply reply) {
    state.outbox.add(new PbftEffect.Send(List.of(reply.lane().client()), reply.inView(state.view)));
  }

  private void report() {
    reportedWantedView = state.wantedView;
    state.outbox.send(state.others, ownReport());
  }

  private StatusReport ownReport() {
    return new StatusReport(
        state.view,
        state.isActive,
        state.wantedView,
        state.lowWatermark(),
        state.committed(),
        state.executed,
        amnesia.map(Amnesia::report));
  }

  /** Returns the stable checkpoint; empty before the first one, and while its state is fetched. */
  public Optional<StableCheckpoint> stableCheckpoint() {
    return checkpoints.stable();
  }

  /** Returns a chunk or the manifest of a checkpoint, if this replica has it. */
  public Optional<Bytes> checkpointPart(Fetch fetch) {
    return checkpoints.part(fetch);
  }

  public PbftStatus status() {
    Map<PeerId, StatusReport> all = reports.byReplica();
    all.put(state.self, ownReport());
    return new PbftStatus(state.group, ownReport(), Map.copyOf(all));
  }
}
