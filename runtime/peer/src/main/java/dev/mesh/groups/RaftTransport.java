package dev.mesh.groups;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.Message;
import java.util.Optional;
import java.util.function.Consumer;

/** Carries the Raft messages of one group between its replicas. Used only on the event loop. */
interface RaftTransport {

  /** Sends a message to another replica of the group. The message may be lost. */
  void send(PeerId to, Message message);

  /**
   * Sets the receiver of short heartbeats; pass empty when the replica ends. These heartbeats
   * bypass the replica's mailbox, which would otherwise cause most of an idle peer's work.
   */
  void onShortHeartbeat(Optional<Consumer<RaftEnvelope>> receiver);
}
