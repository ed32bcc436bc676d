package dev.mesh.protocols.leaders;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import java.util.List;

/**
 * The reason why a peer should not lead, as it was first measured.
 *
 * @param millis the peer's round trip to a majority of the peers; 0 if unknown
 * @param othersMillis the usual round trip to a majority, at most peers; 0 if unknown
 */
public record Weakness(Kind kind, int millis, int othersMillis) {
  public enum Kind {
    /** Most of the peer's round trips are long. */
    SLOW,
    /** About every fourth round trip is long, as with lost packets. */
    UNSTEADY,
    /** The peer starts again and again. */
    RESTARTING
  }

  /** The kinds by their stored codes. */
  private static final List<Kind> STORED = List.of(Kind.SLOW, Kind.UNSTEADY, Kind.RESTARTING);

  public void writeTo(BinaryWriter out) {
    out.u8(STORED.indexOf(kind)).i32(millis).i32(othersMillis);
  }

  public static Weakness readFrom(BinaryReader in) {
    int kind = in.u8();
    if (kind >= STORED.size()) {
      throw new MalformedException("a peer has the unknown weakness " + kind);
    }
    return new Weakness(STORED.get(kind), in.i32(), in.i32());
  }
}
