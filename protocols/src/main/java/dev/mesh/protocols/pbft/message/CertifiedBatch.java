package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * A prepared or committed batch with its proof. Only committed batches are sent, to replicas that
 * lag.
 */
public record CertifiedBatch(Certificate certificate, RequestBatch batch) implements PbftMessage {
  @Override
  public void writeTo(BinaryWriter out) {
    certificate.writeTo(out);
    out.bytes(batch.bytes());
  }

  static CertifiedBatch readFrom(BinaryReader in) {
    return new CertifiedBatch(Certificate.readFrom(in), RequestBatch.fromBytes(in.bytes()));
  }
}
