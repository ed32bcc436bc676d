package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * A replica's stable checkpoint and wanted view, sent to a replica that has lost its disk. The
 * nonce proves that the answer is fresh.
 */
public record RecoveryAnswer(long nonce, long stable, long wantedView) implements PbftMessage {
  @Override
  public void writeTo(BinaryWriter out) {
    out.i64(nonce).i64(stable).i64(wantedView);
  }

  static RecoveryAnswer readFrom(BinaryReader in) {
    return new RecoveryAnswer(in.i64(), in.i64(), in.i64());
  }
}
