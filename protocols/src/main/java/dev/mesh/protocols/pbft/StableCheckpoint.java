package dev.mesh.protocols.pbft;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PublicKeys;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.Vote;

/**
 * The state at a stable checkpoint, with the signatures for it. A backup consists of these.
 *
 * @param content the snapshot of the {@link OrderedService}
 */
public record StableCheckpoint(Certificate certificate, Bytes content) {
  /** Returns the digest on which replicas vote for a snapshot. */
  public static Bytes digestOf(Bytes content, Limits limits) {
    return ChunkedState.of(content, limits.chunkBytes()).digest();
  }

  public long sequence() {
    return certificate.sequence();
  }

  /**
   * Returns whether f + 1 replicas, and so at least one correct replica, have signed this content.
   * The other f signatures may come from faulty replicas, and need not be valid.
   */
  public boolean isProven(ReplicaSet group, Limits limits, PublicKeys keys) {
    Vote vote = new Vote(Phase.CHECKPOINT, 0, sequence(), digestOf(content, limits));
    return certificate.signatures().entrySet().stream()
            .map(it -> new SignedVote(vote, it.getKey(), it.getValue()))
            .filter(it -> group.contains(it.signer()) && it.isGenuine(group.groupId(), keys))
            .count()
        >= group.weakQuorum();
  }

  public void writeTo(BinaryWriter out) {
    certificate.writeTo(out);
    out.bytes(content);
  }

  public static StableCheckpoint readFrom(BinaryReader in) {
    return new StableCheckpoint(Certificate.readFrom(in), in.bytes());
  }
}
