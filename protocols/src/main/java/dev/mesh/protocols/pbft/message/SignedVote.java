package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;

/** A vote with the signature of one replica. */
public record SignedVote(Vote vote, PeerId signer, Bytes signature) implements PbftMessage {
  public boolean isGenuine(Bytes groupId, PublicKeys keys) {
    return keys.isValid(signer, vote.signedContent(groupId), signature);
  }

  @Override
  public void writeTo(BinaryWriter out) {
    vote.writeTo(out);
    out.text(signer.value()).bytes(signature);
  }

  static SignedVote readFrom(BinaryReader in) {
    return new SignedVote(Vote.readFrom(in), new PeerId(in.text()), in.bytes());
  }
}
