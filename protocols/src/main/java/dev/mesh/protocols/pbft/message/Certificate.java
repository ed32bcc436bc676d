package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The signatures of a quorum for one vote. In a prepared certificate, the primary's signature is
 * taken from its PRE-PREPARE. When sent as a separate message, a certificate proves a stable
 * checkpoint.
 */
public record Certificate(Vote vote, SortedMap<PeerId, Bytes> signatures) implements PbftMessage {
  /** The checkpoint before the first request, which needs no proof. */
  public static final Certificate START =
      new Certificate(new Vote(Phase.CHECKPOINT, 0, 0, Bytes.EMPTY), new TreeMap<>());

  /** The view in the votes for an epoch's final checkpoint. Other checkpoints have view 0. */
  public static final long FINAL = 1;

  public Certificate {
    signatures = Collections.unmodifiableSortedMap(signatures);
  }

  public static Certificate of(Vote vote, Collection<SignedVote> votes) {
    SortedMap<PeerId, Bytes> signatures = new TreeMap<>();
    votes.forEach(signed -> signatures.put(signed.signer(), signed.signature()));
    return new Certificate(vote, signatures);
  }

  /** Returns whether this certificate is for the checkpoint that ends an epoch. */
  public boolean isFinal() {
    return vote.phase() == Phase.CHECKPOINT && vote.view() == FINAL;
  }

  public long sequence() {
    return vote.sequence();
  }

  @Override
  public void writeTo(BinaryWriter out) {
    vote.writeTo(out);
    out.u8(signatures.size());
    signatures.forEach((signer, signature) -> out.text(signer.value()).bytes(signature));
  }

  public static Certificate readFrom(BinaryReader in) {
    Vote vote = Vote.readFrom(in);
    SortedMap<PeerId, Bytes> signatures = new TreeMap<>();
    for (int left = in.u8(); left > 0; left--) {
      if (signatures.put(new PeerId(in.text()), in.bytes()) != null) {
        throw new InvalidMessageException("a certificate names a signer twice");
      }
    }
    return new Certificate(vote, signatures);
  }
}
