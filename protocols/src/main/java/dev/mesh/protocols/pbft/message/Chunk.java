package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/** The answer to a {@link Fetch}. */
public record Chunk(Bytes digest, Bytes content) implements PbftMessage {
  @Override
  public void writeTo(BinaryWriter out) {
    out.bytes(digest).bytes(content);
  }

  static Chunk readFrom(BinaryReader in) {
    return new Chunk(in.bytes(), in.bytes());
  }
}
