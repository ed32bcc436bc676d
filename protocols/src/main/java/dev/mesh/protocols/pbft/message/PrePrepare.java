package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/** The primary's vote for a batch, together with that batch. */
public record PrePrepare(SignedVote signed, RequestBatch batch) implements PbftMessage {
  public Vote vote() {
    return signed.vote();
  }

  @Override
  public void writeTo(BinaryWriter out) {
    signed.writeTo(out);
    out.bytes(batch.bytes());
  }

  static PrePrepare readFrom(BinaryReader in) {
    return new PrePrepare(SignedVote.readFrom(in), RequestBatch.fromBytes(in.bytes()));
  }
}
