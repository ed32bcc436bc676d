package dev.mesh.events;

import dev.mesh.protocols.PeerId;
import java.time.Instant;

/** Any event in a peer's log: a {@link MeshEvent}, a {@link PbftEvent}, or a later release's. */
public interface PeerEvent {
  /** Returns a number that grows with each event of a peer, even across restarts. */
  long id();

  /** Returns when the event was noticed, by the local clock. */
  Instant time();

  /** Returns the peer that noticed the event. */
  PeerId at();
}
