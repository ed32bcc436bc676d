package dev.mesh.peer.join;

import java.nio.ByteBuffer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.InternalClusterAction;
import org.apache.pekko.remote.artery.OutboundHandshake;
import org.apache.pekko.remote.artery.RemoteInstrument;

/**
 * Notices two messages of Pekko's that no public API reports. The first is a handshake for another
 * actor system name or host name, which Pekko drops without an answer. The second is a seed node's
 * answer to a join, after which Pekko may end the actor system. Adds nothing to any message.
 */
public final class HandshakeInstrument extends RemoteInstrument {
  /** Any number from 8 to 31 would do, because this instrument writes no metadata. */
  private static final byte IDENTIFIER = 29;

  private final ExtendedActorSystem system;

  /** Called by Pekko; see {@code pekko.remote.artery.advanced.instruments}. */
  public HandshakeInstrument(ExtendedActorSystem system) {
    this.system = system;
  }

  @Override
  public byte identifier() {
    return IDENTIFIER;
  }

  @Override
  public void remoteMessageReceived(
      ActorRef recipient, Object message, ActorRef sender, int size, long time) {
    if (message instanceof OutboundHandshake.HandshakeReq it) {
      Address called = it.to();
      if (!called.equals(system.provider().getDefaultAddress())) {
        system.eventStream().publish(new JoinActor.Misaddressed(it.from().address(), called));
      }
    } else if (message instanceof InternalClusterAction.InitJoinAck it) {
      ClusterRefusal.get(Adapter.toTyped(system)).updateSeed(it.address());
    }
  }

  @Override
  public void remoteWriteMetadata(
      ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

  @Override
  public void remoteMessageSent(
      ActorRef recipient, Object message, ActorRef sender, int size, long time) {}

  @Override
  public void remoteReadMetadata(
      ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}
}
