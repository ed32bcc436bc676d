package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryWriter;

/**
 * A message between replicas, or between a replica and a client. The connection proves who has sent
 * it. Only messages that must convince a third party have a signature.
 */
public sealed interface PbftMessage
    permits Request,
        Reply,
        PrePrepare,
        SignedVote,
        CertifiedBatch,
        Certificate,
        ViewChange,
        NewView,
        StatusReport,
        RecoveryAnswer,
        Fetch,
        Chunk,
        Equivocation,
        Notice {

  /** Writes the fields. {@link PbftCodec} adds the kind of the message. */
  void writeTo(BinaryWriter out);
}
