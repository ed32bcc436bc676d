package dev.mesh.groups;

import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.Input;
import dev.mesh.protocols.raft.Message;

/**
 * A Raft message from another replica of the group.
 *
 * @param incarnation the incarnation of the sending replica
 */
record RaftEnvelope(PeerId from, long incarnation, Message message) implements GroupMessage {

  Input toInput() {
    return new Input.Receive(from, incarnation, message);
  }
}
