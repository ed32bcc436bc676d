package dev.mesh.peer;

import dev.mesh.events.MeshEvents;
import dev.mesh.events.PbftEvent;
import dev.mesh.pbft.PbftListener;
import dev.mesh.protocols.PeerId;
import java.util.List;

/** The listener that writes the changes of pBFT into a peer's events. Thread-safe. */
record PbftEventRecorder(PeerId self, MeshEvents events) implements PbftListener {
  @Override
  public void onViewChanged(String group, long epoch, long view, PeerId primary) {
    events.recordPbft(self, new PbftEvent.ViewChanged(group, epoch, view, primary));
  }

  @Override
  public void onReplicasChanged(long epoch, List<PeerId> replicas, List<PeerId> before) {
    events.recordPbft(self, new PbftEvent.ReplicasChanged(epoch, replicas, before));
  }
}
