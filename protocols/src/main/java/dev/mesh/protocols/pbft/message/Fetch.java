package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * Asks for the bytes with this digest: the batch of a sequence number, or a part of the checkpoint
 * at that sequence number.
 */
public record Fetch(long sequence, Bytes digest) implements PbftMessage {
  @Override
  public void writeTo(BinaryWriter out) {
    out.i64(sequence).bytes(digest);
  }

  static Fetch readFrom(BinaryReader in) {
    return new Fetch(in.i64(), in.bytes());
  }
}
