package dev.mesh.protocols.leaders;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;

/**
 * The reason why a peer should not lead, as it was first measured.
 *
 * @param millis the peer's round trip to a majority of the peers; 0 if unknown
 * @param othersMillis the usual round trip to a majority, at most peers; 0 if unknown
 */
public record Weakness(Kind kind, int millis, int othersMillis) {
  /** The kinds, whose order is part of the stored format. */
  public enum Kind {
    /** Most of the peer's round trips are long. */
    SLOW,
    /** About every fourth round trip is long, as with lost packets. */
    UNSTEADY,
    /** The peer starts again and again. */
    RESTARTING
  }

  public void writeTo(BinaryWriter out) {
    out.u8(kind.ordinal()).i32(millis).i32(othersMillis);
  }

  public static Weakness readFrom(BinaryReader in) {
    int kind = in.u8();
    if (kind >= Kind.values().length) {
      throw new MalformedException("a peer has the unknown weakness " + kind);
    }
    return new Weakness(Kind.values()[kind], in.i32(), in.i32());
  }
}
