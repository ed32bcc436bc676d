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
  /** The view that marks a stored reply to a replaced key. Other stored replies have view 0. */
  private static final long FORMER_KEY = -1;

  /** Returns this stored reply as it is kept after its client has changed its key. */
  public Reply toFormerKey() {
    return inView(FORMER_KEY);
  }

  /**
   * Returns whether this stored reply keeps a request of its lane from running. A reply to a former
   * key covers only its own number: the client signs no earlier request again, and a thief of that
   * key may have used the highest number.
   */
  public boolean covers(Request request) {
    return view == FORMER_KEY ? request.number() == number : request.number() <= number;
  }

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
