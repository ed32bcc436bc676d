package dev.mesh.multijvm;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.pbft.PbftSettings;
import dev.mesh.pbft.link.Contacts;
import dev.mesh.pbft.link.Ed25519;
import dev.mesh.pbft.link.PbftTransport;
import dev.mesh.pbft.link.SigningKey;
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
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A process that takes the key and the port of the first primary. It proposes each request to one
 * backup and the null request to the others, lies to clients, and forges a vote once it has been
 * replaced.
 */
public final class ByzantineReplica implements PbftTransport.Receiver {
  private final ReplicaSet group;
  private final Signatures keys;
  private final PbftTransport transport;
  private final AtomicLong committed = new AtomicLong();

  private ByzantineReplica(Config config) {
    PbftSettings settings = PbftSettings.of(config).orElseThrow();
    SigningKey key = SigningKey.in(Path.of(config.getString("mesh.data-dir")));
    group = settings.list().group(settings.meshName(), PbftIT.GROUP);
    keys = new Ed25519(settings.list()).signingAs(settings.name(), key);
    transport =
        new PbftTransport(
            Contacts.of(settings.list(), settings.name(), key),
            settings.meshName(),
            settings.localHost());
  }

  /** Takes the settings of the replaced peer as its argument. */
  public static void main(String[] arguments) throws InterruptedException {
    ByzantineReplica replica =
        new ByzantineReplica(ConfigFactory.load(ConfigFactory.parseString(arguments[0])));
    replica.transport.register(replica.group.groupId(), replica);
    Thread.currentThread().join();
  }

  @Override
  public Optional<PbftMessage> verify(PeerId from, Bytes key, Bytes message) {
    return Optional.of(PbftCodec.decode(message));
  }

  @Override
  public void receive(PeerId from, List<PbftMessage> messages, Runnable onDone) {
    for (PbftMessage message : messages) {
      if (message instanceof Request request) {
        send(from, new Reply(0, request.lane(), request.number(), Bytes.utf8("a lie")));
        group
            .replicas()
            .forEach(
                to ->
                    propose(
                        to,
                        to.equals(from) ? RequestBatch.of(List.of(request)) : RequestBatch.NULL));
      } else if (message instanceof StatusReport report && report.view() == 0) {
        committed.accumulateAndGet(report.committed(), Math::max);
        send(from, report);
      } else if (message instanceof StatusReport) {
        send(
            from,
            new SignedVote(
                new Vote(Phase.COMMIT, 1, 1, RequestBatch.NULL.digest()),
                from,
                keys.sign(Bytes.EMPTY)));
      }
    }
    onDone.run();
  }

  private void propose(PeerId to, RequestBatch batch) {
    Vote vote = new Vote(Phase.PRE_PREPARE, 0, committed.get() + 1, batch.digest());
    send(to, new PrePrepare(vote.sign(group.groupId(), keys), batch));
  }

  private void send(PeerId to, PbftMessage message) {
    transport.send(
        group.groupId(), List.of(new PbftEffect.Send(List.of(to), message)), any -> true);
  }
}
