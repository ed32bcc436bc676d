package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/** A position in a line. */
public record Place(Line line, Position position) {
  public Place with(Line.Purpose purpose) {
    return new Place(line.with(purpose), position);
  }

  public void writeTo(BinaryWriter out) {
    position.writeTo(out.bytes(line.toBytes()));
  }

  public static Place readFrom(BinaryReader in) {
    return new Place(Line.fromBytes(in.bytes()), Position.readFrom(in));
  }
}
