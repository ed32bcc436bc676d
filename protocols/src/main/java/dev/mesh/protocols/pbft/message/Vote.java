package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * A statement about one sequence number. The digest is that of a batch, or of a checkpoint's state.
 */
public record Vote(Phase phase, long view, long sequence, Bytes digest) {
  public Vote inPhase(Phase other) {
    return new Vote(other, view, sequence, digest);
  }

  /**
   * Returns whether the two votes conflict, so that a correct replica would never sign both. Votes
   * for a checkpoint never do: a replica may vote again after a restart with another build.
   */
  public boolean contradicts(Vote other) {
    return phase != Phase.CHECKPOINT
        && phase == other.phase
        && view == other.view
        && sequence == other.sequence
        && !digest.equals(other.digest);
  }

  public SignedVote sign(Bytes groupId, Signatures keys) {
    return new SignedVote(this, keys.self(), keys.sign(signedContent(groupId)));
  }

  Bytes signedContent(Bytes groupId) {
    BinaryWriter out = PbftCodec.beginSigned(groupId, SignedVote.class);
    writeTo(out);
    return out.done();
  }

  void writeTo(BinaryWriter out) {
    out.constant(phase).i64(view).i64(sequence).bytes(digest);
  }

  static Vote readFrom(BinaryReader in) {
    return new Vote(in.constant(Phase.values()), in.i64(), in.i64(), in.bytes());
  }
}
