package dev.mesh.cli.demo;

import dev.mesh.pbft.link.Contacts;
import dev.mesh.pbft.link.Ed25519;
import dev.mesh.pbft.link.PbftTransport;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.PbftEffect;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.Signatures;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.StatusReport;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Speaks in a pBFT group with the key and at the port of a killed primary. It answers each request
 * with a lie, proposes the request to one backup and the null request to the others, and forges
 * votes once it has been replaced. Thread-safe.
 *
 * <p>It runs only in the process of {@code mesh demo}, never in a peer; {@code LayersTest} holds
 * this.
 */
final class Liar implements PbftTransport.Receiver, AutoCloseable {
  private final ReplicaSet group;
  private final long view;
  private final Bytes lie;
  private final Signatures keys;
  private final PbftTransport transport;
  private final Map<PeerId, Long> committed = new ConcurrentHashMap<>();
  private final AtomicInteger falseReplies = new AtomicInteger();

  /**
   * @param key the key of the primary of {@code view}
   * @param lie the answer to every request
   */
  Liar(TrustList list, String meshName, String groupName, long view, SigningKey key, Bytes lie) {
    this.group = list.group(meshName, groupName);
    this.view = view;
    this.lie = lie;
    PeerId self = group.primary(view);
    this.keys = new Ed25519(list).signingAs(self, key);
    this.transport = new PbftTransport(Contacts.of(list, self, key), meshName, Optional.empty());
    transport.register(group.groupId(), this);
  }

  /** Returns whether all other replicas have reported to this one. */
  boolean isConnected() {
    return committed.size() == group.replicas().size() - 1;
  }

  int falseReplies() {
    return falseReplies.get();
  }

  @Override
  public Optional<PbftMessage> verify(PeerId from, Bytes key, Bytes message) {
    return Optional.of(PbftCodec.decode(message));
  }

  @Override
  public void receive(PeerId from, List<PbftMessage> messages, Runnable onDone) {
    for (PbftMessage message : messages) {
      if (message instanceof Request request) {
        onRequest(from, request);
      } else if (message instanceof StatusReport report && report.view() == view) {
        committed.put(from, report.committed());
        send(from, report); // seems alive and up to date
      } else if (message instanceof StatusReport report) {
        Vote vote = new Vote(Phase.COMMIT, report.view(), 1, RequestBatch.NULL.digest());
        send(from, new SignedVote(vote, from, keys.sign(Bytes.EMPTY)));
      }
    }
    onDone.run();
  }

  private void onRequest(PeerId from, Request request) {
    falseReplies.incrementAndGet();
    send(request.lane().client(), new Reply(view, request.lane(), request.number(), lie));
    long next = committed.values().stream().reduce(0L, Math::max) + 1;
    for (PeerId to : group.replicas()) {
      RequestBatch batch = to.equals(from) ? RequestBatch.of(List.of(request)) : RequestBatch.NULL;
      Vote vote = new Vote(Phase.PRE_PREPARE, view, next, batch.digest());
      send(to, new PrePrepare(vote.sign(group.groupId(), keys), batch));
    }
  }

  private void send(PeerId to, PbftMessage message) {
    transport.send(
        group.groupId(), List.of(new PbftEffect.Send(List.of(to), message)), any -> true);
  }

  @Override
  public void close() {
    transport.close();
  }
}
