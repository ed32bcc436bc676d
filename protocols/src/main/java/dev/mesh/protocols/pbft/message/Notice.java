package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/** A message about a change of the participants. It belongs to no group. */
public record Notice(Kind kind, Bytes content) implements PbftMessage {
  /** The meaning of the content. The order of the constants is part of the binary form. */
  public enum Kind {
    /** The number of the latest epoch that the sender knows. */
    EPOCH,
    /** The proof of an epoch's successor. */
    LINK,
    /** The change that the sender has approved. */
    OFFER,
    /** The sender's signature for an offered change, with its key in the new list. */
    READY
  }

  @Override
  public void writeTo(BinaryWriter out) {
    out.constant(kind).bytes(content);
  }

  static Notice readFrom(BinaryReader in) {
    return new Notice(in.constant(Kind.values()), in.bytes());
  }
}
