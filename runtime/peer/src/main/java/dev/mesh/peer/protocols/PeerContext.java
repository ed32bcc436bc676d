package dev.mesh.peer.protocols;

import dev.mesh.events.MeshEvent;
import dev.mesh.events.MeshEvents;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.state.PeerState;
import dev.mesh.peer.state.PeerUpdates;
import dev.mesh.protocols.PeerId;

/**
 * The objects that every actor of a peer may need.
 *
 * @param address host:port at which other peers reach this one
 */
public record PeerContext(
    ProtocolSettings settings,
    PeerUpdates updates,
    MeshEvents events,
    PeerRefs refs,
    String address) {

  public PeerId id() {
    return state().self();
  }

  public long incarnation() {
    return state().incarnation();
  }

  /**
   * Returns the read-only view of this peer, for callbacks on other threads; actors subscribe to
   * {@link #updates}.
   */
  public PeerState state() {
    return updates.state();
  }

  /** Records an event that this peer has noticed. */
  public void record(MeshEvent.What what) {
    events.record(id(), what);
  }

  /** Returns whether a peer has announced that it is stopping, and has not started again since. */
  public boolean isStopping(PeerId peer) {
    return state().hasStopped(peer, refs.incarnation(peer).orElse(Long.MAX_VALUE));
  }
}
