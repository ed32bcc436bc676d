package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.PeerId;
import java.util.Optional;

/**
 * A holder of tasks: the worker of a peer between two restarts, or a program outside the mesh that
 * has claimed tasks.
 *
 * @param peer the peer, or the name of the program
 * @param incarnation a number that grows with each start of the peer, and with each claim of the
 *     program
 * @param session the session under which a program holds its tasks; empty for a peer
 */
public record WorkerId(PeerId peer, long incarnation, Optional<String> session) {
  /** Creates the id of a peer's worker. */
  public WorkerId(PeerId peer, long incarnation) {
    this(peer, incarnation, Optional.empty());
  }

  /** Returns whether this is a program outside the mesh. */
  public boolean isOutside() {
    return session.isPresent();
  }

  public void writeTo(BinaryWriter out) {
    out.text(peer.value()).i64(incarnation).optionalText(session);
  }

  public static WorkerId readFrom(BinaryReader in) {
    return new WorkerId(new PeerId(in.text()), in.i64(), in.optionalText());
  }
}
