package dev.mesh.groups.link;

import dev.mesh.persistence.Extensions;
import dev.mesh.protocols.PeerId;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The failure detector's second way to a peer: probes on the streams between replicas. The event
 * loop answers them, and shares neither a thread nor a connection with Pekko's remoting. Probes may
 * be lost. A Pekko extension; thread-safe.
 */
public final class LinkProbes implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(LinkProbes.class);

  private static final ExtensionId<LinkProbes> ID = Extensions.typed(system -> new LinkProbes());

  private volatile Consumer<PeerId> transport = to -> {};
  private volatile Consumer<PeerId> listener = from -> {};

  private LinkProbes() {}

  public static LinkProbes get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Sets the transport. Probes that were sent before are lost. */
  public void sendOver(LinkTransport links, EventLoop loop) {
    transport = to -> loop.execute(() -> links.sendProbe(to, false));
  }

  /**
   * Sets the listener, which is called on the event loop with the sender of each probe and each
   * answer.
   */
  public void setListener(Consumer<PeerId> next) {
    listener = next;
  }

  public void send(PeerId to) {
    try {
      transport.accept(to);
    } catch (RejectedExecutionException e) {
      LOG.debug("The peer has stopped before its probe of {}", to);
    }
  }

  public void onHeard(PeerId from) {
    listener.accept(from);
  }
}
