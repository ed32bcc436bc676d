package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.StableCheckpoint;
import dev.mesh.protocols.pbft.StateTransfer;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Chunk;
import dev.mesh.protocols.pbft.message.Fetch;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.StatusReport;
import dev.mesh.protocols.pbft.message.Verifier;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Takes one group's state from the previous epoch to the current one. A participant has an outgoing
 * replica, an incoming replica, or both.
 *
 * <ol>
 *   <li>Seal: each outgoing replica requests the seal. The usual timer replaces a primary that
 *       holds the request back. The seal's batch becomes the final checkpoint.
 *   <li>Transfer: the outgoing replicas send that checkpoint's certificate at each tick. A newcomer
 *       fetches the state from them.
 *   <li>Begin: the incoming replicas vote for the state as their first checkpoint. Once that
 *       checkpoint is stable, a replica that lags needs only the current epoch.
 *   <li>Retire: an outgoing replica deletes its state when the incoming replica beside it is
 *       established, or when 2f + 1 incoming replicas say that they are. A tombstone keeps the
 *       replica from voting again with an empty disk.
 * </ol>
 *
 * <p>The messages between the two epochs have an id of their own.
 */
final class HandOver {
  private enum Retirement {
    DUE,
    WRITING,
    DONE
  }

  private final GroupContext context;
  private final Epoch previous;
  private final Epoch current;
  private final Bytes id;
  private final Certificate decision;
  private final Optional<EpochReplica> incoming;
  private final StateTransfer transfer;
  private final Set<PeerId> established = new HashSet<>();
  private final Map<PeerId, Integer> fetches = new HashMap<>();
  private Optional<EpochReplica> outgoing;
  private Optional<Certificate> fetching = Optional.empty();
  private boolean hasAnnouncedFinal;
  private Retirement retirement = Retirement.DUE;

  HandOver(
      GroupContext context,
      Chain chain,
      Optional<EpochReplica> outgoing,
      Optional<EpochReplica> incoming) {
    this.context = context;
    this.previous = chain.previous().orElseThrow();
    this.current = chain.current();
    this.id = Epoch.derive(current.id(), "hand-over", Bytes.utf8(context.name));
    this.decision = chain.linkAfter(previous.number()).orElseThrow().certificate();
    this.outgoing = outgoing;
    this.incoming = incoming;
    this.transfer = new StateTransfer(previous.roster().replicas(), this::send);
  }

  void start() {
    Verifier verifier = context.verifier(previous);
    context.add(
        new EpochEffect.Listen(id, (from, key, message) -> admits(verifier, from, key, message)));
    outgoing.ifPresent(any -> context.listen(previous, current));
    outgoing.ifPresent(this::announce);
  }

  private boolean admits(Verifier verifier, PeerId from, Bytes key, PbftMessage message) {
    if (message instanceof Fetch || message instanceof StatusReport) {
      return current.roster().hasReplica(from, key);
    } else if (!previous.roster().has(from, key) && !current.roster().has(from, key)) {
      return false;
    }
    verifier.check(from, message);
    return true;
  }

  void close() {
    context.add(new EpochEffect.Unlisten(id));
    stopOutgoing();
  }

  /**
   * Requests the seal, or sends the final certificate. A replica without that certificate sends
   * {@link Certificate#START}, so that it hears if the others have finished without it.
   */
  private void announce(EpochReplica old) {
    Optional<Certificate> last = old.finalCheckpoint().map(StableCheckpoint::certificate);
    hasAnnouncedFinal = last.isPresent();
    if (last.isEmpty()) {
      context.send(old.id, previous.roster().replicas(), Request.seal(old.id, old.keys, decision));
    }
    context.send(id, current.roster().replicas(), last.orElse(Certificate.START));
  }

  void onMessages(Bytes messageId, PeerId from, List<? extends PbftMessage> messages) {
    if (messageId.equals(id)) {
      messages.forEach(it -> onMessage(from, it));
    } else {
      outgoing.ifPresent(it -> it.onMessages(messageId, from, messages));
    }
  }

  private void onMessage(PeerId from, PbftMessage message) {
    if (message instanceof Certificate it) {
      incoming.ifPresent(next -> onCertificate(next, from, it));
    } else if (message instanceof StatusReport) {
      established.add(from);
    } else if (message instanceof Fetch it) {
      onFetch(from, it);
    } else if (message instanceof Chunk it) {
      transfer
          .onChunk(from, it)
          .ifPresent(state -> inherit(new StableCheckpoint(fetching.orElseThrow(), state)));
    }
  }

  private void onCertificate(EpochReplica next, PeerId from, Certificate certificate) {
    if (next.isEstablished()) {
      send(from, next.pbft.status().own());
    } else if (certificate.isFinal() && awaitsState() && outgoing.isEmpty() && fetching.isEmpty()) {
      fetching = Optional.of(certificate);
      transfer.start(certificate);
    }
  }

  private void onFetch(PeerId from, Fetch fetch) {
    if (fetches.merge(from, 1, Integer::sum) <= StateTransfer.CHUNKS_PER_TICK) {
      outgoing
          .flatMap(it -> it.pbft.checkpointPart(fetch))
          .ifPresent(part -> send(from, new Chunk(fetch.digest(), part)));
    }
  }

  private boolean awaitsState() {
    return incoming.filter(it -> it.pbft.awaitsFirstState()).isPresent();
  }

  /**
   * Passes on the state with the replies to all remaining clients, so that no request runs twice.
   */
  private void inherit(StableCheckpoint last) {
    Bytes state = ClientTable.mapReplies(FinalSnapshot.contentOf(last.content()), this::carryOver);
    incoming.orElseThrow().inherit(last.sequence(), state);
  }

  private Optional<Reply> carryOver(Reply reply) {
    PeerId client = reply.lane().client();
    return current
        .roster()
        .keyOf(client)
        .map(key -> previous.roster().has(client, key) ? reply : reply.toFormerKey());
  }

  void onPersisted(Bytes groupId, long number) {
    if (number == GroupContext.TOMBSTONE_WRITE && groupId.equals(previous.groupId(context.name))) {
      retirement = Retirement.DONE;
    } else {
      outgoing.ifPresent(it -> it.onPersisted(groupId, number));
    }
  }

  void onTick() {
    fetches.clear();
    transfer.onTick();
    outgoing.ifPresent(EpochReplica::onTick);
    outgoing.ifPresent(this::announce);
  }

  void finishStep() {
    Optional<StableCheckpoint> last = outgoing.flatMap(EpochReplica::finalCheckpoint);
    if (last.isPresent() && !hasAnnouncedFinal) {
      announce(outgoing.orElseThrow());
    }
    if (awaitsState()) {
      last.ifPresent(this::inherit);
    } else {
      transfer.stop();
    }
    if (incoming.filter(it -> it.pbft.hasBegun()).isPresent()) {
      stopOutgoing(); // the machine belongs to the incoming replica now
    }
    if (retirement == Retirement.DUE && canRetire()) {
      stopOutgoing();
      retirement = Retirement.WRITING;
      context.writeTombstone(previous);
    }
  }

  private boolean canRetire() {
    return incoming
        .map(EpochReplica::isEstablished)
        .orElseGet(() -> established.size() >= current.roster().quorum());
  }

  private void stopOutgoing() {
    outgoing.ifPresent(any -> context.unlisten(previous));
    outgoing = Optional.empty();
  }

  boolean isFinished() {
    return retirement == Retirement.DONE;
  }

  private void send(PeerId to, PbftMessage message) {
    context.send(id, List.of(to), message);
  }
}
