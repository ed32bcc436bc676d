package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.PeerId;

/**
 * A series of requests from one client, of which only one is under way at a time. A lane is what
 * the paper calls a client.
 */
public record Lane(PeerId client, int index) {
  void writeTo(BinaryWriter out) {
    out.text(client.value()).i32(index);
  }

  static Lane readFrom(BinaryReader in) {
    return new Lane(new PeerId(in.text()), in.i32());
  }
}
