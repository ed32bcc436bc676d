package dev.mesh.groups.link;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.util.function.BiConsumer;

/**
 * A channel for messages between services of different peers, such as the task service. It uses the
 * streams between replicas, so messages may be lost in the same ways: see {@link LinkTransport}.
 */
public final class ServiceMessages {
  private volatile BiConsumer<PeerId, Bytes> transport = (to, message) -> {};
  private volatile BiConsumer<PeerId, Bytes> receiver = (from, message) -> {};

  /** Sends a message. It may be lost. Called on the event loop. */
  public void send(PeerId to, Bytes message) {
    transport.accept(to, message);
  }

  /** Sets the receiver of messages from other peers, which is called on the event loop. */
  public void setReceiver(BiConsumer<PeerId, Bytes> next) {
    receiver = next;
  }

  /** Sets the transport. Messages that were sent before are lost. */
  public void sendOver(LinkTransport links) {
    transport = links::send;
  }

  public void onMessage(PeerId from, Bytes message) {
    receiver.accept(from, message);
  }
}
