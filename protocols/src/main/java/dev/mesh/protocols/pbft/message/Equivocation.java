package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;

/**
 * Two votes of one replica that contradict each other. Anybody with the replica's public key can
 * check them.
 */
public record Equivocation(Bytes groupId, SignedVote first, SignedVote second)
    implements PbftMessage {
  public PeerId accused() {
    return first.signer();
  }

  public boolean isProven(PublicKeys keys) {
    return first.signer().equals(second.signer())
        && first.vote().contradicts(second.vote())
        && first.isGenuine(groupId, keys)
        && second.isGenuine(groupId, keys);
  }

  @Override
  public void writeTo(BinaryWriter out) {
    first.writeTo(out.bytes(groupId));
    second.writeTo(out);
  }

  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(512);
    writeTo(out);
    return out.done();
  }

  public static Equivocation fromBytes(Bytes bytes) {
    return readFrom(new BinaryReader(bytes));
  }

  static Equivocation readFrom(BinaryReader in) {
    return new Equivocation(in.bytes(), SignedVote.readFrom(in), SignedVote.readFrom(in));
  }
}
