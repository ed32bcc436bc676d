package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * One replica's answer to a request.
 *
 * @param view the replica's current view, from which the client learns which replica is the primary
 */
public record Reply(long view, Lane lane, long number, Bytes answer) implements PbftMessage {
  public Reply inView(long current) {
    return new Reply(current, lane, number, answer);
  }

  @Override
  public void writeTo(BinaryWriter out) {
    lane.writeTo(out.i64(view));
    out.i64(number).bytes(answer);
  }

  public static Reply readFrom(BinaryReader in) {
    return new Reply(in.i64(), Lane.readFrom(in), in.i64(), in.bytes());
  }
}
