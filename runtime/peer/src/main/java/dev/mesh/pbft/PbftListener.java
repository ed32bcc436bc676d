package dev.mesh.pbft;

import dev.mesh.protocols.PeerId;
import java.util.List;

/** An observer of this participant's pBFT groups. Its methods run in actors, and must not block. */
public interface PbftListener {
  /** Reports that this participant's replica has entered a later view of an epoch. */
  void onViewChanged(String group, long epoch, long view, PeerId primary);

  /** Reports that this participant has stored a new trust list. A rotation keeps the names. */
  void onReplicasChanged(long epoch, List<PeerId> replicas, List<PeerId> before);
}
