package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * A command that a client has signed.
 *
 * @param number the request's number, which increases within the lane. A request is executed only
 *     if its number is greater than all numbers already executed in that lane
 */
public record Request(Lane lane, long number, Bytes command, Bytes signature)
    implements PbftMessage {
  private static final int FIXED_BYTES = 24;

  /** A lane that no command can use, so that no command is taken for a seal. */
  private static final int SEAL_LANE = -1;

  /**
   * Returns the request that ends a group's epoch.
   *
   * @param decision the final checkpoint of the same epoch's control group
   */
  public static Request seal(Bytes groupId, Signatures keys, Certificate decision) {
    return sign(groupId, keys, SEAL_LANE, 0, PbftCodec.encode(decision));
  }

  public boolean isSeal() {
    return lane.index() == SEAL_LANE;
  }

  public static Request sign(Bytes groupId, Signatures keys, int lane, long number, Bytes command) {
    Request unsigned = new Request(new Lane(keys.self(), lane), number, command, Bytes.EMPTY);
    return new Request(unsigned.lane, number, command, keys.sign(unsigned.signedContent(groupId)));
  }

  Bytes signedContent(Bytes groupId) {
    BinaryWriter out = PbftCodec.beginSigned(groupId, Request.class);
    lane.writeTo(out);
    return out.i64(number).bytes(Digests.of(command)).done();
  }

  /** Returns the size of the request in a batch. */
  public int sizeBytes() {
    return FIXED_BYTES + lane.client().value().length() + command.length() + signature.length();
  }

  @Override
  public void writeTo(BinaryWriter out) {
    lane.writeTo(out);
    out.i64(number).bytes(command).bytes(signature);
  }

  static Request readFrom(BinaryReader in) {
    return new Request(Lane.readFrom(in), in.i64(), in.bytes(), in.bytes());
  }
}
